# In one case, two servers are added while n3 is down. n3 then gets a snapshot instead of the configuration entries. In the
# other case, a leader takes a snapshot while its own membership change is not committed.
# What must be seen: a node that uses an outdated configuration elects a second leader. A snapshot that contains uncommitted
# entries cannot be rolled back.
version: 1
name: snapshot-during-config-change
question:
  group: P
  asked: []
  zh: "成员变更进行中安装快照或压缩日志，安全吗？"
  en: "Is it safe to install a snapshot, or to compact, in the middle of a membership change?"
  answer:
    zh: "在成员变更期间安装快照或压缩日志，满足两个条件才安全：快照带有它那个位置的配置，并且不压缩掉未提交的配置条目。否则装了快照的节点会按错误的成员计数。"
    en: "Installing a snapshot or compacting the log during a membership change is safe on two conditions. The snapshot must carry the configuration at its own index, and an uncommitted configuration entry must never be compacted. Otherwise the node that installs the snapshot counts majorities with the wrong members."
  why:
    zh: |
      快照里应当是“已应用位置”的配置，而不是日志里最新的：最新的可能还会被截断。
      装快照后，若保留了之后的日志，其中的配置条目要继续生效。
    en: |
      The snapshot holds the configuration at the applied index. It does not hold the newest one in the log,
      because that entry may still be truncated.
      If the node keeps entries after the snapshot, a configuration among them stays in effect.
  sources: ["thesis 5.1", "openraft issue 1808"]
system:
  use: raftkv
  nodes: 3
  spares: 2
  data: memory
  rules: { preset: paper, membership: single, learners: false, election_timer: manual, log_keep: "0", heartbeat_interval: 20ms }
procedures:
  installed:
    steps:
      - kill: n3
      - add-member: { at: n1, node: n4 }
      - add-member: { at: n1, node: n5 }
      - put: { at: n1, key: x, value: 2, expect: ok }
      - wait: applied(n2) = applied(n1)
      - snapshot: [n1, n2]
      - wait: snapshot(n1) = last_index(n1) and snapshot(n2) = last_index(n2)
      # n2 becomes leader. It never sent n3 anything and no longer has the entries. n1's pending messages do not arrive.
      - cut: n1 <-> n3
      - campaign: n2
      - wait: role(n2) = leader@2 and commit(n4) = last_index(n2)
      - start: n3
      - wait: snapshot(n3) = snapshot(n2) and applied(n3) = applied(n2)
      - partition: [[n1, n4, n5], [n2, n3]]
      # A vote request is lost while the connection is still being set up, so n4 campaigns until it wins.
      - elect: n4
      - let: { t: term(n4) }
      - put: { at: n4, key: x, value: 3, expect: ok }
      # n2 votes for any candidate that has all entries.
      - repeat: 20
        until: role(n3) = leader or term(n3) >= t and term(n2) = term(n3)
        do:
          - campaign: { node: n3, expect: any }
          - wait: role(n3) = leader
            within: 200ms
            else: []
      - if: role(n3) = leader
        then:
          - put: { at: n3, key: x, value: 4, expect: ok }
        else:
          - assert: term(n2) = term(n3) and config(n3) = {n1, n2, n3, n4, n5}
      - heal: all
      - get: { at: n4, key: x, expect: ok }
  # n1 adds n4 on its side of the partition and takes a snapshot. Then it rejoins a cluster that never heard of the change.
  uncommitted:
    steps:
      - partition: [[n1, n4], [n2, n3]]
      - let: { base: last_index(n1) }
      - parallel:
          - - add-member: { at: n1, node: n4, expect: any }
          - - wait: config(n1) = {n1, n2, n3, n4} and last_index(n4) = base + 1 and durable(n1) = base + 1
            - begin: { put: { at: n1, key: z, value: 9 } }
            - wait: durable(n1) = base + 2
            - assert: commit(n1) = base
            - snapshot: { node: n1, expect: any }
            - wait: snapshot(n1) >= base
            - campaign: n2
            - wait: role(n2) = leader@2
            - put: { at: n2, key: y, value: 2, expect: ok }
            - heal: all
            - wait: role(n1) = follower@2
      - campaign: n3
      - wait: role(n3) = leader@3
      - put: { at: n3, key: x, value: 3, expect: ok }
      - wait: config(n1) = {n1, n2, n3} and applied(n1) = applied(n3)
        within: 300ms
        else: []
      # n1 loads its snapshot. The write of z was never committed, so no client may see it.
      - isolate: n1
      - restart: n1
      - get: { at: n1, key: z, mode: local, expect: ok }
      - get: { at: n3, key: z, expect: ok }
      - heal: all
      - wait: config(n1) = {n1, n2, n3} and applied(n1) = applied(n3)
        within: 300ms
        else: []
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 1, expect: ok }
  - wait: converged()
  - start: [n4, n5]
  - call: ${{ story }}
finish: as-is
checks: [linearizable, vote-once, election-safety, commit-monotonic, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: installed-with-members
    rules: { snapshot_contents: full }
    values: { story: installed }
    expect: { behaviour: { occurs: installs-snapshot, node: n3 } }
  - cell: installed-without-members
    rules: { snapshot_contents: no_config }
    values: { story: installed }
    expect: { violates: [linearizable, election-safety, log-matching, leader-completeness, state-machine-safety] }
  - cell: taken-of-what-is-applied
    rules: { snapshot_at: applied }
    values: { story: uncommitted }
    expect: { behaviour: { occurs: takes-snapshot, node: n1 } }
  - cell: taken-of-the-whole-log
    rules: { snapshot_at: last_log }
    values: { story: uncommitted }
    expect: { violates: [linearizable, commit-monotonic, log-matching, leader-completeness, state-machine-safety] }
