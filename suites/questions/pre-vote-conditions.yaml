# In a pre-vote, a voter compares logs and checks whether it hears a leader. What if it does only one of the two?
# What must be seen: if voters only compare logs, an up-to-date node still deposes a working leader. With "strictly
# newer", no node is elected.
version: 1
name: pre-vote-conditions
question:
  group: B
  asked: [S0-049, S0-169, S1-013, S2-021, S3-010]
  zh: "prevote 机制应对的场景、具体流程"
  en: "What are the conditions of PreVote?"
  answer:
    zh: "节点只在三个条件同时满足时才同意 pre-vote：请求的 term（发送者的 term + 1）大于自己的 term，候选人最后一条日志不旧于自己（相等也算），并且自己在一个最小选举超时内没有听到 leader。"
    en: "A node grants a pre-vote only if three conditions hold. The requested term (the sender's term + 1) is above the voter's term. The candidate's last entry is not older than the voter's (equal is enough). The voter has heard no leader for a minimum election timeout."
  why:
    zh: |
      只比日志不够：日志完全跟得上的节点（例如只是丢了几次心跳，或刚被移除）仍会干扰正常的 leader。博
      士论文说明没有哪种只比日志的办法是充分的。
      要求“严格更新”则在日志都相等时谁也选不出来。比较的是最后一条日志的 term 和 index，不是
      currentTerm。
      PreVote 的请求带 term+1，但发起者自己的 term 不变；多数同意之后才真正参选。
    en: |
      Comparing logs is not enough, because an up-to-date node still disturbs a working leader. Such a node
      may have lost a few heartbeats, or it may just have been removed. The thesis shows that no rule based
      only on logs is enough.
      If the rule is "strictly newer", no node is elected when the logs are equal. The voter compares the term
      and index of the last entries, not currentTerm.
      The request carries term+1, but the sender's own term does not change. The sender campaigns only after a
      majority has agreed.
  sources: ["thesis 9.6", "thesis 4.2.3"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false, membership: single }
procedures:
  # n3 was cut off, and nothing was written meanwhile. Its election timer expires just as it returns.
  idle:
    steps:
      - campaign: n1
      - wait: role(n1) = leader@1
      - put: { at: n1, key: k, value: 1, expect: ok }
      - wait: log(n2) = [1] and log(n3) = [1]
      - isolate: n3
      - campaign: n3
      - heal: all
        label: begun
      - campaign: n3
      # The cut has lost the previous request. This request waits until TCP has sent that one again.
      - wait: role(n3) = leader
        within: 1500ms
        else: []
      - heal: all
        label: over
  # Only n4 has the configuration without n1. n1 no longer hears n4, and asks the nodes that do not have the new
  # configuration (thesis, figure 4.7).
  removal:
    steps:
      - campaign: n4
      - wait: role(n4) = leader@1
      - put: { at: n4, key: k, value: 1, expect: ok }
      - wait: log(n1) = [1] and log(n2) = [1] and log(n3) = [1]
      - hold-messages: { type: append-entries, to: n1 }
        label: to_n1
      - hold-messages: { type: append-entries, to: n2 }
        label: to_n2
      - hold-messages: { type: append-entries, to: n3 }
        label: to_n3
      - parallel:
          - - remove-member: { at: n4, node: n1, expect: any }
          - - wait: config(n4) = {n2, n3, n4}
              label: begun
            - campaign: n1
            - wait: role(n1) = leader
              within: 250ms
              else: []
            - heal: all
              label: over
            - release-messages: to_n1
            - release-messages: to_n2
            - release-messages: to_n3
  # n1 leads, and every node has all its entries. Then n1 crashes.
  leader-dies:
    steps:
      - kill: [n1, n2, n3]
      # n1 gets a first entry, so that even the strictest voter elects it.
      - seed-log: { node: n1, terms: [1] }
      - start: [n1, n2, n3]
      - campaign: n1
      - wait: role(n1) = leader
      - put: { at: n1, key: k, value: 1, expect: ok }
      - wait: last_log(n2) = last_log(n1) and last_log(n3) = last_log(n1)
      - kill: n1
        label: begun
      - wait: elapsed(begun) >= 350ms
      - repeat: 3
        do:
          - for-each: { node: [n2, n3] }
            do:
              - campaign: { node: node, expect: any }
              - wait: event(any, role, role = pre_candidate, since = begun)
              - wait: leader() = node
                within: 50ms
                else: []
      - heal: all
        label: over
steps:
  - call: ${{ story }}
checks: [linearizable, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: idle-log-only
    rules: { pre_vote: log_only }
    values: { story: idle }
    expect: { behaviour: { occurs: follows, node: n1, after: begun, until: over } }
  - cell: idle-full
    rules: { pre_vote: full }
    values: { story: idle }
    expect:
      behaviour:
        - { occurs: asks-pre-vote, node: n3 }
        - { never: follows, node: n1, until: over }
  - cell: removal-log-only
    nodes: 4
    rules: { pre_vote: log_only }
    values: { story: removal }
    expect: { behaviour: { occurs: follows, node: n4, after: begun, until: over } }
  - cell: removal-full
    nodes: 4
    rules: { pre_vote: full }
    values: { story: removal }
    expect:
      behaviour:
        - { occurs: asks-pre-vote, node: n1 }
        - { never: follows, node: n4, until: over }
  - cell: leader-dies-full
    rules: { pre_vote: full }
    values: { story: leader-dies }
    expect: { behaviour: { occurs: elected, after: begun, until: over } }
  # The cluster is safe but stuck, because an idle cluster has equal logs.
  - cell: leader-dies-strict-gt
    rules: { pre_vote: strict_gt }
    values: { story: leader-dies }
    finish: as-is
    expect: { behaviour: { never: elected, after: begun, until: over } }
