# A node cannot start, because its newest log file is empty.
version: 1
name: zookeeper-empty-log
system: { use: zookeeper, nodes: 3 }
workload: { kind: register, clients: 3, rate: 60/s, keys: 2, mix: { read: 1, write: 3 } }
duration: 1m
faults:
  steps:
    - wait: write
    - crash-at: { target: follower, point: "write log.# following create", for: 8s }
    - wait: 9s
