# Kills nodes with SIGKILL, and starts them again. It mostly kills the leader, and sometimes all nodes at once.
# Every acknowledged write must survive, because it was on disk before its acknowledgement.
version: 1
name: kill
system: { use: raftkv, nodes: 5, rules: { preset: production } }
workload: { kind: register, clients: 10, rate: 400/s, keys: 8, mix: { read: 5, write: 4, cas: 1 }, write-once: 20%, op-timeout: 1s }
duration: 30s
stretch: true
faults:
  every: 2s..4s
  mix:
    - kill: { target: leader, for: 500ms..2s, weight: 4 }
    - kill: { target: follower, for: 500ms..2s, weight: 2 }
    - kill: { target: minority, for: 500ms..2s, weight: 2 }
    - kill: { target: all, for: 200ms..1s }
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
