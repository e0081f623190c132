# The log of every node goes back by one second, but its other files do not. This happens if a file system loses the last writes
# to one file. No node has the writes that were acknowledged in that second.
version: 1
name: stale-log
system: { use: raftkv, nodes: 3, rules: { preset: production, node_identity: configured } }
workload: { kind: register, clients: 10, rate: 400/s, keys: 8, mix: { read: 5, write: 5 }, op-timeout: 500ms }
duration: 10s
faults:
  every: 2500ms..3s
  mix:
    - data-damage: { target: all, how: restore-file, file: "wal/*", age: 1s, for: 100ms..300ms }
quiesce: 5s
checks: [linearizable, lost-commits]
thresholds: { faults_installed: [count>=1] }
expect: { violates: [lost-commits, linearizable] }
