version: 1
name: real-raft-stores
question:
  group: I
  asked: [S0-156, S0-185, S4-001]
  zh: "NATS JetStream、RabbitMQ 这类系统用了 Raft，就一定安全吗？"
  en: "Is a store safe because it uses Raft, such as NATS JetStream or RabbitMQ?"
  answer:
    zh: "用了 Raft 的存储不一定就安全。Raft 只保护经过日志的操作。RabbitMQ 的仲裁队列在节点被杀之后不丢已确认的消息，但 NATS 的 direct 读可能读到旧值。"
    en: "Using Raft does not by itself make a store safe. Raft protects only the calls that go through its log. RabbitMQ's quorum queues keep confirmed messages after nodes are killed. But direct reads in NATS can be stale."
  why:
    zh: |
      怎么读、在哪里比较、何时刷盘，都由各个系统自己决定。suites/stores 里有更多例子，
      也包括 hashicorp/raft、PySyncObj 和 openraft。
    en: |
      Each store decides how it reads, where it compares values and when it syncs. You can find more such cases
      in suites/stores, including ones for hashicorp/raft, PySyncObj and openraft.
system: { use: "${{ store }}", nodes: 3 }
workload: { kind: register, clients: 6, rate: 100/s, keys: 3, mix: { read: 1, write: 1 } }
duration: 8s
faults: { every: 2s, mix: [{ network: { target: follower, delay: 100ms, for: 1500ms } }] }
matrix:
  - cell: nats-leader-reads
    values: { store: nats }
    expect: safe
  - cell: nats-direct-reads
    values: { store: nats }
    rules: { reads: direct }
    expect: { violates: [linearizable] }
  - cell: rabbitmq-quorum-queue
    values: { store: rabbitmq }
    workload: { kind: queue, clients: 3, rate: 60/s, keys: 1, op-timeout: 3s }
    faults: { every: 5s, mix: [{ kill: { target: all, for: 300ms } }] }
    expect: safe
