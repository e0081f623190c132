# The machine of n3 is cloned, so two processes believe that they are n3. One is at the address of n3. The other is on another
# host, from which it can send to the other nodes.
# What must be seen: if nodes are identified by name alone, both act as n3, and a vote for one elects the other. If they are
# identified by their directory and its number of starts, the second process is ignored.
version: 1
name: cloned-node-same-id
question:
  group: P
  asked: []
  zh: "克隆了一台虚拟机，两个进程用同一个节点 id，会怎样？"
  en: "A machine was cloned, and two processes run under one node id: what happens?"
  answer:
    zh: "两个进程使用同一个节点 id 是不安全的：它们以同一个名字要票、投票、确认，给一个的票会让另一个当选，已提交的数据可能丢失。节点要按数据目录的编号和启动次数识别，后来的那个要被拒绝。克隆会不会被发现，取决于实现怎样识别节点。"
    en: "Running two processes under one node id is unsafe. Both processes request votes, vote and acknowledge under one name. A vote for one can elect the other, which may lack committed entries. Identify each node by the id of its data directory and that directory's number of starts, and refuse the second process. Whether the clone is noticed depends on how the implementation identifies its peers."
  why:
    zh: |
      Raft 的每一条承诺（选票、确认）都属于“一个有记忆的节点”；克隆之后记忆分成两份，名字却只有一个。
      候选人的日志检查看的是要票的那一份，当选的却是收到回复的那一份。
      同一台机器上用同一个数据目录启动两次，文件锁就能挡住；克隆有自己的目录，锁挡不住。
      没有 PreVote 时，听不到心跳的那一份还会不断参选，干扰整个集群。
    en: |
      Raft assumes that every promise (a vote or an acknowledgement) comes from one node with one memory. After
      cloning, there are two memories under one name.
      Voters check the log of the copy that requests the vote. But the copy that receives the reply is
      elected.
      A file lock stops a second start in the same directory. It does not stop a clone, which has its own
      directory.
      Without PreVote, the copy that receives no heartbeats also starts elections again and again.
  sources: ["KIP-853", "derived from thesis 3.8"]
system:
  use: raftkv
  nodes: 3
  spares: 1
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false, heartbeat_interval: 20ms }
procedures:
  # The clone has yesterday's data and has taken over the address of n3. The original sends from another host.
  older-clone-answers:
    steps:
      - kill: n3
      - copy-data: { node: n3, to: yesterday }
      - start: n3
      - put: { at: n1, key: x, value: 1, expect: ok }
      - wait: applied(n2) = 2 and applied(n3) = 2 and durable(n2) = 2 and durable(n3) = 2
      - kill: [n1, n3]
      - copy-data: { node: n3, to: today }
      - restore-data: { node: n4, from: today, of: n3 }
      - restore-data: { node: n3, from: yesterday }
      # By now the clone has been started as often as the original, and the others hear from the clone first.
      - start: n3
      - restart: n3
      - assert: log(n3) = [1] and log(n2) = [1, 1]
      # The clone campaigns, and n2 finds its log too old.
      - repeat: 10
        until: term(n2) = term(n3)
        do:
          - campaign: { node: n3, expect: any }
          - wait: term(n2) = term(n3)
            within: 100ms
            else: []
      - assert: term(n2) >= 2 and role(n3) = candidate
      - let: { t: term(n3) }
      # The clone pauses, and the original campaigns in the same term. The original has every entry that n2 has. The reply of n2
      # goes to the address of n3.
      - pause: n3
      - start-twin: { node: n4, of: n3 }
        label: both
      - assert: log(n4) = [1, 1]
      - repeat: 10
        until: term(n4) = t
        do:
          - campaign: n4
      - wait: voted_for(n2) = t/n3
        within: 300ms
        else: []
      - kill: n4
      - resume: n3
      - wait: role(n3) = leader@t
        within: 300ms
        then:
          - put: { at: n3, key: y, value: 2, expect: ok }
          - get: { at: n3, key: x }
        else:
          - assert: role(n3) = candidate@t and voted_for(n2) = t/none
  # Both have the same data. The clone hears from no leader, because the others reply to the address of n3. So it campaigns in one
  # term after another.
  beside:
    steps:
      - kill: n3
      - copy-data: { node: n3, to: now }
      - restore-data: { node: n4, from: now, of: n3 }
      - start: n3
      - put: { at: n1, key: x, value: 1, expect: ok }
      - wait: applied(n3) = applied(n1)
      - start-twin: { node: n4, of: n3 }
        label: both
      - repeat: 4
        until: role(n1) != leader or term(n4) >= 5
        do:
          - campaign: n4
          - wait: role(n1) != leader
            within: 100ms
            else: []
      - if: role(n1) = leader
        then:
          - put: { at: n1, key: x, value: 2, expect: ok }
        else:
          # The clone has deposed n1. n1 is elected again, with the vote of the process at n3's address. The clone has not voted
          # in that term.
          - cut: n1 <-> n2
          - pause: n4
          - elect: n1
          - let: { t: term(n1) }
          - resume: n4
          - repeat: 20
            until: term(n4) >= t
            do:
              - campaign: n4
  # Both processes use the same directory.
  same-directory:
    steps:
      - start: n4
      - kill: n4
      - start-twin: { node: n4, of: n3, data: shared, expect: refused }
        label: both
      - put: { at: n1, key: x, value: 1, expect: ok }
      - wait: applied(n3) = applied(n1)
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 0, expect: ok }
  - wait: converged() and durable(n3) = 1
  - call: ${{ story }}
finish: as-is
checks: [linearizable, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: by-name-and-an-older-clone-answers
    rules: { node_identity: configured }
    values: { story: older-clone-answers }
    expect: { violates: [linearizable, leader-completeness, state-machine-safety, log-matching] }
  - cell: by-directory-and-an-older-clone-answers
    rules: { node_identity: data_dir_uuid }
    values: { story: older-clone-answers }
    expect: { behaviour: { never: elected, after: both } }
  - cell: by-name-and-beside
    rules: { node_identity: configured }
    values: { story: beside }
    expect: { violates: [vote-once] }
  - cell: by-directory-and-beside
    rules: { node_identity: data_dir_uuid }
    values: { story: beside }
    expect: { behaviour: { never: elected, after: both } }
  # A lock on the directory stops the second process before it sends anything.
  - cell: in-the-same-directory
    rules: { node_identity: configured }
    values: { story: same-directory }
    expect: { behaviour: { never: elected, after: both } }
