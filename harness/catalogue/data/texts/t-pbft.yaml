id: t-pbft
asked: [S0-130, S2-004]
question:
  zh: "PBFT 是怎样的？和 Raft 怎么结合？"
  en: "What is PBFT, and how is it combined with Raft?"
answer:
  zh: |
    PBFT（Castro、Liskov，1999）用 n = 3f+1 个副本容忍 f 个拜占庭副本。三个阶段：主节点发 pre-prepare
    定序号；副本互发 prepare，收到 pre-prepare 和 2f 个一致的 prepare 就是 prepared；再互发 commit，收
    到 2f+1 个就执行。客户端等 f+1 个相同的回复。
    任意两个 2f+1 的法定人数至少有 f+1 个共同成员，其中至少一个诚实，这就是一致的根据。主节点可疑时换
    视图（view change），新主节点要出示 2f+1 份签名的证明。代价是消息数为 O(n²)，以及签名或 MAC。
    Paxos 和 Raft 并不是从 PBFT 演进来的：它们属于只考虑崩溃故障的另一条线，Paxos（1989 年写成，1998
    年发表）也更早。
    常见的“结合”是分层：互相信任的组内用 Raft，组与组之间用 BFT。要说清楚每层容忍哪种故障；组内只要有
    一个说谎的成员，整组就可能出错，外层应把整组当成一个可能作恶的节点。
  en: |
    PBFT (Castro and Liskov, 1999) uses n = 3f+1 replicas and tolerates f Byzantine ones. It has three phases.
    First, the primary assigns a sequence number in a pre-prepare message. Second, the replicas send each
    other prepare messages. A replica is prepared when it has the pre-prepare and 2f matching prepares. Third,
    they send commit messages. A replica executes the request when it has 2f+1 commits. The client waits for
    f+1 equal replies.
    Two quorums of 2f+1 share at least f+1 members, and at least one of those is honest. That is why the
    quorums agree. A view change replaces a suspected primary. In it, the new primary shows signed proofs from
    2f+1 replicas. PBFT costs O(n^2) messages, plus signatures or MACs.
    Paxos and Raft are not derived from PBFT. They belong to another family, which considers only crashes.
    Paxos (written 1989, published 1998) is also older than PBFT.
    A common way to combine them is in layers. Raft runs inside groups that trust their members, and BFT runs
    between the groups. You should say which faults each layer tolerates. One lying member can corrupt its
    whole group. So the outer layer must treat a group as one node that may misbehave.
see: [byzantine-minority]
