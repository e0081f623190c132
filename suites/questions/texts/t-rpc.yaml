id: t-rpc
asked: [S0-164, S0-165, S0-166]
question:
  zh: "介绍一下 RPC 的流程、序列化和 round-robin"
  en: "What is RPC, how does a call go, what are serialisation and round-robin?"
answer:
  zh: |
    流程：调用方的桩（stub）把方法名和参数序列化，带上请求编号发出；服务端按编号接收、反序列化、执行、
    把结果序列化发回；调用方按编号把回复交给等待者。同时有超时和取消。
    序列化决定兼容性：JSON 易读，protobuf 等二进制格式更小，并规定了字段增减时的规则。跨版本升级时，看
    不懂的字段可以忽略，看不懂的日志条目不能忽略。
    round-robin 是客户端负载均衡：轮流选服务器。适合无状态的服务或 follower 读；Raft 的写仍然要到
    leader。
    RPC 和本地调用的根本不同：超时之后不知道对方有没有执行。重试给出“至少一次”，再加服务端去重才是“恰
    好一次”的效果。Raft 只要求传输可能丢失、重复、延迟，不要求更多。
  en: |
    A call: the caller's stub serialises method and arguments and sends them with a request number;
    the server receives, decodes, executes, serialises the result and sends it back; the caller gives
    the reply to whoever waits for that number. Timeouts and cancellation belong to it.
    Serialisation decides compatibility: JSON is readable; binary formats such as protobuf are smaller
    and have rules for adding and removing fields. During an upgrade an unknown field may be ignored,
    an unknown log entry may not.
    Round-robin is load balancing at the client: servers take turns. It suits stateless services and
    follower reads; writes of Raft go to the leader all the same.
    What makes it unlike a local call: after a timeout nobody knows whether it was executed. Repeating
    gives "at least once"; only deduplication at the server makes it look like "exactly once". Raft
    needs no more of its transport: messages may be lost, duplicated or late.
see: [message-loss-dup-reorder, client-network-fault, network-half-open]
