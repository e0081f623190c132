# The leader answers reads from a lease while the clocks of nodes differ by up to 9%. The lease allows for 10%.
# The time of day also jumps, once or back and forth, but only lifetimes may depend on it. No read may be stale.
version: 1
name: clock
system: { use: raftkv, nodes: 5, rules: { preset: production, read_mode: lease } }
workload: { kind: register, clients: 10, rate: 400/s, keys: 4, mix: { read: 5, write: 4, cas: 1 }, write-once: 20%, op-timeout: 500ms }
duration: 30s
stretch: true
faults:
  every: 1s..2s
  mix:
    - clock: { target: leader, change: slow, drift: 4%, clocks: both, for: 3s..6s, weight: 2 }
    - clock: { target: minority, change: fast, drift: 4%, clocks: both, for: 3s..6s, weight: 2 }
    - clock: { target: any, change: [forward, back, strobe], by: 1h, for: 1s..3s }
    - partition: { shape: isolate-leader, for: 1s..2s, weight: 3 }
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
thresholds: { ops_ok: [count>=1000], faults_installed: [count>=5] }
expect: safe
