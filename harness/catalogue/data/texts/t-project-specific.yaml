id: t-project-specific
asked: [S0-039, S0-130, S0-134, S0-161, S0-186, S0-204, S0-213]
note: true
question:
  zh: "面试者自己的项目（6.824 实验等）里的 append、选举、存储是怎么做的？"
  en: "How are append, elections and storage done in the interviewee's own project (6.824 lab and similar)?"
answer:
  zh: |
    关于面试者自己代码的问题没有通用答案；这里只说怎样回答得住追问。
    append 要说清三点：命令何时落盘、何时算提交、重试如何识别（同一客户端、同一序号只执行一次）。选举
    要说清投票的三个条件：term 不小于自己、本 term 还没投给别人、候选人的日志不旧于自己；以及 term 和
    votedFor 在回复之前落盘。
    存储要说清状态机、日志、快照各在哪里，崩溃后按什么顺序恢复。
    课程代码（6.824 的 labrpc）在一个进程里模拟网络，持久化是内存里的一段字节，不会出现掉电、fsync 失
    败、真实时钟；把同样的逻辑做成真实进程后应当重新测试。Raft 与 PBFT “结合”时要说清各自负责哪一层、
    假设哪种故障。
  en: |
    Questions about your own code have no general answer. Here are the points that your
    answer must cover.
    For append, say when a command is durable and when it is committed. Explain how you detect a retry, so
    that each sequence number of a client is executed once.
    For elections, name the three conditions of a vote. The candidate's term is not lower than the voter's.
    The voter has not voted for another candidate in this term. The candidate's log is not older than the
    voter's. Add that the term and votedFor are durable before the voter answers.
    For storage, say where the state machine, the log and the snapshots are. Say in which order you read them
    after a crash.
    Course code (labrpc of 6.824) simulates the network in one process, and it "persists" to bytes in memory.
    It has no power failure, no failing fsync and no real clock. If you run the same logic as real processes,
    you have to test it again. If you "combined" Raft and PBFT, say which layer each one serves and which
    faults it assumes.
see: [retry-duplicate, invariants-soak]
