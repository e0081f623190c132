# Cuts the network of a healthy cluster in seven ways while clients read, write and compare-and-set.
# No client may see a wrong answer, no acknowledged write may be lost, and no node may break a law of Raft.
version: 1
name: partition
system: { use: raftkv, nodes: 5, rules: { preset: production } }
workload: { kind: register, clients: 10, rate: 400/s, keys: 8, mix: { read: 5, write: 4, cas: 1 }, write-once: 20%, op-timeout: 1s }
duration: 30s
stretch: true
faults:
  # Each fault ends before the next one begins, so there is one partition at a time.
  every: 2s..4s
  # The faults take turns, so every run loses its leader several times.
  order: in-turn
  mix:
    - partition: { shape: isolate-leader, for: 1s..2s, weight: 3 }
    - partition: { shape: [majority, isolate, bridge, ring, one-way], for: 1s..2s, weight: 3 }
    - partition: { shape: clients, target: leader, for: 1s..2s }
quiesce: 5s
checks:
  - linearizable
  - lost-commits
  - election-safety
  - vote-once
  - log-matching
  - leader-completeness
  - state-machine-safety
  - commit-monotonic
thresholds: { ops_ok: [count>=3000], faults_installed: [count>=5], unavailability: [max<8s] }
expect: safe
