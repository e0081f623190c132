# Pauses nodes with SIGSTOP, and resumes them. A leader may be replaced during its pause, and then still believes that it leads.
# It must not answer a read or acknowledge a write from before its pause.
version: 1
name: pause
system: { use: raftkv, nodes: 5, rules: { preset: production } }
workload: { kind: append, clients: 10, rate: 400/s, keys: 8, mix: { append: 1, read: 1 }, op-timeout: 1s }
duration: 30s
stretch: true
faults:
  every: 2s..4s
  mix:
    - pause: { target: leader, for: 500ms..2s, weight: 4 }
    - pause: { target: follower, for: 500ms..2s }
    - pause: { target: minority, for: 500ms..2s }
    - pause: { target: majority, for: 500ms..1s }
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
