id: t-kv-path
asked: [S0-003, S0-135]
question:
  zh: "基于 Raft 的 KV，一次读和一次写的完整流程是怎样的？"
  en: "What is the path of a read and of a write through a Raft KV?"
answer:
  zh: |
    写入时，客户端先找到 leader（其他节点重定向或转发）。leader 用当前 term 追加一条日志，里面带客户端编号和
    请求序号；它一边写自己的磁盘，一边发给 follower。每个 follower 先落盘再确认。
    多数成员已落盘，并且这条日志属于 leader 的当前 term，它才算提交。然后按顺序应用到状态机，应用之后
    把结果返回给客户端。
    如果客户端超时，结果是“未知”，不是“失败”：这次写可能已经生效，也可能以后生效。用同一个序号重试是安
    全的。
    读：要么作为日志走一遍，要么用 ReadIndex（leader 在本 term 已有提交，记下 commitIndex，再用一轮心
    跳确认自己仍是 leader，等应用到该位置后读），要么在租约（lease）有效期内直接读。不做任何确认的本地
    读可能读到旧值。
  en: |
    For a write, the client first finds the leader. Other nodes redirect the client or forward its request.
    The leader appends an entry of its current term, with the client's id and sequence number. It writes the
    entry to its own disk and sends it to the followers at the same time. A follower writes the entry to disk
    before it acknowledges it.
    The entry is committed when it is durable on a majority and belongs to the leader's current term. It is
    then applied in log order. After that, the client gets the result.
    If the request times out, the client does not know the outcome. The write may have taken effect, or it may
    take effect later. It is safe to retry with the same sequence number.
    A read can take one of three paths. It can go through the log as an entry. The leader can serve it locally
    while it holds a lease. Or the leader can use ReadIndex. For that, it must have committed an entry of its
    own term. It notes its commitIndex and confirms with a round of heartbeats to a majority that it is still
    the leader. It waits until it has applied the log up to that index, and then it reads. A local read
    without any of these may be stale.
see: [leader-crash-points, read-mode-matrix, leader-parallel-disk-write, retry-duplicate]
