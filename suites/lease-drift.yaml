# Clocks drift apart as far as the lease allows, while leaders are cut off from the other nodes. Clients still reach them.
# A deposed leader must stop answering from its lease before the next leader answers.
version: 1
name: lease-drift
system:
  use: raftkv
  nodes: 5
  # A lease lasts 400 ms divided by 1.5.
  rules: { preset: production, read_mode: lease, lease_clock_drift_bound: 1.5, election_timeout: 400ms..600ms, heartbeat_interval: 40ms }
workload: { kind: register, clients: 10, rate: 400/s, keys: 2, mix: { read: 6, write: 4 }, write-once: 20%, op-timeout: 500ms }
duration: 10s
stretch: true
faults:
  every: 300ms..800ms
  mix:
    # One clock may be slow while others are fast. They then differ by 1.2 * 1.2 = 1.44, which is below the bound.
    - clock: { target: leader, change: slow, drift: 16%, clocks: both, for: 2s..4s, weight: 2 }
    - clock: { target: minority, change: fast, drift: 20%, clocks: both, for: 2s..4s }
    - partition: { shape: isolate-leader, for: 1s..1500ms, weight: 3 }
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
thresholds: { ops_ok: [count>=500], faults_installed: [count>=5] }
expect: safe
