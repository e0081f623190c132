# Nodes never sync their files (`fsync: never`), and the power of all nodes fails at once.
# A kill alone would lose nothing. The power failure loses acknowledged writes, and votes too.
version: 1
name: never-synced
system: { use: raftkv, nodes: 3, rules: { fsync: never, fsync_dir: false } }
workload: { kind: register, clients: 10, rate: 400/s, keys: 4, mix: { read: 5, write: 5 }, op-timeout: 500ms }
duration: 8s
faults:
  every: 2s..3s
  mix:
    - power-failure: { target: all, unsynced: lost, for: 200ms..500ms }
quiesce: 5s
checks: [linearizable, lost-commits]
thresholds: { faults_installed: [count>=1] }
expect: { violates: [linearizable, lost-commits] }
