# A link works in one direction only. Either replies do not reach the leader, or its messages do not reach the others, or one
# follower can send but receives nothing.
# What must be seen: a leader that receives nothing keeps its followers from campaigning and commits nothing, unless it checks its
# quorum.
version: 1
name: asymmetric-link
question:
  group: P
  asked: []
  zh: "单向断网（只能发不能收，或只能收不能发）会怎样？"
  en: "What do one-way cuts do (a node can send but not receive, or the other way round)?"
  answer:
    zh: "单向断网的后果取决于断的是哪个方向。leader 发得出、收不到回复：没有 CheckQuorum 就停住，有就下台重选。leader 发不出：follower 超时，正常重选。follower 收不到但发得出：没有 PreVote 会不断干扰。旧 leader 在此期间会不会返回旧值，取决于实现怎样读。"
    en: "The effect of a one-way cut depends on its direction. If a leader can send but gets no replies, it stalls without CheckQuorum and is replaced with CheckQuorum. If a leader cannot send, the followers time out and elect a new one. If a follower can send but not receive, it disrupts the cluster again and again unless PreVote is on. Whether the old leader returns stale values meanwhile depends on how the implementation reads."
  why:
    zh: |
      第一种最隐蔽：follower 一直收到心跳，谁也不会参选，而 leader 什么也提交不了。
      这说的是消息。在 TCP 之下单向丢帧，发送方收不到确认，很快什么也发不出去：心跳断了，follower 会重
      选，所以这种停住较少见，但代理、过载或卡住的接收方会造成它。
      所有情形都安全，差别只在活性。
    en: |
      The first case is the hardest to notice. Followers get heartbeats, so nobody campaigns, but the leader
      commits nothing.
      This applies to lost messages. If frames are lost in one direction below TCP, the sender gets no
      acknowledgements and soon sends nothing. Heartbeats then stop, and the others elect a new leader. So the
      stall needs a proxy, or a receiver that is overloaded or stuck.
      All these cases are safe. They differ in liveness.
  sources: ["thesis 6.2 and 9.6"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timeout: 250ms..500ms, heartbeat_interval: 50ms }
workload: { kind: register, clients: 4, rate: 60/s, keys: 3, mix: { write: 1 }, op-timeout: 200ms }
procedures:
  # Drop messages, not frames. Without acknowledgements, TCP soon carries nothing in the other direction either.
  to-leader:
    steps:
      - drop-messages: { to: L }
  from-leader:
    steps:
      - drop-messages: { from: L, to: F1 }
      - drop-messages: { from: L, to: F2 }
  to-follower:
    steps:
      - drop-messages: { to: F1 }
  frames-to-leader:
    steps:
      - cut: F1, F2 -> L
steps:
  - wait: leader() != none
  - let: { L: leader() }
  - let: { "F1, F2": others(L) }
  - wait: commit(F1) >= 3 and commit(F2) >= 3
  - call: ${{ lost }}
    label: cut
  - wait: elapsed(cut) >= 2500ms
  - heal: all
    label: over
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  # The leader's messages arrive, but no reply does.
  - cell: leader-deaf
    # A node that is simply late is not the subject here.
    rules: { election_timeout: 800ms..1600ms }
    values: { lost: to-leader }
    expect: { stalls: { for: 1500ms, after: cut, until: over } }
  - cell: leader-deaf-check-quorum
    rules: { check_quorum: on, pre_vote: full }
    values: { lost: to-leader }
    expect: { live: { within: 2s, after: cut, until: over } }
  # Replies would arrive, but no message of the leader does.
  - cell: leader-mute
    values: { lost: from-leader }
    expect: { live: { within: 2s, after: cut, until: over } }
  # One follower receives nothing, but its own messages arrive.
  - cell: follower-deaf
    values: { lost: to-follower }
    expect: { behaviour: { occurs: follows, after: cut, until: over } }
  - cell: follower-deaf-pre-vote
    rules: { pre_vote: full }
    values: { lost: to-follower }
    expect: { behaviour: { never: elected, after: cut, until: over } }
  # The same with frames. The leader gets no acknowledgements, so its connections and heartbeats stop. The others elect a new
  # leader.
  - cell: leader-deaf-to-frames
    values: { lost: frames-to-leader }
    expect: { live: { within: 2s, after: cut, until: over } }
