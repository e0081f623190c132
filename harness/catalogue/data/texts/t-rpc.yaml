id: t-rpc
asked: [S0-164, S0-165, S0-166]
question:
  zh: "介绍一下 RPC 的流程、序列化和 round-robin"
  en: "What is RPC, how does a call go, what are serialisation and round-robin?"
answer:
  zh: |
    一次 RPC 的流程是：调用方的桩（stub）把方法名和参数序列化，带上请求编号发出；服务端按编号接收、反序列化、执行、
    把结果序列化发回；调用方按编号把回复交给等待者。同时有超时和取消。
    序列化决定兼容性：JSON 易读，protobuf 等二进制格式更小，并规定了字段增减时的规则。跨版本升级时，看
    不懂的字段可以忽略，看不懂的日志条目不能忽略。
    round-robin 是客户端负载均衡：轮流选服务器。适合无状态的服务或 follower 读；Raft 的写仍然要到
    leader。
    RPC 和本地调用的根本不同：超时之后不知道对方有没有执行。重试给出“至少一次”，再加服务端去重才是“恰
    好一次”的效果。Raft 只要求传输可能丢失、重复、延迟，不要求更多。
  en: |
    In a remote procedure call, the caller's stub serialises the method and the arguments, and sends them with a request
    number. The server receives the request, decodes it and executes it. Then it serialises the result and
    sends it back. The caller passes the reply to the code that waits for that number. RPC also includes
    timeouts and cancellation.
    Serialisation determines compatibility. JSON is readable. Binary formats such as protobuf are smaller, and
    they have rules for adding and removing fields. During an upgrade, a node may ignore an unknown field. It
    must not ignore an unknown log entry.
    Round-robin is load balancing at the client, which uses the servers in turn. It suits stateless services
    and follower reads. Raft writes still go to the leader.
    An RPC differs from a local call because, after a timeout, you do not know whether it was executed.
    Retries give you "at least once". Only deduplication at the server makes that look like "exactly once".
    Raft needs no such guarantee from its transport. Its messages may be lost, duplicated or delayed.
see: [message-loss-dup-reorder, client-network-fault, network-half-open]
