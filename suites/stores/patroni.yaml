# PostgreSQL under Patroni. With a synchronous standby, switchovers and failovers under partitions lose nothing.
# Without one, the commits of a primary that is cut off are lost, as the manual of Patroni says. A cut must outlast the lease of 20 s.
version: 1
name: patroni
system: { use: patroni }
workload: { kind: register, clients: 6, rate: 40/s, keys: 3, write-once: 40%, op-timeout: 3s }
matrix:
  - cell: promised
    duration: 100s
    faults:
      every: 5s..8s
      within: 15s
      mix:
        - transfer-leader: { when: leader, weight: 3 }
        - partition: { role: db, shape: [isolate, isolate-leader], for: 4s..12s, weight: 2 }
        - partition: { role: etcd, shape: isolate-leader, for: 4s..12s }
    expect: safe
  - cell: asynchronous
    rules: { synchronous: "off" }
    duration: 45s
    faults:
      steps:
        - partition: { role: db, shape: isolate-leader, for: 35s }
        - wait: 40s
    checks: [lost-commits]
    expect: { violates: [lost-commits] }
