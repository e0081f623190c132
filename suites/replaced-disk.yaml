# One node gets an empty disk again and again. It comes back as a learner (`on_empty_dir: rejoin_as_learner`), and copies the log.
# A learner cannot vote. So it cannot help to elect a candidate that lacks the entries that it once acknowledged.
version: 1
name: replaced-disk
system: { use: raftkv, nodes: 5, rules: { preset: production, on_empty_dir: rejoin_as_learner, node_identity: configured } }
workload: { kind: register, clients: 10, rate: 400/s, keys: 8, mix: { read: 5, write: 4, cas: 1 }, write-once: 20%, op-timeout: 1s }
duration: 10s
stretch: true
faults:
  every: 600ms..1s
  mix:
    # Always the same node. Each committed entry that it loses is still on at least two other nodes.
    - data-damage: { target: n5, how: wipe, for: 200ms..500ms, weight: 3 }
    - campaign: { target: any, weight: 2 }
    - partition: { shape: isolate-leader, for: 500ms..1s, weight: 2 }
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
thresholds: { ops_ok: [count>=500], faults_installed: [count>=4] }
expect: safe
