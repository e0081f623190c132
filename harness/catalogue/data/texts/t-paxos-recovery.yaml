id: t-paxos-recovery
asked: [S0-018]
question:
  zh: "Paxos 中节点宕机后如何恢复数据？"
  en: "How does a crashed node recover its data in Paxos?"
answer:
  zh: |
    Paxos 的 acceptor 在回复之前必须把两样东西写到磁盘：承诺过的最大编号，和接受过的（编号，值）。重启后读回这
    些，就可以马上继续参与，不需要别人帮助。
    宕机期间被选定（chosen）的值，它作为 learner 去补：向其他节点要已选定的值，或者收一份快照；还不确
    定的位置，可以用更大的编号再跑一次协议，phase 1 会带回可能已被选定的值。
    如果磁盘丢了，它就不能用原来的身份回来：它可能已经承诺或接受过，再从空白开始等于违背承诺，已选定的
    值可能被改掉。应当把它移出成员，换一个新身份加入。Raft 的情形完全对应，只是丢的是 term、votedFor
    和日志。
  en: |
    Before a Paxos acceptor answers, it writes two things to disk. One is the highest number that it has promised.
    The other is the number and value that it accepted last. After a restart, it reads them and takes part
    again at once, without help from other nodes.
    Some values may have been chosen while the node was down. It learns them like any learner, from nodes that
    know them or from a snapshot. If it is unclear whether a value was chosen, a new round with a higher
    number finds out. The first phase of that round returns any value that may have been chosen.
    If the node loses its disk, it must not come back under its old identity. It may have made a promise or
    accepted a value, and a start with an empty disk breaks that promise. A chosen value could then be
    replaced. You must remove the node and add it as a new member. The same applies in Raft to the term,
    votedFor and the log.
see: [amnesia-one-of-three, voted-for-lost, node-rejoin-catchup]
