id: t-client-protocol
asked: [S0-112]
question:
  zh: "客户端交互的具体实现是怎样的？"
  en: "How is the interaction with clients implemented?"
answer:
  zh: |
    客户端先有一个会话编号（论文里用 RegisterClient 得到），每个命令带递增的序号。它随便找一个节点，被
    告知 leader 是谁，再去找 leader；term 变了就忘掉旧的提示，否则会来回跳。
    leader 应用之后才回复。超时或断线时，客户端用同一个序号向任何节点重试；状态机保存每个会话最近的结
    果，重复的命令返回“当时存下的结果”，而不是一律返回成功：CAS 或加锁当时可能是失败的。
    不能把超时报告为失败，它是未知。确定没有生效的才叫失败（例如节点明确说自己不是 leader）。
    会话需要过期，过期的判断要由日志里的时间决定，这样所有副本同时忘记；过期会话的命令应当报错，不能自
    动当成新会话执行。
  en: |
    A client gets a session id (with RegisterClient in the thesis) and numbers its commands. It contacts any
    node, learns which node is the leader, and goes there. A leader hint is dropped when the term changes.
    Otherwise clients would be sent back and forth.
    The leader answers after it has applied the command. After a timeout or a broken connection, the client
    retries the command with the same number, at any node. The state machine keeps the last result of each
    session. A retry gets that stored result, not simply "success", because a CAS or a lock request may have
    failed.
    You must not report a timeout as a failure, because the outcome is unknown. "Failed" means that the
    command certainly had no effect. For example, the node replied that it is not the leader.
    Sessions must expire at some point. The time recorded in the log decides when, so all replicas drop a
    session at the same position. A command from an expired session gets an error. It is not executed as if
    the session were new.
see: [client-network-fault, retry-duplicate, write-via-follower, session-expiry, dedup-table-durability]
shown-by: retry-duplicate
