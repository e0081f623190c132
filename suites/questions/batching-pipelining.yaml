# Writes travel over links with a delay of 5 ms. The leader sends one message with one entry at a time, or several messages and
# entries. Then one message in the pipeline is lost.
# What must be seen: with neither batching nor pipelining, every write takes its own round trip. A lost message does no harm
# unless the leader counts it as received.
version: 1
name: batching-pipelining
question:
  group: J
  asked: [S2-039, S0-047, S0-067, S0-070, S0-138]
  zh: "Raft算法-批处理和流水线"
  en: "What do batching and pipelining bring, and are they safe?"
  answer:
    zh: "批处理让多条日志共用一条消息和一次 fsync；流水线不等上一条的回应就发下一条。往返越长，收益越大。有一致性检查兜底，所以安全。"
    en: "With batching, several entries share one message and one fsync. With pipelining, the leader sends the next message before the previous one is answered. The longer the round trip, the more they help. The consistency check makes them safe."
  why:
    zh: |
      流水线里的 nextIndex 是乐观的：先假设成功往前推。消息丢失或乱序时，follower 拒绝，leader 退回
      nextIndex 重发。
      matchIndex 不能乐观，只随确认推进。要限制在途的消息数和字节数，否则慢 follower 会耗尽 leader 的
      内存。
    en: |
      In a pipeline, nextIndex is optimistic and advances before the reply arrives. If messages are lost or
      reordered, the follower rejects the append and the leader moves nextIndex back.
      matchIndex must not be optimistic. Only acknowledgements advance it. You must limit both the messages
      and the bytes in flight, or a slow follower exhausts the leader's memory.
  sources: ["thesis 10.2.2"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, noop_on_election: false, election_timeout: 500ms..1000ms, heartbeat_interval: 20ms }
procedures:
  far-apart:
    steps:
      - wait: leader() != none
      - timers: manual
      # A round trip takes 10 ms, and each answer spends as long on its way.
      - fault: { network: { target: all, delay: 5ms } }
        label: far
      - wait: elapsed(far) >= 3s
  # n2 gets one entry but not the next. Its reply to the first arrives after the second has been sent.
  one-is-lost:
    steps:
      - campaign: n1
      - wait: role(n1) = leader@1
      - put: { at: n1, key: x, value: 1, expect: ok }
      - wait: applied(n2) = 1 and applied(n3) = 1
      - cut: n1 <-> n3
      - hold-messages: { type: append-reply, from: n2, to: n1 }
        label: replies
      - drop-messages: { type: append-entries, to: n2, index: 3 }
        label: third
      - begin: { put: { at: n1, key: y, value: 2 }, as: a }
      - wait: last_index(n2) = 2
      - begin: { put: { at: n1, key: x, value: 3 }, as: b }
      - wait: last_index(n1) = 3 and durable(n1) = 3
      - release-messages: replies
      - wait: acked(a)
      - wait: acked(b)
        within: 200ms
        else: []
      - assert: last_index(n2) = 2
      - kill: n1
      - release-messages: third
      - campaign: n2
      - wait: role(n2) = leader@2
      - put: { at: n2, key: z, value: 4, expect: ok }
      - get: { at: n2, key: x, expect: ok }
steps:
  - call: ${{ story }}
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: both
    workload: { kind: register, clients: 24, rate: 100000/s, keys: 64, mix: { write: 1 }, op-timeout: 4s }
    values: { story: far-apart }
    expect: safe
  # Each write takes its own round trip.
  - cell: neither
    rules: { batching: "off", pipelining: "off" }
    workload: { kind: register, clients: 24, rate: 100000/s, keys: 64, mix: { write: 1 }, op-timeout: 4s }
    values: { story: far-apart }
    expect: { degrades: { measure: throughput.mean, at-least: 3x, control: both } }
  # Either one alone gives most of the gain. Waiting writes are sent together, or no write waits.
  - cell: batching-alone
    rules: { pipelining: "off" }
    workload: { kind: register, clients: 24, rate: 100000/s, keys: 64, mix: { write: 1 }, op-timeout: 4s }
    values: { story: far-apart }
    expect: { degrades: { measure: throughput.mean, at-most: 3x, control: both } }
  - cell: pipelining-alone
    rules: { batching: "off" }
    workload: { kind: register, clients: 24, rate: 100000/s, keys: 64, mix: { write: 1 }, op-timeout: 4s }
    values: { story: far-apart }
    expect: { degrades: { measure: throughput.mean, at-most: 3x, control: both } }
  # The leader sends the next entry without waiting, and counts only acknowledged entries.
  - cell: one-is-lost
    rules: { election_timer: manual }
    values: { story: one-is-lost }
    expect: safe
  # The leader also counts entries that it has only sent.
  - cell: one-is-lost-and-counted
    rules: { election_timer: manual, match_from: next_index }
    values: { story: one-is-lost }
    expect: { violates: [linearizable, lost-commits, leader-completeness, state-machine-safety] }
