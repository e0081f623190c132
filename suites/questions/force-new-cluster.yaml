# n3, n4 and n5 are lost permanently, and the two remaining nodes are told to continue alone. They first use quorums of one
# member, and then become the only members.
# What must be seen: data that only the lost nodes had is gone. A lost node that comes back brings a second history.
version: 1
name: force-new-cluster
question:
  group: P
  asked: []
  zh: "多数节点永久丢失，强制用幸存者建立新集群，安全吗？"
  en: "A majority is lost for good and the survivor is forced into a new cluster: is that safe?"
  answer:
    zh: "强制让幸存节点组成新集群，只有接受两点才安全：只在丢失的节点上的已确认写可能没了；旧节点也绝不能再回来。旧节点回来就有两段历史，必须用新的集群标识把它挡住。"
    en: "Forcing a survivor into a new cluster is safe only if you accept two things. First, writes that only the lost nodes acknowledged may be gone. Second, no old node may ever come back. A node that does come back brings a second history, so you need a new cluster id to refuse it."
  why:
    zh: |
      幸存者不知道自己是否有所有已提交的日志；几个幸存者中应选日志最新的那个。
      这是绕过多数派的人工决定，事后应核对丢了什么。
      这里用只要一票的法定人数来强制，再移除丢失的成员，然后恢复多数；移除写在日志里，旧节点却没有看到。
    en: |
      A survivor does not know whether it has all committed entries. If there are several survivors, choose
      the one with the newest log.
      This is a manual decision that bypasses the majority. Check afterwards which data was lost.
      This test forces the new cluster with a quorum of one. It then removes the lost members and goes back to
      majority quorums. The removal is in the log, but the old nodes have not seen it.
  sources: ["etcd, disaster recovery", "thesis 3.8"]
system:
  use: raftkv
  nodes: 5
  data: memory
  rules: { preset: paper, membership: single, election_timer: manual, heartbeat_interval: 20ms }
procedures:
  # n1 and n2 have all acknowledged writes.
  everything:
    steps:
      - put: { at: n3, key: x, value: 2, expect: ok }
      - wait: last_index(n1) = last_index(n3) and last_index(n2) = last_index(n3)
  # A majority without n1 and n2 has acknowledged the write.
  all-but-the-tail:
    steps:
      - partition: [[n1, n2], [n3, n4, n5]]
      - put: { at: n3, key: x, value: 2, expect: ok }
  nobody-returns:
    steps:
      - wait: running(n1)
  # The three nodes that were thought lost come back, but can no longer reach the others.
  the-lost-return:
    steps:
      - partition: [[n1, n2], [n3, n4, n5]]
      - start: [n3, n4, n5]
      - campaign: n3
      - wait: role(n3) = leader
      - put: { at: n3, key: x, value: 9, expect: ok }
      - get: { at: n1, key: x, expect: ok }
      - get: { at: n3, key: x, expect: ok }
      - put: { at: n1, key: x, value: 4, expect: ok }
      - get: { at: n3, key: x, expect: ok }
steps:
  - campaign: n3
  - wait: role(n3) = leader@1
  - put: { at: n3, key: x, value: 1, expect: ok }
  - wait: converged()
  - call: ${{ has }}
  - kill: [n3, n4, n5]
  - heal: n1 <-> n2
  # No majority of the five nodes is available.
  - put: { at: n1, key: x, value: 7, timeout: 200ms, expect: failed }
  # The operator acts. A quorum of one elects and commits, and the lost nodes are removed.
  - restart: { node: n1, rules: { quorum: "election=1,replication=1" } }
  - campaign: n1
  - wait: role(n1) = leader
  - for-each: { N: "{n3, n4, n5}" }
    do:
      - remove-member: { at: n1, node: N }
  - wait: config(n2) = {n1, n2} and last_log(n2) = last_log(n1)
  # From here on, a majority is needed again. It is a majority of the two remaining nodes.
  - restart: { node: n1, rules: { quorum: majority } }
  - elect: n1
  - assert: config(n1) = {n1, n2}
  - get: { at: n1, key: x, expect: ok }
  - put: { at: n1, key: x, value: 3, expect: ok }
  - call: ${{ then }}
finish: as-is
checks: [linearizable, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: survivors-have-everything
    values: { has: everything, then: nobody-returns }
    expect: safe
  - cell: survivors-lack-the-tail
    values: { has: all-but-the-tail, then: nobody-returns }
    expect: { violates: [linearizable, leader-completeness, log-matching, state-machine-safety] }
  - cell: the-lost-return
    values: { has: everything, then: the-lost-return }
    expect: { violates: [linearizable, election-safety, leader-completeness, log-matching, state-machine-safety] }
