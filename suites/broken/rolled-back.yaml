# All nodes come back with their disks as they were two seconds earlier. This happens if you restore snapshots of virtual machines.
# No node has the writes that were acknowledged since then, and no node can notice that.
version: 1
name: rolled-back
system: { use: raftkv, nodes: 3, rules: { preset: production } }
workload: { kind: register, clients: 10, rate: 400/s, keys: 8, mix: { read: 5, write: 5 }, op-timeout: 500ms }
duration: 10s
faults:
  every: 2500ms..3s
  mix:
    - disk-damage: { target: all, how: rollback, age: 2s, for: 100ms..300ms }
quiesce: 5s
checks: [linearizable, lost-commits]
thresholds: { faults_installed: [count>=1] }
expect: { violates: [lost-commits, linearizable] }
