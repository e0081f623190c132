# Almost all requests are reads. Every disk takes 60 ms to sync, and a message takes 5 ms.
# What must be seen: a read through the log waits for the disks of a majority. The other read modes do not.
version: 1
name: read-throughput
question:
  group: E
  asked: [S0-052, S0-053, S0-048]
  zh: "raft leader 接受读写请求，读请求如何优化？"
  en: "The leader takes all requests: how are reads made faster?"
  answer:
    zh: "各种读法从慢到快依次是：日志读（每次要落盘）、ReadIndex、批量 ReadIndex、lease、本地读；follower 读把负载分到各节点。越快的方式假设越多，本地读不是线性一致的。"
    en: "From slow to fast, the ways to read are log reads (one disk write each), ReadIndex, batched ReadIndex, leases and local reads. Follower reads spread the load. Faster options need more assumptions, and local reads are not linearizable."
  why:
    zh: |
      ReadIndex 不写盘，只要一轮心跳，而一轮可以服务一批读，所以批量之后已接近 lease。
      先看瓶颈：延迟用 lease 或批量，leader 的 CPU 和带宽用 follower 读，写多的话靠分成多个组。
    en: |
      ReadIndex writes nothing to disk. It needs one round of heartbeats, and one round serves many reads. With
      batching, it comes close to a lease.
      Find the bottleneck first. If it is latency, use leases or batches. If it is the leader's processor or
      bandwidth, use follower reads. If there are many writes, use several groups.
  sources: ["thesis 6.4"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: production, election_timeout: 500ms..1000ms, heartbeat_interval: 50ms }
workload: { kind: register, clients: 8, rate: 300/s, keys: 64, mix: { read: 19, write: 1 }, op-timeout: 2s }
warm-up: 300ms
steps:
  - wait: leader() != none
  - fault: { network: { target: all, links: nodes, delay: 5ms } }
    label: far
  - fault: { disk-slow: { target: all, sync: 60ms } }
    label: slow
  - wait: elapsed(slow) >= 2s
checks: [linearizable]
matrix:
  - cell: read-index
    rules: { read_mode: read_index }
    expect: safe
  - cell: log
    rules: { read_mode: log }
    expect: { degrades: { measure: latency.p50, at-least: 2x, control: read-index } }
  - cell: lease
    rules: { read_mode: lease }
    expect: { degrades: { measure: latency.p50, at-most: 1.5x, control: read-index } }
