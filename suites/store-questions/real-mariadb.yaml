version: 1
name: real-mariadb
question:
  group: I
  asked: [S0-151, S0-168, S0-218]
  zh: "MariaDB 的异步、半同步复制和日志能保证什么？"
  en: "What do the replicas and the logs of MariaDB guarantee?"
  answer:
    zh: "不论异步还是半同步，MariaDB 的从库都可能返回旧值。主库只有在提交时刷盘，掉电才不丢已提交的数据。"
    en: "A replica of MariaDB can return stale values, with both asynchronous and semi-synchronous replication. The primary's commits survive a power failure only if it syncs its logs."
  why:
    zh: |
      半同步提交只等一个从库收到日志，不等任何从库应用它。
      这里的实验不包括故障切换和 XA 事务。
    en: |
      A semi-synchronous commit waits until one replica has received it. It does not wait until any replica has applied it.
      These runs have no failover and no XA transactions.
system: { use: mariadb, nodes: 3 }
workload: { kind: register, clients: 6, rate: 100/s, keys: 3, mix: { read: 1, write: 1 } }
duration: 4s
faults: { every: 2s, mix: [{ network: { target: n3, delay: 100ms, for: 1500ms } }] }
matrix:
  - cell: asynchronous-replica
    rules: { reads: replica, semi-sync: "OFF" }
    checks: [linearizable]
    expect: { violates: [linearizable] }
  - cell: semi-synchronous-replica
    rules: { reads: replica }
    checks: [linearizable]
    expect: { violates: [linearizable] }
  - cell: power-synced
    rules: { semi-sync: "OFF" }
    duration: 10s
    faults: { every: 2500ms..3s, mix: [{ power-failure: { target: n1, unsynced: lost, for: 300ms } }] }
    expect: safe
  - cell: power-not-synced
    rules: { semi-sync: "OFF", sync: 0 }
    # MariaDB still syncs once a second, so a single power failure may happen to lose nothing.
    duration: 10s
    faults: { every: 2500ms..3s, mix: [{ power-failure: { target: n1, unsynced: lost, for: 300ms } }] }
    expect: { violates: [lost-commits, linearizable] }
