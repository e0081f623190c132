# Runs conflicting transactions, first without any fault, and then while nodes are cut off and killed.
# Most anomalies of isolation need no fault. The bundled node has no transactions, so name your store with --store.
version: 1
name: transactions
system: { use: postgres, nodes: 3 }
workload: { kind: transactions, clients: 10, rate: 500/s, op-timeout: 3s, keys: 1, ops-per-key: 12, read-only: 10%, pause: 2ms }
warm-up: 15s
duration: 15s
stretch: true
faults:
  every: 3s..4s
  mix:
    - partition: { shape: majority, for: 1s..2s }
    - kill: { target: any, for: 500ms..1s }
expect: safe
