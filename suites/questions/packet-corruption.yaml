# One bit is flipped in some of the frames between nodes. The checksums of the network do not notice it.
# What must be seen: nodes with their own checksum treat this as a lost connection. Without a checksum, altered entries
# get into the log.
version: 1
name: packet-corruption
question:
  group: P
  asked: []
  zh: "网络消息被改动了一位，会怎样？"
  en: "What if a bit of a message between nodes is flipped?"
  answer:
    zh: "没有校验和时，节点间的消息发生位翻转是不安全的：坏的内容被写进日志或被当成选票。TCP 的校验和很弱，有的设备还会改坏，应用层要自己校验。"
    en: "A flipped bit in a message between nodes is unsafe without a checksum, because garbage enters the log or counts as a vote. TCP's checksum is weak, and some devices damage data in ways that it does not catch. So the program needs its own checksum."
  why:
    zh: |
      Raft 假设消息可以丢失、重复、延迟，但不会被改动；校验失败的消息丢掉，就变成了普通的丢失。
      内容被改而 (index, term) 没变的日志，以后不会被发现。
    en: |
      Raft assumes that messages can be lost, duplicated or late, but not altered. If you drop a message that
      fails its checksum, the damage becomes an ordinary loss.
      If the content of an entry is altered but its index and term are right, the damage is never noticed
      later.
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
      # The followers are paused, so only the large entry travels over the bad link.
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
      # A node may exit on a damaged message. The next try must know that.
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
    # Nodes that accepted garbage as entries may never agree again.
    finish: as-is
    checks: [linearizable, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
    expect: { violates: [linearizable, log-matching, state-machine-safety, leader-completeness, election-safety, vote-once] }
