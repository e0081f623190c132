# All nodes lose the end of their logs at once. No rule of the protocol can repair that.
# The last acknowledged writes were on a majority, but every node of that majority has lost them.
version: 1
name: forgotten-tail
system: { use: raftkv, nodes: 3, rules: { preset: production } }
workload: { kind: register, clients: 10, rate: 400/s, keys: 8, mix: { read: 5, write: 5 }, op-timeout: 500ms }
duration: 8s
faults:
  every: 1s..1500ms
  mix:
    - truncate-log: { target: all, entries: 20, for: 100ms..200ms }
quiesce: 5s
checks: [linearizable, lost-commits, leader-completeness, election-safety]
thresholds: { faults_installed: [count>=2] }
expect: { violates: [lost-commits, linearizable, leader-completeness] }
