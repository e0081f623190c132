# etcd while an operator works on it: its members and leaders change, and it is compacted and defragmented.
# A watch of etcd 3.4.23 skips the event of a key that was erased at the revision of a compaction (github.com/etcd-io/etcd/issues/18089).
version: 1
name: etcd-operations
system: { use: etcd-gateway, nodes: 3 }
workload: { kind: register, clients: 6, rate: 100/s, keys: 3 }
duration: 12s
faults:
  every: 700ms..1s
  order: in-turn
  mix:
    - action: { name: compact }
    - transfer-leader: { when: leader }
    - action: { name: defragment }
    - remove-member: { target: follower, when: leader, for: 500ms }
    - partition: { shape: isolate, for: 500ms }
matrix:
  - cell: promised
    expect: safe
  - cell: watch-at-compaction
    workload: { kind: watch, clients: 6, rate: 300/s, keys: 1, mix: { change: 2, erase: 2, watch: 8 } }
    duration: 6s
    faults:
      every: 100ms..200ms
      mix:
        - action: { name: compact }
    expect: { violates: [watch-order] }
