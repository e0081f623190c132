# A second cluster is started. Because of a mistake in its address list, one of its nodes has the name and address of n3.
# What must be seen: without a check of the cluster id, that node pulls n1 and n2 into its own history. With the check, they
# ignore it.
version: 1
name: two-clusters-one-id
question:
  group: P
  asked: []
  zh: "两个集群配置写错，一个节点连到了另一个集群，会怎样？"
  en: "Because of a wrong address, a node of one cluster talks to another cluster. What happens?"
  answer:
    zh: "不检查集群标识时，节点误连到另一个集群是不安全的：两段历史的 index 和 term 可能相同而内容不同，日志会混在一起。消息里带集群标识并拒绝不同的。"
    en: "A node that talks to another cluster by mistake is unsafe without a check of the cluster id. The two histories have different contents at the same indices and terms, and the logs get mixed. Put a cluster id in the messages, and refuse messages with a different id."
  why:
    zh: |
      Raft 只比较 (index, term)，它假设所有节点属于同一段历史。
      更大的 term 还会让另一个集群的 leader 下台。
    en: |
      Raft compares only index and term. It assumes that all nodes share one history.
      A higher term also makes the other cluster's leader step down.
  sources: ["derived from paper 5.3"]
system:
  use: raftkv
  nodes: 3
  data: memory
  # Nodes are identified only by name. Another suite tests whether a different data directory is detected.
  rules: { preset: paper, election_timer: manual, noop_on_election: false, node_identity: configured, heartbeat_interval: 20ms }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 1, expect: ok }
  - wait: converged()
  - kill: n3
  - wipe: n3
  - isolate: n3
  # This is the other cluster. A quorum of one stands in for its other nodes. It has already had some elections.
  - start: { node: n3, cluster: other, bootstrap: announced, rules: { quorum: "election=1,replication=1" } }
  - kill: n3
  - edit-hard-state: { node: n3, term: 4, voted-for: none }
  - start: n3
  - campaign: n3
  - wait: role(n3) = leader@5
  - put: { at: n3, key: y, value: 2, expect: ok }
  - assert: last_log(n3) = 1/5 and last_log(n1) = 1/1 and last_log(n2) = 1/1
  # The two clusters meet.
  - heal: all
    label: met
  - put: { at: n3, key: z, value: 3, expect: ok }
  - wait: role(n1) = follower@5 and last_log(n1) = last_log(n3)
    within: 500ms
    then:
      # n1 redirects its clients to n3.
      - get: { at: n3, key: x, mode: log, expect: ok }
    else:
      - put: { at: n1, key: x, value: 4, expect: ok }
      - get: { at: n1, key: x, expect: ok, sees: 4 }
  - get: { at: n3, key: y, mode: log, expect: ok, sees: 2 }
# The nodes never converge, whatever the outcome.
finish: as-is
# This run mixes the votes, leaders and entries of two clusters. The checks that assume one cluster cannot judge them.
checks: [linearizable]
matrix:
  - cell: not-checked
    rules: { cluster_id_check: false }
    expect: { violates: [linearizable] }
  - cell: checked
    rules: { cluster_id_check: true }
    expect: { behaviour: { never: follows, node: n1, after: met } }
