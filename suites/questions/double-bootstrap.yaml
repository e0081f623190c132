# Two nodes each start as a separate cluster and acknowledge writes. Then they are told about each other. In another cell they
# start as one cluster.
# What must be seen: both histories have an entry with index 1 and term 1, but the contents differ. If they are joined, the
# acknowledged writes of one node are lost.
version: 1
name: double-bootstrap
question:
  group: P
  asked: []
  zh: "两个节点各自初始化成新集群，再互相指向，会怎样？"
  en: "Two nodes are each initialised as a new cluster and then pointed at each other: what happens?"
  answer:
    zh: "两个节点各自初始化成新集群后，得到的是两段不同的历史，不能合并；集群标识不同就应拒绝。不检查则日志混合，已确认的写会丢。"
    en: "Two nodes that were each initialised as a new cluster have two separate histories, which cannot be joined. If their cluster ids differ, they refuse each other. Without this check, the logs mix and acknowledged writes are lost."
  why:
    zh: |
      两边的第一条日志都是 index 1、term 1，内容却不同，而 Raft 认为相同。
      所以初始化要是一次明确的动作，只在一个节点上或以同样的成员表进行。
      raftkv 的集群标识由集群名和最初的成员表组成，记在数据目录里，所以换一张成员表启动会被拒绝。
    en: |
      Both first entries have index 1 and term 1. Their contents differ, but Raft treats them as equal.
      So a bootstrap should be an explicit action. Do it once, with one list of members.
      raftkv builds its cluster id from the cluster's name and its first list of members. It keeps the id in
      the data directory, so it refuses to start with another list.
  sources: ["derived from paper 5.3"]
system:
  use: raftkv
  nodes: 2
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false, heartbeat_interval: 20ms }
procedures:
  # Each node is told that it is the only member.
  each-for-itself:
    steps:
      - kill: [n1, n2]
      - wipe: [n1, n2]
      - start: { node: n1, members: [n1], bootstrap: announced }
      - start: { node: n2, members: [n2], bootstrap: announced }
      - campaign: n1
      - wait: role(n1) = leader@1
      - put: { at: n1, key: x, value: 1, expect: ok }
      - campaign: n2
      - wait: role(n2) = leader@1
      - put: { at: n2, key: y, value: 2, expect: ok }
      - assert: last_log(n1) = 1/1 and last_log(n2) = 1/1
      - kill: [n1, n2]
  and-told-of-the-other:
    steps:
      - call: each-for-itself
      - start: { node: n1, members: [n1, n2] }
      - start: { node: n2, members: [n1, n2] }
      - call: goes-on
  # A directory belongs to the cluster that it was created for.
  and-refused:
    steps:
      - call: each-for-itself
      - start: { node: n1, members: [n1, n2], expect: refused }
      - start: { node: n2, members: [n1, n2], expect: refused }
      # Each node continues as its own cluster.
      - start: { node: n1, members: [n1] }
      - start: { node: n2, members: [n2] }
      - campaign: n1
      - wait: role(n1) = leader@2
      - put: { at: n1, key: v, value: 4, expect: ok }
      - get: { at: n1, key: x, expect: ok, sees: 1 }
      - campaign: n2
      - wait: role(n2) = leader@2
      - put: { at: n2, key: w, value: 5, expect: ok }
      - get: { at: n2, key: y, expect: ok, sees: 2 }
  # Both use one list of members. Neither node alone is a majority of it.
  one-list:
    steps:
      - isolate: n1
      - campaign: n1
      - wait: role(n1) = candidate@1
      - put: { at: n1, key: x, value: 1, timeout: 200ms, expect: failed }
      - put: { at: n2, key: y, value: 2, timeout: 200ms, expect: failed }
      - assert: last_index(n1) = 0 and last_index(n2) = 0
      - heal: all
      - call: goes-on
  goes-on:
    steps:
      - elect: n1
      - put: { at: n1, key: z, value: 3, expect: ok }
      - get: { at: n1, key: y, expect: ok }
      - wait: last_log(n2) = last_log(n1)
steps:
  - call: ${{ begun }}
finish: as-is
checks: [linearizable, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: joined-without-a-check
    rules: { cluster_id_check: false, node_identity: configured }
    values: { begun: and-told-of-the-other }
    checks: [linearizable, election-safety, log-matching, leader-completeness, state-machine-safety]
    expect: { violates: [linearizable, election-safety, log-matching, leader-completeness, state-machine-safety] }
  # This run has two clusters. The checks of votes, leaders and entries assume one cluster, so they do not apply.
  - cell: refused
    rules: { cluster_id_check: true }
    values: { begun: and-refused }
    checks: [linearizable]
    expect: safe
  - cell: one-list
    values: { begun: one-list }
    expect: safe
