# A suite: a store, its clients, and the faults that it must survive.
# `raftcheck run NAME.yaml --dry-run` lists every mistake, and starts nothing.
version: 1
name: NAME

# A store from `raftcheck list stores`, or your own store file: ./my-kv.yaml
system: { use: STORE, nodes: 3 }

# `raftcheck list workloads` has the other kinds.
workload:
  kind: register
  clients: 6
  rate: 200/s
  # Add `cas: 1` if your store has compare-and-set.
  mix: { read: 5, write: 4 }
  op-timeout: 1s

duration: 15s
faults:
  # A fault is drawn from the mix at this interval. `raftcheck list faults` has
  # all of them.
  every: 2s..3s
  mix:
    # A fault should last longer than your store needs to elect a leader.
    - partition: { shape: [majority, isolate], for: 1s..2s, weight: 2 }
    - pause: { target: any, for: 1s..2s }
    - kill: { target: any, for: 500ms..1s }

# Without this key, you get all checks that fit.
# checks: [linearizable, lost-commits]

# A run in which too little happened does not pass.
thresholds: { ops_ok: [count>=100], faults_installed: [count>=3] }
expect: safe
