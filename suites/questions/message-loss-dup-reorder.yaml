# Every line between nodes loses a fifth of its frames, repeats some, lets others overtake, and is late.
# What must be seen: nothing but time is lost.
version: 1
name: message-loss-dup-reorder
question:
  group: C
  asked: [S0-077, S0-129]
  zh: "发生网络故障时raft协议如何工作的"
  en: "How does Raft work when messages are lost, duplicated, delayed and reordered?"
  answer:
    zh: "照常安全，只是变慢：请求可以重复执行，丢失的会重发，带着旧 term 的消息和回复被忽略。"
    en: "It stays safe and gets slower: requests can be repeated, lost ones are sent again, and messages and replies of old terms are ignored."
  why:
    zh: |
      每条消息自带 term 和位置，接收者不需要依赖到达的顺序。旧的选票不算进新的选举，旧的成功回复不推进
      matchIndex，旧的 AppendEntries 不删除后面的日志，旧的快照不覆盖更新的状态。
      消息内容被改动不在假设之内，要靠校验和挡住。
    en: |
      Each message carries its term and position, so no order of arrival is assumed. Old votes do not
      count in a new election, old successes do not advance matchIndex, old appends do not remove
      later entries, old snapshots do not replace newer state.
      Altered content is outside the assumptions; checksums must catch it.
  sources: ["paper 5.1 and 5.5"]
system:
  use: raftkv
  nodes: 5
  data: memory
  # Elections are left out of it: a frame that is lost four times in a row is late by seconds.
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
  # Every round trip takes 40 ms by itself, and one that loses a frame takes 200 ms more.
  - cell: bad
    values: { lines: bad }
    expect: { degrades: { measure: latency.p50, at-least: 2x, control: sound } }
