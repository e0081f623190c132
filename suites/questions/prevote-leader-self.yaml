# n1 leads and hears no other node for a while, although n2 hears n1. So n1 steps down. n3 is dead, so an election needs
# both n1 and n2. But n2 still remembers n1 as its leader.
# What must be seen: n2 forgets that leader after a time, and one of the two is elected.
version: 1
name: prevote-leader-self
question:
  group: P
  asked: []
  zh: "旧 leader 下台后，别人还以为它是 leader 而拒绝它的 pre-vote，会怎样？"
  en: "An old leader has stepped down. Another node refuses its pre-vote because it \"still has a leader\", namely that old leader. What happens?"
  answer:
    zh: "投票者若以“还有 leader”为由拒绝这个 leader 自己的 pre-vote，集群可能卡住：第三个节点已宕机时，只要投票者还记着它，就选不出 leader。应当对“候选人就是我所知的 leader”这种情况给予例外。"
    en: "A cluster can stall if a voter refuses the pre-vote of the very node that it remembers as its leader. With the third node dead, that lasts for as long as the voter remembers it. A voter must make an exception when the candidate is the leader that it knows."
  why:
    zh: |
      拒绝的理由是“我还听得到 leader”，可那个 leader 正是来要票的人，它自己已经说明不再领导。
      记住的 leader 也要过期：超过选举超时没有听到，就不算有 leader。
    en: |
      The voter refuses because it still hears a leader. But that leader is the node that asks for the
      pre-vote. By asking, it says that it no longer leads.
      A remembered leader must also expire. If a node has not heard its leader for an election timeout, it has
      no leader.
  sources: ["hashicorp/raft issues 605 and 606"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, pre_vote: full, check_quorum: on, leader_stickiness: on, election_timer: manual, election_timeout: 200ms..400ms, heartbeat_interval: 30ms }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: k, value: 1, expect: ok }
  - wait: converged()
  - kill: n3
  # n2 hears n1 until the end.
  - hold-messages: { type: [append-reply, heartbeat-reply], from: n2, to: n1 }
    label: answers
  - wait: role(n1) = follower@1
    label: deposed
  - discard-messages: answers
  # At first n2 refuses, because it has just heard a leader.
  - campaign: n1
  - assert: role(n1) = pre_candidate@1 and role(n2) = follower@1
  - timers: { nodes: "${{ who }}", elections: armed }
  - wait: leader() = ${{ who }}
    within: 3s
  - put: { at: "${{ who }}", key: k, value: 2, expect: ok }
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: the-old-leader
    values: { who: n1 }
    expect: { behaviour: { occurs: elected, node: n1, after: deposed } }
  - cell: its-follower
    values: { who: n2 }
    expect: { behaviour: { occurs: elected, node: n2, after: deposed } }
