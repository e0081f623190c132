# A node deletes a stream that it fails to open. If some files remain, it takes the rest for a whole replica, and lacks acknowledged writes.
version: 1
name: nats-deleted-stream
system: { use: nats, nodes: 3, speed: 3x, rules: { sync-interval: always } }
workload: { kind: register, clients: 3, rate: 6/s, keys: 4, write-once: 50% }
duration: 2m
faults:
  steps:
    - wait: write
    - wait: 5s
    # The first error starts the deletion. The second one leaves the index, which still has the last sequence number.
    - crash-at:
        target: n3
        point: ["create js/jetstream/$G/streams/KV_raftcheck/_test_#", "remove js/jetstream/$G/streams/KV_raftcheck/msgs/index.db"]
        how: error
        strikes: 2
        during: recovery
    - stop: { target: n3, for: 300ms }
    - after: restart
    - wait: 10s
  within: 30s
audit: { rate: 2/s }
