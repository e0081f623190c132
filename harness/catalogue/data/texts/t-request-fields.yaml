id: t-request-fields
asked: [S0-127]
question:
  zh: "写请求和读请求需要设计哪些字段？"
  en: "Which fields do write and read requests need?"
answer:
  zh: |
    写请求需要客户端（会话）编号、递增的请求序号、操作类型、键、值；CAS 还要期望值；可选：客户端尚未收到回复
    的最小序号（服务端据此清理去重表）、过期时间。
    读请求需要键、一致性要求（线性一致、或允许旧值）、可选的最小 index（会话单调读：服务端应用到这里才回
    答）。
    回复：状态要分三种，成功、确定没有执行、未知；成功时带结果，非 leader 时带 leader 提示和 term，最
    好带上该操作的日志 index。
    去重需要的是“编号加序号”，不是请求内容：两个内容相同的请求可能本来就是两次操作。
  en: |
    A write needs the client (session) id, an increasing sequence number, the kind of operation, the key and
    the value. A CAS also needs the expected value. Two fields are optional. One is a time to live. The other
    is the lowest sequence number that is still unanswered. The server uses that number to clean up its
    deduplication table.
    A read needs the key and the required consistency (linearizable, or stale values allowed). It may also
    carry a minimum index, for monotonic reads in a session. The server then answers when it has applied the
    log up to that index.
    The reply has one of three states: done, certainly not done, or unknown. If the operation is done, the
    reply carries the result. If the node is not the leader, the reply carries the leader and the term as a
    hint. Ideally, it also carries the log index of the operation.
    Detect retries by client id and sequence number, not by content. Two equal requests may be meant as two
    operations.
see: [retry-duplicate, client-network-fault, session-monotonic-reads]
