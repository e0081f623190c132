# Under load, the cluster goes from three members to four, five, four and three, one member at a time. One node crashes
# while the cluster grows. One has slow links while it shrinks.
# What must be seen: nothing is lost, and writes continue.
version: 1
name: single-server-change
question:
  group: G
  asked: [S1-012, S3-002, S3-013, S0-029, S0-208]
  zh: "单节点变更流程"
  en: "How does a change of one server at a time work?"
  answer:
    zh: "相邻两个配置（只差一个成员）的任意两个多数派必相交，所以不需要过渡配置。前提是前一个变更已提交，并且 leader 在本 term 已提交过日志。"
    en: "If two configurations differ by one member, their majorities always overlap. So no intermediate configuration is needed. This holds only if the previous change is committed and the leader has committed an entry in its own term."
  why:
    zh: |
      新节点先作为 learner 追上日志，再成为投票成员；配置写进日志就生效，提交后才做下一个。
      要变更多个成员就连续做多次，“连续”的意思是每次都等上一次提交。
    en: |
      A new node catches up as a learner before it becomes a voter. A configuration takes effect as soon as it
      is in the log. The next change starts only when that configuration is committed.
      To change several members, make several changes. Start each one after the previous one is committed.
  sources: ["thesis 4.1 and 4.2"]
system:
  use: raftkv
  nodes: 3
  spares: 2
  data: memory
  rules: { preset: production, membership: single, election_timeout: 100ms..200ms, heartbeat_interval: 25ms }
workload: { kind: register, clients: 4, rate: 200/s, keys: 3, mix: { read: 1, write: 2 }, op-timeout: 300ms }
quiesce: 5s
finish: as-is
steps:
  - wait: leader() != none
    label: begun
  - start: [n4, n5]
  - let: { L: leader() }
  - add-member: { at: L, node: n4 }
  - kill: ${{ victim }}
  - wait: leader() != none and commit(leader()) > 0
  - let: { L2: leader() }
  - repeat: 20
    until: config(L2) = {n1, n2, n3, n4, n5}
    do:
      - add-member: { at: L2, node: n5, expect: any }
  - start: ${{ victim }}
  - fault: { network: { target: n2, delay: 30ms, jitter: 20ms } }
    label: slow
  - repeat: 20
    until: config(L2) = {n1, n2, n3, n5}
    do:
      - remove-member: { at: L2, node: n4, expect: any }
  - heal: slow
  - repeat: 20
    until: config(L2) = {n1, n2, n3}
    do:
      - remove-member: { at: L2, node: n5, expect: any }
  - wait: leader() != none
    label: over
checks: [linearizable, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: follower-dies
    values: { victim: n3 }
    expect: { live: { within: 2s, after: begun, until: over } }
