# A node lacks updates after a restart, because its log thread died with them in its queue when it lost its leader.
version: 1
name: zookeeper-dead-log-thread
system: { use: zookeeper, nodes: 3 }
# A snapshot would cover the gap, so the run has fewer than 100 updates before the kill.
workload: { kind: register, clients: 1, rate: 1/s, keys: 1, mix: { write: 1 } }
audit: { rate: 3/s }
duration: 1m
faults:
  steps:
    - wait: write
    - wait: leader
    # The follower applies updates that wait for its log thread, until the leader drops it. That thread then dies at its next ACK.
    - disk-slow: { target: neighbour, hold: syncs, for: 3s }
    - wait: healed
    # The follower logs further updates after the gap, and is killed before its next snapshot.
    - wait: 3s
    - kill: { target: actor, for: 100ms }
    - wait: restart
  within: 30s
