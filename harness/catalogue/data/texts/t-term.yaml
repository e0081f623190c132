id: t-term
asked: [S0-002, S0-006]
question:
  zh: "什么是任期（term）？存在哪里？"
  en: "What is a term, and where is it stored?"
answer:
  zh: |
    term 是一个只增不减的编号，充当 Raft 的逻辑时钟。每次选举开始一个新的 term；一个 term 里最多有一个
    leader，也可能一个都没有。
    每台服务器把 currentTerm 和 votedFor 一起写到磁盘，落盘之后才能回复相关请求。每条日志还记着创建它
    的 leader 的 term。
    每个请求和回复都带 term。term 比自己小的请求被拒绝；看到更大的 term 就采用它并变成 follower。旧
    leader 就是这样被挡住的。
    不同服务器可以处在不同的 term，同一时刻可能有几台服务器都以为自己是 leader，只是 term 不同，而旧 term 的那个不能
    再提交新的日志。
  en: |
    A term is a number that only grows. It is Raft's logical clock. Every election begins a new term. A term
    has at most one leader, and it may have none.
    Each server keeps currentTerm on its disk, together with votedFor. Both are durable before the server
    answers. Each log entry also keeps the term of the leader that created it.
    All requests and replies carry a term. A server rejects a request with a lower term. If it sees a higher
    term, it adopts that term and becomes a follower. This is how Raft fences off old leaders.
    Servers may be in different terms at the same time. So several servers may believe that they are
    the leader, each in a different term. The leaders of older terms cannot commit anything new.
see: [term-check-off, current-term-lost, voted-for-lost, one-leader-per-term]
shown-by: term-check-off
