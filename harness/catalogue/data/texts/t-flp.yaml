id: t-flp
asked: [S2-010]
question:
  zh: "FLP 不可能定理是什么？"
  en: "What is the FLP impossibility theorem?"
answer:
  zh: |
    FLP 定理由 Fischer、Lynch、Paterson 在 1985 年证明：在完全异步的系统里（消息延迟和进程快慢没有上界，也没有时钟），只要
    可能有一个进程崩溃，就没有确定性的共识算法能保证总会终止。
    它没有说共识做不到，也没有否定安全性：它说的是不能同时“总是安全”又“保证一定终止”。原因是无法区分一
    个进程是慢还是死了。
    实际协议绕过它的办法：假设网络最终会表现正常（部分同步），或使用随机数。Raft 任何时候都保持安全，
    靠随机的选举超时和“广播时间远小于选举超时”来取得进展。
    看得见的例子：超时都相同的节点会一次次同时参选、平分选票，没有上限；这不破坏安全，只是选不出
    leader。
  en: |
    Fischer, Lynch and Paterson proved the FLP theorem in 1985. The theorem is about a fully asynchronous system. Such a
    system has no clocks, and no bounds on message delay or process speed. If even one process may crash, no
    deterministic consensus algorithm can guarantee that it always terminates.
    The theorem does not say that consensus can never be reached, and it does not rule out safety. It says
    that you cannot have both "always safe" and "certain to terminate". The reason is that you cannot tell a
    slow process from a dead one.
    Real protocols get around it in two ways. They assume that the network eventually behaves well (partial
    synchrony), or they use randomness. Raft is safe at all times. To make progress, it relies on random
    election timeouts and on a broadcast time that is far shorter.
    You can see the problem when nodes have equal timeouts. They become candidates together and split the
    votes, again and again, with no upper bound. Nothing unsafe happens, but there is no leader.
see: [split-vote-fixed-timeout, dueling-proposers]
