version: 1
name: real-ceph-mon
question:
  group: I
  asked: [S0-159]
  zh: "工程中的 Paxos：分区和崩溃下，Ceph monitor 会丢写吗？"
  en: "Paxos in practice: do Ceph's monitors keep their writes under partitions and kills?"
  answer:
    zh: "在这些分区和杀进程的实验里，Ceph 的 monitor 没有丢失已确认的写。monitor 重新选出法定人数期间，写会暂停。"
    en: "Ceph's monitors lose no acknowledged write under the partitions and kills of these runs. Writes stop while the monitors elect a new quorum."
  why:
    zh: |
      monitor 先选出 leader，由它每次提议一批修改。和 Raft 一样，修改需要多数派。
    en: |
      The monitors elect a leader, which proposes one batch of changes at a time. As in Raft, a change needs a majority.
system: { use: ceph-mon, nodes: 3 }
workload: { kind: set, clients: 3, rate: 30/s, keys: 2, op-timeout: 3s }
duration: 16s
checks: [lost-commits]
matrix:
  - cell: partitions
    faults: { every: 8s, mix: [{ partition: { shape: isolate, target: n1, for: 8s } }] }
    expect: safe
  - cell: kills
    faults: { every: 5s, mix: [{ kill: { target: majority, for: 1s } }] }
    expect: safe
