# Two of three nodes lose their disks and come back under their old names. Can the survivor become leader, and does it?
# What must be seen: it can, and then all data is restored. But the other two are a majority without it. If they elect a leader,
# data is lost.
version: 1
name: amnesia-majority
question:
  group: D
  asked: [S2-031, S0-106]
  zh: "半数节点以上复位且数据丢失，剩余的Leader或者节点是否能成功升主？"
  en: "More than half of the nodes were reset and lost their data: can the remaining one win an election?"
  answer:
    zh: "多数节点丢了数据之后，集群是不安全的。还有数据的节点可能赢得选举，但这没有保证：失忆的节点自己就是多数派，也能选出一个空的 leader，于是丢失所有已确认的写。"
    en: "A cluster is unsafe once a majority of its nodes has lost its data. The node that still has the data can win an election, but nothing guarantees that. The others are a majority by themselves and can elect an empty leader. Every acknowledged write is then lost."
  why:
    zh: |
      幸存者先参选，空日志的节点会投给它，一切都恢复。幸存者被隔离或慢一步，两个空节点就选出自己的
      leader，接受新的写。
      之后比的是最后一条日志的 term（不是 currentTerm），大的赢：幸存者赢则新写丢失，空的一方赢则旧写丢失。
      正确的做法是不让失忆的节点投票，由人工用幸存者的数据重建集群。
    en: |
      If the survivor campaigns first, the empty nodes vote for it and all data is restored. If it is cut off
      or late, the empty nodes elect one of themselves and accept new writes.
      Later, the log whose last entry has the larger term wins, regardless of currentTerm. If the survivor's
      log wins, the new writes are lost. If the other log wins, the old writes are lost.
      Nodes that lost their data must not vote. An operator should rebuild the cluster from the survivor's
      data.
  sources: ["thesis 3.8"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules:
    preset: paper
    election_timer: manual
    noop_on_election: false
    on_empty_dir: join_as_voter
    node_identity: configured
procedures:
  wiped:
    steps:
      - kill: [n2, n3]
      - wipe: [n2, n3]
  # The term and the vote survive, but the log does not.
  log-lost:
    steps:
      - kill: [n2, n3]
  # The survivor campaigns first.
  survivor-first:
    steps:
      - start: [n2, n3]
      - restart: n1
      - elect: n1
      - put: { at: n1, key: k, value: 1, expect: ok }
      - get: { at: n1, key: x }
      - wait: log(n2) = log(n1) and log(n3) = log(n1)
  # n2 campaigns first, while the survivor is cut off.
  forgetful-first:
    steps:
      - isolate: n1
      - start: [n2, n3]
      - campaign: n2
      - wait: role(n2) = leader
      - put: { at: n2, key: y, value: 2, expect: ok }
      - get: { at: n2, key: x, expect: ok }
      # Now the larger term wins.
      - heal: all
      - wait: log(n1) = log(n2) and term(n1) = term(n2)
        within: 300ms
        else: []
steps:
  # Terms 1 and 2 pass without a leader, so that a node that forgets them can lead in them. n1 leads term 3.
  - isolate: n1
  - campaign: n1
  - campaign: n1
  - wait: term(n1) = 2
  - heal: all
  - elect: n1
  - put: { at: n1, key: x, value: 1, expect: ok }
  - wait: commit(n2) = 1 and commit(n3) = 1
  - call: ${{ loss }}
  - call: ${{ next }}
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: survivor-first
    values: { loss: wiped, next: survivor-first }
    expect: safe
  # n2 wins in a lower term than the survivor's. Its write is acknowledged, and then the survivor removes it.
  - cell: forgetful-first
    values: { loss: wiped, next: forgetful-first }
    expect: { violates: [lost-commits, linearizable, state-machine-safety, leader-completeness, log-matching, vote-once, election-safety] }
  # n2 keeps its term, so it wins in a larger one. The survivor's write is removed.
  - cell: forgetful-first-with-terms
    rules: { persist_log: false }
    values: { loss: log-lost, next: forgetful-first }
    expect: { violates: [lost-commits, linearizable, state-machine-safety, leader-completeness, log-matching, vote-once, election-safety] }
