id: t-raft-vs-paxos
asked: [S0-020, S0-179, S0-188, S0-191, S0-193, S0-194, S3-009]
question:
  zh: "讲一下 Paxos 和 Multi-Paxos；Raft 和 Paxos 有什么区别，为工程放弃了什么？"
  en: "Explain Paxos and Multi-Paxos: how does Raft differ, and what did it give up for engineering?"
answer:
  zh: |
    在单值 Paxos 中，proposer 用编号 n 发 prepare，acceptor 承诺不再理会更小的编号，并报告它接受过的值；得
    到多数承诺后，proposer 必须提议其中编号最大的已接受值（没有才能用自己的），多数 acceptor 在同一编
    号下接受，值就选定了。Multi-Paxos 对每个日志位置跑一次，稳定的 leader 只做一次 prepare 就能用于之
    后所有位置。
    相同处：都靠任意两个多数派相交；都只假设崩溃故障；编号（ballot）和 term 的作用相同。
    区别一，谁能当 leader：Multi-Paxos 任何节点都行，新 leader 在 prepare 中学到别人接受的值，用自己的
    编号重新提议；Raft 只选日志至少和每个投票者一样新的节点（不一定是全体中最新的），选票不带回日志。
    区别二，日志：Multi-Paxos 可以有空洞、乱序选定；Raft 连续、按序提交，条目保留原来的 term，所以旧
    term 的条目不能靠数副本提交。区别三，编号：Paxos 的编号每个 proposer 自带唯一，Raft 的 term 靠“一
    个 term 一票”保证唯一。
    Raft 放弃的是选 leader 的自由和乱序提交，换来更少的状态。性能上没有本质差别：稳定时都是一轮多数派
    往返。
  en: |
    In single-decree Paxos, a proposer sends a prepare message with a number n. An acceptor promises to ignore
    lower numbers and reports the value that it has accepted. When a majority has promised, the proposer must
    propose the reported value with the highest number. It may propose its own value only if none was
    reported. A value is chosen when a majority accepts it under one number. Multi-Paxos runs this for each
    position of a log. A stable leader prepares once for all later positions.
    Raft and Paxos have much in common. Both rely on the overlap of any two majorities, and both assume only
    crash faults. Ballot numbers do the same job as terms.
    The first difference is which node may lead. In Multi-Paxos, any node may. In its prepare phase, a new
    leader learns the values that others have accepted. It proposes them again under its own number. Raft
    elects only a node whose log is at least as new as the log of each of its voters. That log is not
    necessarily the newest of all. Votes carry no entries.
    The second difference is the log. Multi-Paxos may have holes and choose values out of order. A Raft log
    has no holes and is committed in order. Its entries keep their original term. That is why entries of old
    terms are not committed by counting copies.
    The third difference is the numbering. Each Paxos proposer has its own unique ballot numbers by
    construction. A Raft term is unique to one leader because a server votes only once in a term.
    Raft gave up two things: the free choice of a leader, and out-of-order commits. In return, it has fewer
    states. There is no essential difference in speed. In the steady state, both need one round trip to a
    majority.
see: [election-restriction, figure8-old-term-commit, dueling-proposers, omni-constrained-election, paxos-chosen-not-read]
shown-by: dueling-proposers
