id: t-byzantine
asked: [S0-122, S2-002, S2-004, S2-028]
question:
  zh: "什么是拜占庭将军问题？Raft 在拜占庭故障下会怎样，怎么改进？"
  en: "What is the Byzantine generals problem; what happens to Raft under Byzantine faults, and how could it be improved?"
answer:
  zh: |
    1982 年 Lamport、Shostak、Pease 提出了拜占庭将军问题：若干将军只能靠信使商量，其中有叛徒会对不同的人说不同的话，忠
    诚的将军如何仍然做出同一个决定。拜占庭故障就是任意行为，包括说谎。
    用不签名的口头消息，n 个节点容忍 f 个叛徒需要 n ≥ 3f+1。消息带不可伪造的签名时，同步网络中的经典问
    题没有这个限制；部分同步网络里的 BFT 复制（如 PBFT）即使有签名也需要 3f+1。
    Raft 不是“不存在”拜占庭问题，而是“假设没有”。三个节点里一个成员投两次票或谎报已落盘，两个多数派的
    交集就只剩这个说谎者，可能有两个 leader 或丢掉已提交的日志。增加到 3f+1 个节点也不够：说谎的
    leader 可以在同一个 (index, term) 上给不同的 follower 发不同的条目，说谎的 candidate 可以谎报日志
    而当选，没有人能核对。
    “加固 leader”不是办法，说谎的可能是任何成员。要么换 BFT 协议（2f+1 的法定人数、签名的证明、换
    leader 时也出示证明），要么缩小范围：校验和、节点认证、状态哈希比对，能挡住损坏和外人，挡不住说谎
    的成员。
  en: |
    Lamport, Shostak and Pease posed the Byzantine generals problem in 1982. Several generals can talk only through messengers.
    Some are traitors, who tell different things to different people. How can the loyal generals reach the
    same decision? A Byzantine fault is any arbitrary behaviour, including lies.
    With unsigned messages, you need n >= 3f+1 nodes to tolerate f traitors. If signatures cannot be forged,
    the classical problem in a synchronous network has no such bound. BFT replication under partial synchrony,
    such as PBFT, needs 3f+1 nodes even with signatures.
    Raft does not solve the Byzantine problem. It assumes that the problem does not occur. Suppose that one of
    three members votes twice, or falsely reports entries as durable. Two majorities may share only that
    member. So there can be two leaders, or a committed entry can be lost.
    Running Raft on 3f+1 nodes is not enough either. A lying leader can send different entries for the same
    index and term to different followers. A lying candidate can win with a log that it only claims to have.
    No node checks these claims.
    Hardening the leader does not solve this, because any member may lie. One option is a BFT protocol. It
    uses quorums of 2f+1 and signed proofs, also when the leader changes. The other option is to narrow the
    problem with checksums, authenticated nodes and a comparison of state hashes. These stop corruption and
    outsiders, but not a member that lies.
see: [byzantine-minority, bitrot-state, packet-corruption]
shown-by: byzantine-minority
