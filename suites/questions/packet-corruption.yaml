# One bit in some of the frames between nodes is flipped, and the checksums of the network do not notice it.
# What must be seen: with a checksum of their own nodes take it for a lost connection; without one, altered entries are in the log.
version: 1
name: packet-corruption
question:
  group: P
  asked: []
  zh: "网络消息被改动了一位，会怎样？"
  en: "What if a bit of a message between nodes is flipped?"
  answer:
    zh: "没有校验和就不安全：坏的内容被写进日志或被当成选票。TCP 的校验和很弱，有的设备还会改坏，应用层要自己校验。"
    en: "Without a checksum it is unsafe: garbage enters the log or counts as a vote. TCP's checksum is weak and some devices damage data behind it, so the program needs its own."
  why:
    zh: |
      Raft 假设消息可以丢失、重复、延迟，但不会被改动；校验失败的消息丢掉，就变成了普通的丢失。
      内容被改而 (index, term) 没变的日志，以后不会被发现。
    en: |
      Raft assumes that messages are lost, duplicated or late, but not altered. To drop what does not
      verify makes it an ordinary loss.
      An entry whose content was altered while its index and term are right is never noticed later.
  sources: ["derived from paper 5"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timeout: 300ms..600ms, heartbeat_interval: 50ms, rpc_checksum: on }
workload: { kind: register, clients: 8, rate: 400/s, keys: 8, mix: { read: 1, write: 3 }, op-timeout: 500ms }
steps:
  - wait: leader() != none and converged()
  - fault: { network: { target: all, links: nodes, corrupt: 5% } }
    label: bad
  - wait: elapsed(bad) >= 3s
  - heal: bad
    label: over
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: checked
    rules: { rpc_checksum: on }
    expect: safe
  - cell: not-checked
    rules: { rpc_checksum: off }
    # Nodes that took garbage for entries may never agree again.
    finish: as-is
    expect: { violates: [lost-commits, linearizable, log-matching, state-machine-safety, leader-completeness, election-safety, vote-once] }
