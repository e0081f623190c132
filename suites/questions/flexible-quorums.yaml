# Four nodes are split into two pairs that cannot reach each other. The quorums have other sizes than a majority.
# What must be seen: if two election quorums might not overlap (2E <= N), a term has two leaders. Otherwise the pairs wait, and
# only a pair that already has the leader may continue.
version: 1
name: flexible-quorums
question:
  group: A
  asked: [S0-028, S0-212, S0-078]
  zh: "Quorum 不等于 majority，可以修改协议，实现偶数节点也能正常应对网络分区吗？"
  en: "A quorum need not be a majority: can a changed protocol let an even cluster survive a 2-2 split?"
  answer:
    zh: "改用灵活的 quorum 后，偶数集群在 2-2 分区时可以继续写，但前提是 leader 还在。选举要 E、复制要 R 个节点时，E+R>N 且 2E>N 就安全；这样有 leader 的那一半可以继续写，但没有哪一半能选出新 leader。"
    en: "With flexible quorums, an even cluster can keep writing during a 2-2 split, but only while it keeps its leader. Suppose that an election needs E nodes and replication needs R. This is safe if E+R>N and 2E>N. The half that has the leader can then keep writing, but neither half can elect a new leader."
  why:
    zh: |
      Flexible Paxos 只要求 E+R>N。Raft 还要求 2E>N，因为一个 term 里 leader 的唯一性来自两个选举多数
      派相交；Paxos 靠每个 proposer 自带的唯一编号。
      4 个节点取 (E,R)=(3,2)：2-2 分区时，leader 所在的一半能提交；leader 一旦失效，要连上至少 3 个节
      点才能再选。取 (2,2) 或 (2,3) 会出现两个 leader，丢失已提交的写。
      没有一种取法能让两半都既可用又安全。确认 leader 身份（ReadIndex、CheckQuorum）要数到 N−E+1 个节
      点。
    en: |
      Flexible Paxos requires only E+R>N. Raft also needs 2E>N, because two election quorums of a term must
      overlap to make its leader unique. In Paxos, each proposer has its own unique ballots instead.
      With 4 nodes and (E,R) = (3,2), the half with the leader commits during a 2-2 split. Once the leader is
      lost, at least 3 nodes must be connected to elect another one. The choices (2,2) and (2,3) give two
      leaders and lose committed writes.
      No choice makes both halves live and safe. Confirming a leader (ReadIndex, CheckQuorum) takes N-E+1
      nodes.
  sources: ["Howard, Malkhi, Spiegelman 2016", "Vanlightly 2022-06-09"]
system:
  use: raftkv
  nodes: 4
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false, read_confirm_quorum: auto }
procedures:
  # There is no leader yet when the pairs are separated.
  split-first:
    steps:
      - partition: [[n1, n2], [n3, n4]]
      - campaign: n1
      - campaign: n3
      - wait: voted_for(n2) = 1/n1 and voted_for(n4) = 1/n3
      - wait: role(n1) = leader@1 and role(n3) = leader@1
        within: 500ms
        else:
          - assert: role(n1) = candidate@1 and role(n3) = candidate@1
      # A node that is not the leader refuses these writes.
      - begin: { put: { at: n1, key: k, value: 1 }, as: a }
      - begin: { put: { at: n3, key: m, value: 3 }, as: b }
      - if: role(n1) = leader@1 and role(n3) = leader@1
        then:
          - wait: log(n2) = [1] and log(n4) = [1]
      - heal: all
        label: healed
      # Both leaders count every node that has an entry at this index.
      - wait: not pending(a) and not pending(b)
  # n1 leads all four nodes before the split.
  leader-first:
    steps:
      - campaign: n1
      - wait: role(n1) = leader@1
      - put: { at: n1, key: base, value: 1, expect: ok }
      - wait: log(n2) = [1] and log(n3) = [1] and log(n4) = [1]
      - partition: [[n1, n2], [n3, n4]]
        label: split
      - begin: { put: { at: n1, key: k, value: 1, timeout: 800ms }, as: a }
      - wait: log(n2) = [1, 1]
      - campaign: n3
      - wait: term(n4) = 2
      - wait: role(n3) = leader@2
        within: 100ms
        then:
          - put: { at: n3, key: m, value: 3, timeout: 300ms }
        else:
          - assert: role(n3) = candidate@2 and role(n1) = leader@1
      - wait: not pending(a)
      # The leader is lost. A node that lacks its entry must not become the next leader.
      - kill: n1
        label: lost
      # Do not heal the dead node's links. Data that its kernel has not sent yet would still arrive.
      - heal: n2 <-> n3, n4
      - if: role(n3) = candidate@2
        then:
          # Requests are lost if they are sent while a connection is being reopened.
          - repeat: 10
            until: term(n2) >= 3
            do:
              - campaign: { node: n3, expect: any }
              - wait: term(n2) >= 3
                within: 200ms
                else: []
          - wait: role(n3) = leader
            within: 100ms
            else: []
      - if: role(n3) = candidate
        then:
          - repeat: 8
            do:
              - if: role(n2) != leader
                then:
                  - campaign: { node: n2, expect: any }
                  - wait: event(n2, vote, to = n2)
                  - wait: role(n2) = leader
                    within: 100ms
                    else: []
          - if: role(n2) = leader
            then:
              - put: { at: n2, key: j, value: 2, expect: ok }
              - get: { at: n2, key: k }
      - heal: all
        label: over
steps:
  - call: ${{ story }}
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: split-first-3-3
    rules: { quorum: "election=3,replication=3" }
    values: { story: split-first }
    expect: { behaviour: { never: elected, until: healed } }
  - cell: split-first-3-2
    rules: { quorum: "election=3,replication=2" }
    values: { story: split-first }
    expect: { behaviour: { never: elected, until: healed } }
  - cell: split-first-4-1
    rules: { quorum: "election=4,replication=1" }
    values: { story: split-first }
    expect: { behaviour: { never: elected, until: healed } }
  - cell: split-first-2-2
    rules: { quorum: "election=2,replication=2" }
    values: { story: split-first }
    expect: { violates: [lost-commits, linearizable, election-safety, state-machine-safety, log-matching, leader-completeness] }
  # E + R > N holds, which is enough for Paxos. 2E > N does not hold, and Raft assumes that a term has one leader.
  - cell: split-first-2-3
    rules: { quorum: "election=2,replication=3" }
    values: { story: split-first }
    expect: { violates: [lost-commits, linearizable, election-safety, state-machine-safety, log-matching, leader-completeness] }
  # The pair with the leader waits as well.
  - cell: leader-first-3-3
    rules: { quorum: "election=3,replication=3" }
    values: { story: leader-first }
    expect: { stalls: { for: 600ms, after: split, until: lost } }
  # The pair with the leader continues. Afterwards only n2 can be elected, because it has the leader's entry.
  - cell: leader-first-3-2
    rules: { quorum: "election=3,replication=2" }
    values: { story: leader-first }
    expect:
      live: { within: 500ms, after: split, until: lost }
      behaviour:
        - { never: elected, node: n3 }
        - { occurs: elected, node: n2, after: lost, until: over }
  # The leader continues alone. No other node can be elected while it is down.
  - cell: leader-first-4-1
    rules: { quorum: "election=4,replication=1" }
    values: { story: leader-first }
    expect:
      live: { within: 500ms, after: split, until: lost }
      behaviour: { never: elected, after: lost, until: over }
  - cell: leader-first-2-2
    rules: { quorum: "election=2,replication=2" }
    values: { story: leader-first }
    expect: { violates: [lost-commits, linearizable, state-machine-safety, leader-completeness, election-safety, log-matching] }
