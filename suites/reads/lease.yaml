# The leader answers reads from its own state while its lease lasts (`read_mode: lease`). Again and again, it is cut off, paused,
# killed or told to hand over. Its lease must end before another leader answers.
version: 1
name: lease
system: { use: raftkv, nodes: 5, rules: { preset: production, read_mode: lease } }
workload: { kind: register, clients: 10, rate: 400/s, keys: 4, mix: { read: 5, write: 4, cas: 1 }, op-timeout: 500ms }
duration: 20s
faults:
  every: 1s..2s
  mix:
    - partition: { shape: [isolate-leader, majority, one-way], for: 1s..2s, weight: 2 }
    - pause: { target: leader, for: 500ms..2s, weight: 2 }
    - kill: { target: leader, for: 500ms..2s }
    # The successor stands for election at once, so the old leader must end its lease first.
    - transfer-leader: { target: follower, weight: 2 }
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
thresholds: { ops_ok: [count>=1000], faults_installed: [count>=6] }
expect: safe
