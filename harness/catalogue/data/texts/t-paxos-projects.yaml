id: t-paxos-projects
asked: [S0-159]
question:
  zh: "还有哪些工程实现了 Paxos？"
  en: "Which other systems implement Paxos?"
answer:
  zh: |
    Google 的 Chubby、Megastore 和 Spanner 都使用 Paxos。Amazon DynamoDB 的副本组用 Multi-Paxos。
    开源：Ceph 的 monitor、Cassandra 的轻量级事务（每个分区一次 Paxos）、MySQL Group Replication
    （XCom，Paxos 变体）、PhxPaxos（微信）。
    数据库：OceanBase（Multi-Paxos）、PolarDB-X（X-Paxos）。
    常见的误认：ZooKeeper 用的是 ZAB，etcd 和 Consul 用的是 Raft，都不是 Paxos。“Paxos”在工程里几乎总
    是 Multi-Paxos 加上各自的选主、租约和成员变更，所以同名不等于同样的保证。
  en: |
    Google uses Paxos in Chubby, Megastore and Spanner. Amazon DynamoDB's replication groups use Multi-Paxos.
    Open-source examples are Ceph's monitors, PhxPaxos (WeChat) and Cassandra's lightweight transactions
    (Paxos per partition). MySQL Group Replication uses XCom, a variant of Paxos.
    Among databases, OceanBase uses Multi-Paxos and PolarDB-X uses X-Paxos.
    ZooKeeper, etcd and Consul do not use Paxos. ZooKeeper uses ZAB, and
    etcd and Consul use Raft. In practice, "Paxos" nearly always means Multi-Paxos with the system's own
    election, leases and membership changes. So the same name does not mean the same guarantees.
see: [paxos-chosen-not-read, dueling-proposers]
