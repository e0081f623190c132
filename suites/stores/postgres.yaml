# PostgreSQL keeps the promise of each level at its primary. Its standbys show commits in the order of the WAL, but the primary shows a
# commit that waits for a standby only after later ones that do not wait. So readers at both disagree on that order, which is a long fork.
version: 1
name: postgres
system: { use: postgres, nodes: 2 }
workload: { kind: transactions, clients: 10, rate: 500/s, op-timeout: 3s, keys: 1, ops-per-key: 12, pause: 2ms }
duration: 15s
faults: { every: 3s..4s, mix: [{ kill: { target: any, limit: none, for: 500ms } }] }
matrix:
  - cell: serializable
    expect: safe
  - cell: repeatable-read
    rules: { level: repeatable-read }
    expect: safe
  - cell: bank
    rules: { level: repeatable-read }
    workload: { kind: bank, clients: 10, rate: 500/s, op-timeout: 3s }
    expect: safe
  - cell: long-fork
    rules: { level: repeatable-read, reads: replica, commit: mixed }
    workload: { kind: transactions, clients: 16, rate: 1000/s, op-timeout: 3s, keys: 1, read-only: 80%, steps: 2 }
    faults: { steps: [{ network: { target: n2, delay: 5ms, for: 14s } }, wait: 14s] }
    checks: [{ isolation: { level: snapshot-isolation } }]
    expect: { violates: [isolation] }
