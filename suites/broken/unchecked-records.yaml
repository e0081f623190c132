# The store does not check the records that it reads from its log, and the disks return damaged data.
# A node applies the damaged record when it starts again. The other nodes apply the correct one.
version: 1
name: unchecked-records
system: { use: raftkv, nodes: 5, rules: { preset: production, wal_checksum: false } }
workload: { kind: register, clients: 10, rate: 400/s, keys: 8, mix: { read: 5, write: 5 }, op-timeout: 500ms }
duration: 10s
faults:
  every: 500ms..1s
  mix:
    - corrupt-record: { target: any, back: 3, for: 100ms..200ms, weight: 4 }
    # Only one disk. If the damage hits more than the content of a record, the node never starts again.
    - disk-flip: { target: n5, share: 15%, for: 500ms..1s, weight: 2 }
    - kill: { target: n5, for: 50ms..100ms }
quiesce: 5s
checks: [linearizable, lost-commits, log-matching, leader-completeness, state-machine-safety, state-hash-equal]
thresholds: { faults_installed: [count>=3] }
expect: { violates: [linearizable, lost-commits, log-matching, leader-completeness, state-machine-safety, state-hash-equal] }
