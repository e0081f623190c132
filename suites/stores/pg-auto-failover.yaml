# PostgreSQL under pg_auto_failover, behind HAProxy. With a replication quorum, crashes and partitions of any role lose nothing.
# Without one, the commits of a primary that is cut off are lost.
version: 1
name: pg-auto-failover
system: { use: pg-auto-failover }
workload: { kind: register, clients: 6, rate: 40/s, keys: 3, write-once: 40%, op-timeout: 3s }
matrix:
  - cell: promised
    duration: 90s
    faults:
      steps:
        - kill: { role: monitor, target: all, for: 3s }
        - wait: 6s
        - stop: { role: proxy, target: all, for: 1s }
        - wait: 3s
        - partition: { shape: isolate-leader, for: 30s }
        - wait: 40s
    expect: safe
  - cell: asynchronous
    rules: { synchronous: "off" }
    duration: 40s
    faults:
      steps:
        - partition: { shape: isolate-leader, for: 30s }
        - wait: 35s
    checks: [lost-commits]
    expect: { violates: [lost-commits] }
