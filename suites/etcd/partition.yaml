# The partitions of ../partition.yaml on three real etcd processes. raftcheck uses the same interface for every store.
# No client may see a wrong answer, and no acknowledged write may be lost. etcd writes no trace, so the laws of Raft are not checked.
version: 1
name: etcd-partition
system: { use: etcd, nodes: 3 }
workload: { kind: register, clients: 6, rate: 200/s, keys: 6, mix: { read: 5, write: 4, cas: 1 }, op-timeout: 1s }
warm-up: 2s
duration: 20s
faults:
  # etcd starts an election after 1 s to 2 s. Each partition lasts long enough for a new leader.
  every: 3s..5s
  mix:
    - partition: { shape: [majority, isolate-leader, one-way], for: 2s..3s }
checks: [linearizable, lost-commits]
thresholds: { ops_ok: [count>=500], faults_installed: [count>=2] }
expect: safe
