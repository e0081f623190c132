# n3 is lost, and a node of another cluster gets its name and address. That node has a new directory and its own history.
# What must be seen: if nodes are identified by address alone, it pulls the others into its history. If they are identified by
# their directory, it is ignored.
version: 1
name: ip-reuse
question:
  group: P
  asked: []
  zh: "被移除节点的地址分给了另一个集群的新节点，会怎样？"
  en: "The address of a removed node is given to a node of another cluster: what happens?"
  answer:
    zh: "若只凭地址认节点，把已移除节点的地址分给另一个集群的节点是不安全的：新节点会接受旧集群的消息，两段历史混合。节点应按自己的唯一编号和集群标识来认，而不是地址。"
    en: "Reusing the address of a removed node in another cluster is unsafe if nodes are identified by address alone. The new node then accepts messages from the old cluster, and the histories mix. Identify nodes by their own unique id and the cluster id, not by address."
  why:
    zh: |
      容器和云环境里地址会很快被重用，这种情况并不少见。
      从成员表里移除节点之后，其他节点也要停止向那个地址发送。
    en: |
      In containers and clouds, addresses are reused quickly, so this case is not rare.
      After you remove a node, the other nodes must also stop sending to its address.
  sources: ["derived", "KIP-853"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false, on_empty_dir: join_as_voter, heartbeat_interval: 20ms }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 1, expect: ok }
  - wait: converged()
  - kill: n3
  - wipe: n3
  - isolate: n3
  # This is the other cluster. A quorum of one stands for a member list with only this node. It has had some elections.
  - start: { node: n3, rules: { quorum: "election=1,replication=1" } }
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
      # n1 sends its clients there.
      - get: { at: n3, key: x, mode: log, expect: ok }
    else:
      - put: { at: n1, key: x, value: 4, expect: ok }
      - get: { at: n1, key: x, expect: ok, sees: 4 }
  - get: { at: n3, key: y, mode: log, expect: ok, sees: 2 }
# The nodes never agree, whatever the outcome is.
finish: as-is
# This run has two clusters. The checks of votes, leaders and entries assume one cluster, so they do not apply.
checks: [linearizable]
matrix:
  - cell: known-by-address
    rules: { node_identity: configured }
    expect: { violates: [linearizable] }
  - cell: known-by-directory
    rules: { node_identity: data_dir_uuid }
    expect: { behaviour: { never: follows, node: n1, after: met } }
