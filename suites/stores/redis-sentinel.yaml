# Redis with Sentinel is linearizable while nothing fails. It loses acknowledged writes when its master is replaced or restarts empty.
# A lock that expires protects nothing, unless each write carries its fencing token.
version: 1
name: redis-sentinel
system: { use: redis-sentinel, nodes: 3 }
workload: { kind: set, clients: 6, rate: 100/s, keys: 2 }
duration: 4s
matrix:
  - cell: promised
    workload: { kind: register, clients: 6, rate: 500/s, keys: 2 }
    expect: safe
  - cell: paused-master
    duration: 11s
    faults:
      every: 6s
      mix:
        - pause: { target: leader, for: 4s }
    expect: { violates: [lost-commits, linearizable] }
  - cell: empty-restart
    rules: { appendonly: "no" }
    faults:
      every: 3s
      mix:
        - kill: { target: leader, for: 50ms }
    expect: { violates: [lost-commits, linearizable] }
  - cell: power-failure
    rules: { appendfsync: everysec }
    duration: 6s
    faults:
      every: 1500ms..2s
      mix:
        - power-failure: { target: all, unsynced: lost, for: 300ms }
    expect: { violates: [lost-commits, linearizable] }
  - cell: lock-without-fencing
    workload: { kind: lock, keys: 1, ops-per-key: 1000, writes: plain, hold: 300ms }
    expect: { violates: [mutual-exclusion] }
  - cell: lock-with-fencing
    workload: { kind: lock, keys: 1, ops-per-key: 1000, writes: fenced, hold: 300ms }
    expect: safe
