# n4 and n5 were removed while they were down. They restart with their old data and their old member list.
# What must be seen: alone, they can decide nothing. With one member whose data is as old as theirs, they form a majority of
# the old configuration.
version: 1
name: zombie-member-rejoins
question:
  group: P
  asked: []
  zh: "已被移除的节点带着旧数据重新启动会怎样？"
  en: "A removed node restarts with its old data and its old list of members: what happens?"
  answer:
    zh: "已被移除的节点带着旧数据重启后，会以为自己还是成员，会参选干扰集群，PreVote 或 stickiness 能挡住。若一个现任成员的数据也回到从前，几个旧成员就能凑成从前的多数，这不安全。"
    en: "A removed node that restarts with its old data believes that it is still a member, and campaigns. PreVote or stickiness stops that. If a current member also goes back to old data, the old members form a majority of the old configuration. That is unsafe."
  why:
    zh: |
      只要还有一个看到了移除的成员挡着，旧成员就到不了多数：它的日志更新，不会把票投给它们。真正危险的是
      成员记录被旧数据恢复，例如恢复旧磁盘，或升级时从另一处读到了过时的成员表。
      移除一个节点之后应清空它的数据，再次加入要用新的编号。
    en: |
      A member that has seen the removal has a newer log and does not vote for the removed nodes. So they do
      not reach a majority. The danger is a member list that comes back from old data. That can happen with an
      old disk, or when an upgrade reads the list from another place.
      Wipe a node after you remove it. If it returns, give it a new id.
  sources: ["etcd on zombie members, 3.5 to 3.6", "thesis 4.2.3"]
system:
  use: raftkv
  nodes: 5
  data: memory
  rules: { preset: paper, membership: single, election_timer: manual, heartbeat_interval: 20ms }
procedures:
  # The members are up and reachable.
  beside-the-members:
    steps:
      - start: [n4, n5]
        label: back
      # The members may already know the first term in which n4 campaigns.
      - repeat: 3
        until: term(n4) > 2 or role(n4) = pre_candidate
        do:
          - campaign: n4
          - wait: term(n4) > 2 or role(n4) = pre_candidate
            within: 100ms
            else: []
      # n2 has received n4's vote request, or its pre-vote request, which no node grants.
      - wait: term(n2) > 2
        within: 200ms
        else: []
      - assert: not role(n4) = leader
        label: over
      - elect: n2
      - put: { at: n2, key: x, value: 3, expect: ok }
  # n4 and n5 reach only n3, which has the new member list.
  with-a-member:
    steps:
      - partition: [[n1, n2], [n3, n4, n5]]
      - start: [n4, n5]
      - repeat: 3
        until: term(n3) > 2
        do:
          - campaign: n4
          - wait: term(n3) > 2
            within: 200ms
            else: []
      - wait: role(n4) = leader
        within: 200ms
        else: []
      - assert: not role(n4) = leader
      - put: { at: n2, key: x, value: 3, expect: ok }
      - heal: all
  # n3 has lost its disk and was restored from yesterday's copy.
  with-a-member-of-yesterday:
    steps:
      - kill: n3
      - restore-data: { node: n3, from: yesterday }
      - partition: [[n1, n2], [n3, n4, n5]]
      - start: [n3, n4, n5]
      # A vote request is lost while the connection is still being set up.
      - elect: n4
      - put: { at: n4, key: x, value: 4, expect: ok }
      - get: { at: n2, key: x, expect: ok }
      - put: { at: n2, key: x, value: 3, expect: ok }
      - get: { at: n4, key: x, expect: ok }
  # n4 and n5 were wiped, as recommended, and their start is not announced as a first start.
  wiped:
    steps:
      - wipe: [n4, n5]
      - start: { node: n4, expect: refused }
      - start: { node: n5, expect: refused }
      - put: { at: n2, key: x, value: 3, expect: ok }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 1, expect: ok }
  - wait: converged()
  # n4 and n5 miss everything from here on.
  - kill: [n3, n4, n5]
  - copy-data: { node: n3, to: yesterday }
  - start: n3
  - remove-member: { at: n1, node: n4 }
  - remove-member: { at: n1, node: n5 }
  - put: { at: n1, key: x, value: 2, expect: ok }
  - wait: commit(n2) = last_index(n1) and commit(n3) = last_index(n1)
  - assert: config(n1) = {n1, n2, n3} and config(n2) = {n1, n2, n3} and config(n3) = {n1, n2, n3}
  # n2 becomes leader. It never sent anything to n4 or n5.
  - restart: n1
  - campaign: n2
  - wait: role(n2) = leader@2
  - put: { at: n2, key: y, value: 1, expect: ok }
  - call: ${{ story }}
# The removed nodes never converge with the others.
finish: as-is
checks: [linearizable, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  # n4 makes the leader step down. That costs only an election.
  - cell: beside-the-members
    values: { story: beside-the-members }
    expect:
      behaviour:
        - { occurs: follows, node: n2, after: back, until: over }
        - { never: elected, node: n4 }
  - cell: beside-the-members-stickiness
    rules: { leader_stickiness: on }
    values: { story: beside-the-members }
    expect: { behaviour: { never: follows, node: n2, after: back, until: over } }
  - cell: beside-the-members-pre-vote
    rules: { pre_vote: full }
    values: { story: beside-the-members }
    expect: { behaviour: { never: follows, node: n2, after: back, until: over } }
  - cell: with-a-member
    values: { story: with-a-member }
    expect: { behaviour: { never: elected, node: n4 } }
  - cell: with-a-member-of-yesterday
    rules: { node_identity: configured }
    values: { story: with-a-member-of-yesterday }
    expect: { violates: [linearizable, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety] }
  # n4 and n5 have not heard from n3 since the copy was made. So they cannot know that it runs on an older copy.
  - cell: with-a-member-of-yesterday-identity
    rules: { node_identity: data_dir_uuid }
    values: { story: with-a-member-of-yesterday }
    expect: { violates: [linearizable, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety] }
  - cell: wiped
    values: { story: wiped }
    expect: safe
