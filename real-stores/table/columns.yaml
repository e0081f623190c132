# The columns of real-stores/profile.md. `make-table` replaces PROGRAMS by the folder in which it has installed the stores.
# It also lists the title of each column. about.md has the source of each setting, and the settings that all columns of a store share.
title: { en: How real stores differ, zh: 真实存储的差异 }
outage-limit: 10s
columns:
  - store: etcd-gateway
    product: etcd
    configuration: &basic { en: basic, zh: 基本配置 }
    show: [no corruption checks, snapshot-count=100, strict-reconfig-check=false]
  - store: etcd-gateway
    product: etcd
    configuration: &safest { en: safest, zh: 最安全配置 }
    set: { initial-corrupt-check: true, corrupt-check-time: 5s }
    show: [initial-corrupt-check, corrupt-check-time=5s, snapshot-count=100, strict-reconfig-check=false]

  - store: zookeeper
    product: ZooKeeper
    configuration: *basic
    set:
      program: &classes "PROGRAMS/zookeeper-3.9.6/root/usr/share/java/zookeeper-jute.jar:PROGRAMS/zookeeper-3.9.6/root/usr/share/java/zookeeper.jar:PROGRAMS/zookeeper-3.9.6/root/usr/share/java/slf4j-simple.jar"
      reads: local
    show: [local reads, db.autocreate=true, tickTime=500 (not 2000), syncLimit=4, initLimit=20, snapCount=200,
      snapshotSizeFactor=-1, reconfigEnabled, DNS cache 1 s]
  - store: zookeeper
    product: ZooKeeper
    configuration: *safest
    set: { program: *classes, reads: after-write, db-autocreate: false }
    show: [a write before each read, db.autocreate=false, tickTime=500 (not 2000), syncLimit=4, initLimit=20,
      snapCount=200, snapshotSizeFactor=-1, reconfigEnabled, DNS cache 1 s]

  # `nats kv add` makes a bucket that allows direct reads, and the client libraries then use them.
  - store: nats
    product: NATS
    configuration: { en: defaults, zh: 默认配置 }
    set: { reads: direct }
    show: ["sync_interval: 2m", direct reads]
  - store: nats
    product: NATS
    configuration: *safest
    set: { reads: leader, sync-interval: always }
    show: ["sync_interval: always", reads at the leader]

  # The append-only file is off by default. Whoever wants to keep data turns it on, and then gets `everysec`.
  - store: valkey.yaml
    product: Valkey
    configuration: *basic
    set: { appendfsync: everysec }
    show: [appendonly yes, appendfsync everysec, no WAIT, down-after-milliseconds 1000 (not 30000),
      failover-timeout 3000, repl-diskless-sync-delay 0, no periodic RDB, clients ask Sentinel]
  - store: valkey.yaml
    product: Valkey
    configuration: *safest
    set: { appendfsync: always, wait: majority, min-replicas-to-write: 1, min-replicas-max-lag: 2 }
    show: [appendonly yes, appendfsync always, WAIT for a majority, min-replicas-to-write 1,
      min-replicas-max-lag 2,
      down-after-milliseconds 1000 (not 30000), failover-timeout 3000, repl-diskless-sync-delay 0,
      no periodic RDB, clients ask Sentinel]

  # dqlite-demo cannot print its version.
  - store: dqlite
    product: dqlite
    version: 1.18.7
    show: [has no safety settings]

  - store: galera
    product: Galera
    configuration: *safest
    show: [wsrep_sync_wait=7, wsrep_sst_method=mariabackup, innodb_flush_log_at_trx_commit=1, gcache.size=8M]

  # PostgreSQL promotes no standby by itself. A synchronous one would matter only after a promotion, so there is one column.
  - store: postgres
    product: PostgreSQL
    configuration: { en: no failover, zh: 无故障切换 }
    set: { postgres: PROGRAMS/postgres-18.6/bin, level: read-committed }
    show: [a fixed primary, asynchronous standbys, reads at the primary]
