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
  rules: { preset: paper, election_timer: manual, election_timeout: 600ms..900ms, heartbeat_interval: 200ms, read_mode: follower_read_index }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: page, value: 0, expect: ok }
  - wait: converged()
  # A flip may also make a message unreadable, which does no harm. So there are several tries.
  - repeat: 6
    do:
      # The followers stand still, so that only the large entry is on the bad line.
      - for-each: { F: others(n1) }
        do:
          - if: running(F)
            then:
              - pause: F
      - let: { last: last_index(n1) }
      - fault: { network: { target: n1, direction: outgoing, links: nodes, corrupt: 100% } }
        label: bad
      - begin: { put: { at: n1, key: page, value: last, bytes: 1KiB }, as: w }
      - wait: durable(n1) > last and elapsed(bad) >= 5ms
        else: []
      - heal: bad
      - for-each: { F: others(n1) }
        do:
          - if: paused(F)
            then:
              - resume: F
      - wait: not pending(w)
      # Each node answers reads from its own copy.
      - get: { at: n2, key: page }
      - get: { at: n3, key: page }
      # A node may end on a damaged message. The next try must know that.
      - for-each: { F: others(n1) }
        do:
          - wait: exited(F) or applied(F) = commit(n1)
            within: 1s
            else: []
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: checked
    rules: { rpc_checksum: on }
    expect: safe
  - cell: not-checked
    rules: { rpc_checksum: off }
    # Nodes that took garbage for entries may never agree again.
    finish: as-is
    checks: [linearizable, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
    expect: { violates: [linearizable, log-matching, state-machine-safety, leader-completeness, election-safety, vote-once] }
