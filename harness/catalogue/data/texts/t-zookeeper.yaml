id: t-zookeeper
asked: [S0-158, S0-179, S0-209]
question:
  zh: "ZooKeeper 为什么不用 Raft？ZAB 和 Raft、Paxos 有什么区别？"
  en: "Why does ZooKeeper not use Raft, and how does ZAB differ from Raft and Paxos?"
answer:
  zh: |
    ZooKeeper 比 Raft 出现得早，用的是自己的协议：ZooKeeper 和 ZAB 在 2008 到 2011 年发表，Raft 是 2014 年。
    ZAB 与 Raft 很像：一个 leader，epoch 相当于 term，zxid =（epoch，计数）相当于（term，index），多数
    派确认后提交，每次写一轮往返。
    区别在恢复：ZAB 选出历史最新（epoch、zxid 最大）的节点，先用发现和同步两个阶段让一个多数派与它一
    致，同步完成才开始服务，所以旧条目随历史一起提交；Raft 边服务边修复 follower 的日志，旧 term 的条
    目靠新 term 的条目间接提交。
    Paxos 解决单个值的共识，Multi-Paxos 可以有空洞；ZAB 和 Raft 都要求按 leader 提出的顺序。三者稳定时
    的开销相近，没有普遍成立的性能排名。
    ZooKeeper 的写线性一致；读默认在所连的服务器本地完成，可能是旧值，但同一会话按 FIFO、不会倒退；先
    sync 再读可以缩小差距。
  en: |
    ZooKeeper is older than Raft, and has its own protocol. ZooKeeper and ZAB were published from 2008 to 2011, and Raft
    in 2014.
    ZAB is much like Raft. It has one leader. It uses an epoch in place of the term, and the zxid (epoch,
    counter) in place of (term, index). A write commits after a majority acknowledges it, which takes one
    round trip.
    Recovery is different. ZAB elects a node with the newest history (highest epoch and zxid). In the
    discovery and synchronisation phases, that node brings a majority in line with its history. It serves
    clients only after that, so old entries are committed together with the history. Raft repairs followers
    while it serves clients. It commits entries of old terms through an entry of the new term.
    Paxos decides a single value, and Multi-Paxos may have holes. ZAB and Raft keep the order in which a
    leader proposed its entries. In the steady state, they all cost about the same. No ranking by speed holds
    in general.
    ZooKeeper's writes are linearizable. Reads are local to the server that the client is connected to, and
    they may be stale. But a session is FIFO and does not go backwards. A sync before the read reduces the
    staleness.
see: [session-monotonic-reads, follower-read, dual-leader-service]
