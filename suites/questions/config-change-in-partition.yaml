# A leader in the minority adds a member and cannot commit the change. The majority elects another leader, and the entry is
# removed.
# What must be seen: if the old leader keeps its configuration, it counts votes of members that were never agreed on, and they
# elect it.
version: 1
name: config-change-in-partition
question:
  group: G
  asked: [S0-115]
  zh: "同步配置时出现网络分区怎么处理"
  en: "What if the network is partitioned while a configuration is being replicated?"
  answer:
    zh: "网络分区时，少数派一侧提交不了成员变更；恢复后这条未提交的配置被截断，节点退回前一个配置。不退回就会按错误的成员计数，不安全。"
    en: "During a partition, the minority cannot commit a membership change. After the partition heals, the uncommitted configuration is truncated, and the node goes back to the previous one. A node that does not go back counts the wrong members, which is unsafe."
  why:
    zh: |
      配置写进日志就生效，所以截断日志也必须截断配置：节点要能从日志或快照找到截断点之前最新的配置。
      多数派一侧可以照常选举，并进行另一次变更。
    en: |
      A configuration takes effect as soon as it is in the log. So truncating the log also removes the
      configuration. The node must then find the latest configuration before that point, in its log or in its
      snapshot.
      The majority elects a leader as usual and may make another change.
  sources: ["paper 6", "thesis 4.1"]
system:
  use: raftkv
  nodes: 4
  spares: 1
  data: memory
  rules: { preset: paper, learners: false, election_timer: manual, noop_on_election: true, heartbeat_interval: 20ms }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 0, expect: ok }
  - wait: commit(n2) = 2 and commit(n3) = 2 and commit(n4) = 2
  - start: n5
  - partition: [[n1, n5], [n2, n3, n4]]
  - parallel:
      - - add-member: { at: n1, node: n5, expect: any }
      - - wait: config(n1) = {n1, n2, n3, n4, n5} and last_index(n5) >= 3
        - campaign: n2
        - wait: role(n2) = leader@2 and commit(n2) = 3
        # n1 comes back and removes its entry.
        - partition: [[n1, n2, n3, n4], [n5]]
        - wait: role(n1) = follower@2 and last_log(n1) = 3/2 and commit(n4) = 3
  - partition: [[n1, n4, n5], [n2, n3]]
  # The majority changes the members as well, and acknowledges a write.
  - remove-member: { at: n2, node: n4 }
  - put: { at: n2, key: x, value: 1, expect: ok }
  - campaign: n1
  - wait: role(n1) = leader@3
    within: 200ms
    then:
      - put: { at: n1, key: y, value: 2, expect: ok }
      - heal: all
      - wait: role(n2) = follower
      - get: { at: n1, key: x, expect: ok }
    else:
      - heal: all
finish: as-is
checks: [linearizable, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
# Joint changes are left out. Without n4 and n1, no majority of the old members can commit the removal of n4, so that scenario
# ends there.
matrix:
  - cell: single
    rules: { membership: single, config_rollback: true }
    expect: safe
  - cell: no-rollback
    rules: { membership: single, config_rollback: false }
    expect: { violates: [linearizable, log-matching, leader-completeness, state-machine-safety] }
