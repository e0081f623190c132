# `nodes.conf` is replaced without a sync. So a node forgets its identity, or cannot start.
version: 1
name: valkey-nodes-conf
system: { use: valkey-cluster }
workload: { kind: register, clients: 6, rate: 30/s, keys: 8, mix: { read: 1, write: 1 } }
duration: 1m
faults:
  steps:
    - wait: write
    # The nodes rewrite nodes.conf when they mark a node as failed.
    - partition: { shape: isolate, target: follower, for: 2500ms }
    - wait: 3500ms
    - power-failure: { target: all, unsynced: some, keep: 100%, torn: 100%, for: 300ms }
    - wait: 2s
