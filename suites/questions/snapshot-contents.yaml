# Nodes replace their logs with a snapshot and restart from it. The snapshot lacks the members, the sessions, or the term of
# its last entry.
# What must be seen: without the members, an outdated configuration elects a second leader. Without the sessions, a retried
# command is executed twice. Without the term, no entry can be appended after the snapshot.
version: 1
name: snapshot-contents
question:
  group: H
  asked: [S0-141, S1-010, S2-024, S3-012, S0-136, S0-152, S2-035]
  zh: "日志压缩流程、快照结构：快照里必须有什么？"
  en: "What must a snapshot contain?"
  answer:
    zh: "快照必须包含状态机的状态、最后包含的 index 和 term、那个位置的成员配置、客户端会话表。"
    en: "A snapshot must contain the state of the state machine and the last included index and term. It also needs the configuration at that index and the client sessions."
  why:
    zh: |
      没有配置：从快照恢复的节点退回最初的成员，可能凑成另一个多数派。没有会话：重试在它上面执行两次，
      副本分歧。
      没有 term：快照之后第一条日志的一致性检查无法通过，复制停住；若因此跳过检查则不安全。
    en: |
      Without the configuration, a node that starts from the snapshot falls back to the initial members. It
      may then form a different majority. Without the sessions, that node executes a retried command again,
      and the replicas diverge.
      Without the term, the first entry after the snapshot never passes the consistency check, so replication
      stops. Skipping the check instead is unsafe.
  sources: ["paper 7", "thesis 5.1 and 6.3"]
system:
  use: raftkv
  nodes: 3
  spares: 2
  data: memory
  rules: { preset: paper, membership: single, learners: false, election_timer: manual, log_keep: "0", heartbeat_interval: 20ms }
procedures:
  # The cluster has grown from three members to five. n1 and n2 were among the first three.
  members:
    steps:
      - start: [n4, n5]
      - add-member: { at: n1, node: n4 }
      - add-member: { at: n1, node: n5 }
      - let: { last: last_index(n1) }
      - for-each: { N: nodes() }
        do:
          - wait: applied(N) = last
      - wait: applied(n4) = last and applied(n5) = last
      - snapshot: [n1, n2]
      - wait: snapshot(n1) = last and snapshot(n2) = last
      - partition: [[n1, n2], [n3, n4, n5]]
      - kill: [n1, n2]
      - start: [n1, n2]
      - campaign: n3
      - wait: role(n3) = leader@2
      - put: { at: n3, key: x, value: 2, expect: ok }
      - campaign: { node: n1, expect: any }
      - wait: voted_for(n1) = 2/n1
      - wait: role(n1) = leader@2
        within: 200ms
        then:
          - put: { at: n1, key: x, value: 3, expect: ok }
        else: []
      - heal: all
      - get: { at: n3, key: x, expect: ok }
  # The command was applied, but its reply was lost. n3 knows the command only from its snapshot.
  sessions:
    steps:
      # This makes sure that the entry is committed with n2, the next leader.
      - cut: n1 <-> n3
      - crash-at: { node: n1, point: after_apply_before_reply }
      - begin: { append: { at: n1, key: list, value: 2, retries: by-hand }, as: w }
      - wait: exited(n1) and unanswered(w)
      - heal: n1 <-> n3
      - campaign: n2
      - wait: role(n2) = leader@2
      - append: { at: n2, key: list, value: 3, expect: ok }
      - wait: applied(n3) = applied(n2)
      - snapshot: n3
      - wait: snapshot(n3) = applied(n3)
      - restart: n3
      - wait: applied(n3) = applied(n2)
      - campaign: n3
      - wait: role(n3) = leader@3
      - retry: { op: w, at: n3, expect: ok }
      - get: { at: n3, key: list, expect: ok }
  # n3 is needed for every write, and n2 is gone.
  term:
    steps:
      - snapshot: n3
      - wait: snapshot(n3) = applied(n3)
      - kill: n2
      - restart: n3
        label: back
      - begin: { put: { at: n1, key: x, value: 2, timeout: 500ms }, as: w }
      - wait: elapsed(back) >= 500ms
      - start: n2
        label: over
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 1, expect: ok }
  - append: { at: n1, key: list, value: 1, expect: ok }
  - wait: applied(n2) = applied(n1) and applied(n3) = applied(n1)
  - call: ${{ story }}
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: full-members
    rules: { snapshot_contents: full }
    values: { story: members }
    expect: safe
  - cell: no-config
    rules: { snapshot_contents: no_config }
    values: { story: members }
    expect: { violates: [lost-commits, linearizable, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety] }
  - cell: full-sessions
    rules: { snapshot_contents: full }
    values: { story: sessions }
    expect: safe
  - cell: no-sessions
    rules: { snapshot_contents: no_sessions }
    values: { story: sessions }
    expect: { violates: [linearizable] }
  - cell: full-term
    rules: { snapshot_contents: full }
    values: { story: term }
    expect: { live: { within: 450ms, after: back, until: over } }
  - cell: no-term
    rules: { snapshot_contents: no_term }
    values: { story: term }
    expect: { stalls: { for: 450ms, after: back, until: over } }
