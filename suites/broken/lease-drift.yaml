# The leader's clock runs at less than half speed, but the lease allows for a drift of only 10% (`lease_clock_drift_bound: 1.1`).
# When the leader is cut off, the other nodes elect a new one. The old leader still answers reads from its lease.
version: 1
name: lease-drift-unbounded
system:
  use: raftkv
  nodes: 5
  # A lease lasts 363 ms on the leader's clock. At a speed of 0.4, that is 909 ms. Followers may vote for another node after 400 ms.
  rules: { preset: production, read_mode: lease, lease_clock_drift_bound: 1.1, election_timeout: 400ms..600ms, heartbeat_interval: 40ms }
workload: { kind: register, clients: 10, rate: 400/s, keys: 2, mix: { read: 6, write: 4 }, op-timeout: 500ms }
# The two faults must meet at one leader, so they take turns for a long time.
duration: 24s
faults:
  every: 500ms..1s
  order: in-turn
  mix:
    - clock: { target: leader, change: slow, drift: 60%, clocks: both, for: 2s..4s }
    - partition: { shape: isolate-leader, for: 1s..1500ms, weight: 2 }
quiesce: 5s
checks: [linearizable, election-safety, log-matching]
thresholds: { faults_installed: [count>=2] }
expect: { violates: [linearizable] }
