id: t-flp
asked: [S2-010]
question:
  zh: "FLP 不可能定理是什么？"
  en: "What is the FLP impossibility theorem?"
answer:
  zh: |
    Fischer、Lynch、Paterson 1985：在完全异步的系统里（消息延迟和进程快慢没有上界，也没有时钟），只要
    可能有一个进程崩溃，就没有确定性的共识算法能保证总会终止。
    它没有说共识做不到，也没有否定安全性：它说的是不能同时“总是安全”又“保证一定终止”。原因是无法区分一
    个进程是慢还是死了。
    实际协议绕过它的办法：假设网络最终会表现正常（部分同步），或使用随机数。Raft 任何时候都保持安全，
    靠随机的选举超时和“广播时间远小于选举超时”来取得进展。
    看得见的例子：超时都相同的节点会一次次同时参选、平分选票，没有上限；这不破坏安全，只是选不出
    leader。
  en: |
    Fischer, Lynch and Paterson, 1985: in a fully asynchronous system (no bounds on message delay or
    speed of processes, no clocks) in which even one process may crash, no deterministic consensus
    algorithm is certain to terminate always.
    It does not say that consensus cannot be had, and nothing against safety: one cannot have both
    "always safe" and "certain to terminate". The reason is that slow and dead cannot be told apart.
    Real protocols get around it by assuming that the network eventually behaves (partial synchrony), or
    by randomness. Raft is safe at all times and makes progress through random election timeouts and a
    broadcast time far below them.
    A visible form: nodes with equal timeouts become candidates together and split the votes, again
    and again, without a bound. Nothing unsafe happens; there is just no leader.
see: [split-vote-fixed-timeout, dueling-proposers]
