id: t-industrial-raft
asked: [S0-055]
question:
  zh: "自己实现的 Raft 和工业界的 Raft 有什么区别？"
  en: "How does a Raft written as an exercise differ from one in production?"
answer:
  zh: |
    生产级的 Raft 比练习用的多出许多机制。选举：PreVote、CheckQuorum、leader stickiness、leader 转移、优先级。读：ReadIndex、lease、follower
    读，并且批量确认。
    成员：learner、joint 变更、witness、集群和节点身份的校验（换盘或克隆的节点不能冒用旧身份）。
    复制：批处理、流水线、流量控制、按 term 回退；心跳不被大消息堵住。存储：分段日志、校验和、组提交
    （group commit）、目录 fsync、fsync 失败就退出、快照分块和校验。
    客户端：会话去重、过期、明确区分“失败”和“未知”。还有滚动升级时新旧版本的兼容，和足够的监控。
    练习代码常缺的不是功能而是这些失败路径：磁盘满、半写的记录、旧消息、时钟跳变、进程暂停。
  en: |
    For elections, a production Raft adds PreVote, CheckQuorum, leader stickiness, leadership transfer and
    priorities. For reads, it adds ReadIndex, leases and follower reads, and it confirms reads in batches.
    For membership, it adds learners, joint changes and witnesses. It also checks cluster and node identity. A
    node with a replaced or cloned disk must not use the old identity.
    Replication uses batching, pipelining, flow control and backtracking by term. Large messages do not delay
    heartbeats. Storage uses a segmented log with checksums, group commit and fsync of directories. A node
    stops when fsync fails. Snapshots are split into chunks, which are verified.
    Client sessions detect retries, and they expire. Clients can clearly tell a failed request from one with
    an unknown outcome. A production Raft also needs rolling upgrades between versions, and enough monitoring.
    An exercise usually lacks failure handling rather than features. The missing cases are full disks,
    half-written records, old messages, clock jumps and process pauses.
see: [fewer-elections, pre-vote-conditions, leader-loses-majority, lease-read-clock, add-empty-server, batching-pipelining, leader-transfer]
