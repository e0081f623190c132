id: t-raft-projects
asked: [S0-156, S0-185, S4-001]
question:
  zh: "Raft 用在什么地方？有哪些基于 Raft 的开源项目？"
  en: "Where is Raft used, and which open-source projects are built on it?"
answer:
  zh: |
    凡是几台机器要对“同一份小而重要的状态”或“一段数据的写入顺序”达成一致的地方都可以用 Raft：配置和服务发现、锁与选
    主、元数据、数据库的副本、消息队列。
    协调与元数据：etcd（Kubernetes）、Consul、Nomad、Vault（hashicorp/raft）、Kafka 的 KRaft（拉取式的
    变体）、ovsdb、ScyllaDB 的拓扑与 schema。
    数据库：TiKV/TiDB、CockroachDB、YugabyteDB、NebulaGraph、Dgraph、rqlite、dqlite；MongoDB 的副本集
    协议与 Raft 相似。
    消息与存储：RabbitMQ 仲裁队列、NATS JetStream、Redpanda、Apache Ozone（Ratis）。库：etcd-io/raft、
    hashicorp/raft、braft、SOFAJRaft、dragonboat、openraft。
    用了 Raft 不等于线性一致：默认的读、fsync 策略、客户端的重试都会改变实际的保证。
  en: |
    Raft is used wherever several machines must agree on a small but important state, or on the order of
    writes to some data. Examples are configuration, service discovery, locks, elections, metadata, database
    replicas and message queues.
    For coordination and metadata, there are etcd (Kubernetes), Consul, Nomad and Vault (hashicorp/raft), and
    ovsdb. Kafka's KRaft is a pull-based variant. ScyllaDB uses Raft for topology and schema.
    Databases include TiKV/TiDB, CockroachDB, YugabyteDB, NebulaGraph, Dgraph, rqlite and dqlite. The protocol
    of MongoDB's replica sets is similar to Raft.
    Queues and storage systems include RabbitMQ quorum queues, NATS JetStream, Redpanda and Apache Ozone
    (Ratis). Libraries include etcd-io/raft, hashicorp/raft, braft, SOFAJRaft, dragonboat and openraft.
    Using Raft does not by itself make a system linearizable. The real guarantees depend on the default reads,
    the fsync policy and client retries.
see: [wan-deployment, one-of-three-down]
