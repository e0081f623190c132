# All disks take 40 ms for a sync. The leader writes to disk before it sends or while it sends. It syncs each write
# alone or in groups.
# What must be seen: writing to one disk after the other takes twice as long as writing to both at once. One sync per
# write is several times slower than group commit.
version: 1
name: leader-parallel-disk-write
question:
  group: D
  asked: [S0-070, S0-071]
  zh: "为什么你们可以并发日志？为什么并发日志性能会好？"
  en: "Why may a leader write its log in parallel with sending it, and why is that faster?"
  answer:
    zh: "leader 可以一边写盘一边发送日志，只要落盘之后才把自己算进多数派。它的副本只是多数派中的一票，不比别人的特殊。两段等待重叠，延迟接近其中较大的，而不是相加。"
    en: "A leader may write its log in parallel with sending it, as long as it counts its own copy only when that copy is durable. That copy counts as one vote, like any other. The two waits then overlap, and the latency is close to the longer wait instead of their sum."
  why:
    zh: |
      另一半收益来自组提交：等待同一次 fsync 的许多写一起落盘，吞吐成倍增加。
      并发不改变顺序：日志的 index 已经定了，落盘和确认也按这个顺序推进。
    en: |
      The other gain comes from group commit. Many waiting writes share one fsync, which multiplies the
      throughput.
      Parallel work does not change the order. The indices are already fixed, and entries become durable and
      are acknowledged in index order.
  sources: ["thesis 10.2.1 and 10.2.2"]
system: { use: raftkv, nodes: 3, data: memory, rules: { preset: production, election_timeout: 500ms..1000ms } }
workload: { kind: register, clients: 1, rate: 100/s, keys: 2, mix: { write: 1 }, op-timeout: 2s }
warm-up: 300ms
steps:
  - wait: leader() != none
  - fault: { disk-slow: { target: all, sync: 40ms } }
    label: slow
  - wait: elapsed(slow) >= 3s
checks: [linearizable, lost-commits, log-matching, leader-completeness, state-machine-safety]
matrix:
  # There is only one client, so no write waits for the sync of another write.
  - cell: parallel
    rules: { leader_disk: parallel, log_sync: group_commit }
    expect: safe
  - cell: before-send
    rules: { leader_disk: before_send, log_sync: group_commit }
    expect: { degrades: { measure: latency.p50, at-least: 1.3x, control: parallel } }
  # Eight clients write. Their writes share a sync in one cell, and do not in the other.
  - cell: shared
    rules: { leader_disk: parallel, log_sync: group_commit }
    workload: { kind: register, clients: 8, rate: 1000/s, keys: 8, mix: { write: 1 }, op-timeout: 2s }
    expect: safe
  - cell: serial
    rules: { leader_disk: parallel, log_sync: serial }
    workload: { kind: register, clients: 8, rate: 1000/s, keys: 8, mix: { write: 1 }, op-timeout: 2s }
    expect: { degrades: { measure: throughput.mean, at-least: 2x, control: shared } }
