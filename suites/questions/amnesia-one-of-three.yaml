# One of three nodes loses its disk and comes back under its old name. Its copy of an entry was needed for a majority.
# What must be seen: together with a lagging node, it elects a leader that lacks an acknowledged write. This does not happen if
# the node is refused or has no vote.
version: 1
name: amnesia-one-of-three
question:
  group: D
  asked: [S0-018, S0-106, S2-030]
  zh: "一个节点丢了全部数据，还能以原来的身份回来吗？"
  en: "May a node that lost all its data come back under its old name?"
  answer:
    zh: "让丢了数据的节点以原来的身份回到集群是不安全的。三个节点里一个失忆就够了：它和一个落后的节点组成多数派，选出没有已提交日志的 leader。要移除它，再以新身份（先做 learner）加入。空节点会不会被拦下取决于实现：只要有别的节点记得它，etcd 就拒绝启动；有的存储则让它直接加入。"
    en: "Letting a node that lost its data rejoin under its old name is unsafe, even if it is only one node of three. Together with a lagging node, it forms a majority and elects a leader that lacks a committed entry. Remove the node, and let it join under a new identity, first as a learner. Whether the empty node is stopped depends on the implementation. etcd refuses to start it if a peer remembers it, and other stores let it rejoin."
  why:
    zh: |
      已提交的日志只保证在一个多数派上，这个多数派里丢一份，就可
      能剩下一份，碰不到下一个多数派。
      它也忘了投过的票和见过的 term，所以还可能在一个 term 里投两次票。
      数据目录里放一个随机编号，其他节点记住它，就能认出“同名但不是同一个”的节点。
    en: |
      A committed entry is only guaranteed to be
      on one majority. If one of its two copies is lost, the other copy might not be in the next majority.
      The node has also forgotten its votes and terms, so it may vote twice in a term.
      Store a random number in the data directory, and let the other nodes remember it. They can then detect a
      different node that uses the same name.
  sources: ["thesis 3.8", "KIP-853"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: k, value: 0, expect: ok }
  - wait: log(n2) = [1] and log(n3) = [1]
  # x is on n1 and n2.
  - isolate: n3
  - put: { at: n1, key: x, value: 1, expect: ok }
  - wait: log(n2) = [1, 1]
  - kill: n2
  - wipe: n2
  - isolate: n1
  - heal: n2 <-> n3
  - start: { node: n2, expect: any }
  # n3 campaigns several times, because the first request may use a connection that ended with the old process.
  - repeat: 4
    do:
      - campaign: { node: n3, expect: any }
      - wait: event(n3, vote, to = n3)
      - wait: role(n3) = leader
        within: 150ms
        else: []
  - if: role(n3) = leader
    then:
      - put: { at: n3, key: y, value: 1, expect: ok }
      - get: { at: n3, key: x }
  - heal: all
    label: over
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: join-as-voter
    rules: { on_empty_dir: join_as_voter, node_identity: configured }
    expect: { violates: [lost-commits, linearizable, leader-completeness, state-machine-safety, vote-once, election-safety] }
  # n2 starts, but the others see that it is not the node that made the promises. They ignore it.
  - cell: join-as-voter-identified
    rules: { on_empty_dir: join_as_voter, node_identity: data_dir_uuid }
    expect: { behaviour: { never: elected, node: n3, until: over } }
  # n2 does not start until somebody removes it and adds a new node.
  - cell: refuse
    rules: { on_empty_dir: refuse }
    expect: { behaviour: { never: elected, node: n3, until: over } }
  # n2 receives the log and has no vote.
  - cell: rejoin-as-learner
    rules: { on_empty_dir: rejoin_as_learner, node_identity: configured }
    expect: { behaviour: { never: elected, node: n3, until: over } }
