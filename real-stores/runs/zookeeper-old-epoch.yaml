# A node cannot start, because it has saved the snapshot of its leader and not yet the new epoch.
version: 1
name: zookeeper-old-epoch
system: { use: zookeeper, nodes: 3 }
workload: { kind: register, clients: 6, rate: 200/s, keys: 4, mix: { write: 1 } }
duration: 1m
faults:
  steps:
    - crash-at: { target: all, point: "rename snapshot.#.tmp", side: after, for: 16s }
    - wait: leader
    # The others begin a new epoch, and get so far ahead that the old leader needs a snapshot.
    - kill: { target: actor, for: 8s }
    - wait: 16s
