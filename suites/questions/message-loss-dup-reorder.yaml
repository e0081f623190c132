# Every link between nodes loses a fifth of its frames. It also duplicates, reorders and delays frames.
# What must be seen: the cluster gets slower, but loses nothing.
version: 1
name: message-loss-dup-reorder
question:
  group: C
  asked: [S0-077, S0-129]
  zh: "发生网络故障时raft协议如何工作的"
  en: "How does Raft work when messages are lost, duplicated, delayed and reordered?"
  answer:
    zh: "消息丢失、重复、延迟或乱序时，Raft 仍然安全，只是变慢：请求可以重复执行，丢失的会重发，带着旧 term 的消息和回复被忽略。"
    en: "Raft stays safe when messages are lost, duplicated, delayed or reordered, and only gets slower. Requests can be repeated without harm, and lost requests are sent again. Messages and replies from old terms are ignored."
  why:
    zh: |
      每条消息自带 term 和位置，接收者不需要依赖到达的顺序。旧的选票不算进新的选举，旧的成功回复不推进
      matchIndex，旧的 AppendEntries 不删除后面的日志，旧的快照不覆盖更新的状态。
      消息内容被改动不在假设之内，要靠校验和挡住。
    en: |
      Each message carries its term and position, so Raft assumes no order of arrival. Old votes do not count
      in a new election, and old success replies do not advance matchIndex. Old appends do not remove later
      entries, and old snapshots do not replace newer state.
      Raft does assume that the content of a message is not altered. Checksums must catch altered content.
  sources: ["paper 5.1 and 5.5"]
system:
  use: raftkv
  nodes: 5
  data: memory
  # The long timeout keeps elections out of this test. A frame that is lost four times in a row is seconds late.
  rules: { preset: production, election_timeout: 3s..5s }
workload: { kind: register, clients: 8, rate: 100/s, keys: 4, mix: { read: 4, write: 5, cas: 1 }, op-timeout: 2s }
procedures:
  sound:
    steps:
      - wait: elapsed(begun) >= 4s
  bad:
    steps:
      - fault: { network: { target: all, loss: 20%, duplicate: 10%, reorder: 30%, delay: 20ms, jitter: 20ms } }
        label: lines
      - wait: elapsed(begun) >= 4s
      - heal: lines
steps:
  - wait: leader() != none
    label: begun
  - call: ${{ lines }}
quiesce: 10s
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
thresholds: { ops_ok: [count>=30] }
matrix:
  - cell: sound
    values: { lines: sound }
    expect: safe
  # Every round trip takes 40 ms. One that loses a frame takes 200 ms more.
  - cell: bad
    values: { lines: bad }
    expect: { degrades: { measure: latency.p50, at-least: 2x, control: sound } }
