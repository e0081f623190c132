# All nodes lose all their data at once, and come back as if they were new (`on_empty_dir: join_as_voter`).
# The empty nodes elect the next leader, so the acknowledged writes are lost.
version: 1
name: wiped-majority
system: { use: raftkv, nodes: 3, rules: { preset: production, on_empty_dir: join_as_voter, node_identity: configured } }
workload: { kind: register, clients: 10, rate: 400/s, keys: 8, mix: { read: 5, write: 5 }, op-timeout: 500ms }
duration: 8s
faults:
  every: 1s..1500ms
  mix:
    - data-damage: { target: all, how: wipe, for: 100ms..200ms }
quiesce: 5s
checks: [linearizable, lost-commits]
thresholds: { faults_installed: [count>=2] }
expect: { violates: [lost-commits, linearizable] }
