# There are two data nodes and a witness. One data node and the witness acknowledge a write. Then that data node crashes.
# What must be seen: a witness that stores nothing votes for the other data node, which never had the write.
version: 1
name: witness-two-plus-one
question:
  group: G
  asked: [S2-025, S3-004]
  zh: "Raft算法什么场景下需要witnesses节点？"
  en: "When are witness nodes needed, and what must a witness remember?"
  answer:
    zh: "想用两份数据容忍一个失效时，需要一个 witness：第三个节点只投票而不存状态机。但它必须持久化自己确认过的日志（至少 index 和 term），否则会投票给缺少已提交日志的节点。"
    en: "You need a witness when two copies of the data must tolerate one failure. It is a third node that votes but has no state machine. It must durably store the entries it acknowledged (at least their index and term). Otherwise it votes for a node that lacks committed entries."
  why:
    zh: |
      只投票、不记日志：A 和 W 确认了 x，A 死后 W 不记得，投给没有 x 的 B，x 丢失。
      只记元数据：W 会拒绝 B，安全，但没有人有数据，要等 A 回来。记完整日志并允许短暂当 leader：W 把 x
      给 B 再转移，安全而且可用。
      所以 2+1 加元数据见证，只在另一个数据节点是最新的时候能容忍一个失效；4+1 更宽裕。
    en: |
      Suppose the witness W votes but keeps no log. A and W acknowledge x, and A dies. W does not remember x
      and votes for B, which lacks it. So x is lost.
      If W keeps only metadata, it refuses to vote for B. That is safe, but no node has the data until A
      returns. If W keeps the full log and may lead for a while, it sends x to B and transfers leadership.
      That is both safe and live.
      So 2+1 with a metadata witness tolerates a failure only while the other data node is up to date. 4+1 has
      more margin.
  sources: ["braft pull request 398", "TiKV RFC 106"]
system:
  use: raftkv
  nodes: 2
  spares: 1
  data: memory
  rules: { preset: paper, membership: single, election_timer: manual, election_timeout: 80ms..160ms, heartbeat_interval: 20ms }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 1, expect: ok }
  - start: n3
  - add-member: { at: n1, node: n3, part: witness }
  - wait: last_index(n2) = last_index(n1) and config_committed(n1)
  - cut: n2 <-> n1, n3
  - put: { at: n1, key: x, value: 2, expect: ok }
  - kill: n1
  # n1 stays cut off from n2, because its kernel still has unsent data from n1.
  - heal: n2 <-> n3
  # n2 and n3 campaign again and again. A witness that may lead transfers leadership as soon as n2 has caught up.
  - timers: { nodes: [n2, n3], elections: armed }
    label: armed
  - wait: role(n2) = leader
    within: 1500ms
    then:
      - put: { at: n2, key: y, value: 1, expect: ok }
      - get: { at: n2, key: x, expect: ok }
    else: []
  - start: n1
    label: back
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: vote-only
    rules: { witness: vote_only }
    expect: { violates: [linearizable, lost-commits, leader-completeness, state-machine-safety, log-matching] }
  # The witness remembers which entries it acknowledged, but no node has them until n1 returns.
  - cell: log-meta
    rules: { witness: log_meta }
    expect: { stalls: { for: 1400ms, of: elections, after: armed, until: back } }
  # The witness's log is useful only if the witness may lead.
  - cell: log-full-and-may-not-lead
    rules: { witness: log_full }
    expect: { stalls: { for: 1400ms, of: elections, after: armed, until: back } }
  - cell: log-full-and-may-lead
    rules: { witness: log_full, witness_can_lead: true }
    expect:
      behaviour:
        - { occurs: elected, node: n3, after: armed, until: back }
        - { occurs: elected, node: n2, after: armed, until: back }
