# Kills, power failures and errors at each operation on a file, on one node. They also hit the recovery from the one before.
version: 1
name: file-crash-points
system: { use: ./stores/single.yaml }
workload: { kind: register, clients: 4, rate: 200/s, keys: 8, mix: { read: 1, write: 1 }, write-once: 20% }
duration: 30s
faults:
  every: 300ms..700ms
  mix:
    - crash-at: { target: all, limit: none, point: any, strikes: 12, how: kill, for: 2s }
    - crash-at: { target: all, limit: none, point: any, strikes: 12, how: power-failure, for: 2s }
    - crash-at: { target: all, limit: none, point: any, strikes: 12, how: power-failure, side: after, for: 2s }
    - crash-at: { target: all, limit: none, point: any, strikes: 12, how: error, for: 2s }
expect: safe
