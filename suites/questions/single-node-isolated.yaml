# One machine, a follower or the leader, is cut off from all others for a while and then returns.
# What must be seen: losing a follower has no effect, and with PreVote its return has none either. Losing the leader causes
# an outage of one election. The old leader returns as a follower and drops the entries that it could not commit.
version: 1
name: single-node-isolated
question:
  group: B
  asked: [S0-123]
  zh: "如果单机出现网络分区会出现什么后果，你应该怎样避免这些"
  en: "What if a single machine is partitioned away, and how is the damage avoided?"
  answer:
    zh: "单个 follower 被隔离时服务不中断，它回来时若没有 PreVote 会引发一次选举。隔离的是 leader：服务中断约一次选举的时间，回来后成为 follower，尾部被修复。"
    en: "A follower that is partitioned away causes no outage. Without PreVote, though, its return causes an election. If the leader is partitioned away, the outage lasts about one election. The old leader returns as a follower, and its log tail is repaired."
  why:
    zh: |
      被隔离的 follower 会不断增大 term，PreVote 使它不增大。
      被隔离的 leader 继续接受请求但不能提交；CheckQuorum 让它较快下台，客户端就不会一直等它。
    en: |
      An isolated follower keeps raising its term. PreVote prevents that.
      An isolated leader accepts requests but cannot commit them. CheckQuorum makes it step down soon, so
      clients do not keep waiting for it.
  sources: ["thesis 6.2 and 9.6"]
system:
  use: raftkv
  nodes: 3
  data: memory
  # The timeouts are long enough for a busy machine, so connected nodes get every heartbeat in time.
  rules: { preset: production, election_timeout: 400ms..800ms, heartbeat_interval: 40ms }
workload: { kind: register, clients: 4, rate: 100/s, keys: 3, mix: { read: 1, write: 2 }, op-timeout: 200ms }
procedures:
  isolate-follower:
    takes: [leader, follower]
    steps:
      - isolate: follower
  isolate-leader:
    takes: [leader, follower]
    steps:
      - isolate: leader
steps:
  - wait: leader() != none
  - let: { L: leader() }
  - let: { "F1, F2": others(L), t: term(L) }
  - wait: commit(L) >= 3 and commit(F1) >= 3 and commit(F2) >= 3
  - call: ${{ who }}
    with: { leader: L, follower: F2 }
    label: cut
  - wait: ${{ meanwhile }}
  - heal: all
    label: healed
  - wait: ${{ then }}
  - heal: all
    label: over
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  # The follower asks for pre-votes and gets none. The others notice nothing: the bound is below any election timeout.
  - cell: follower-with-pre-vote
    values: { who: isolate-follower, meanwhile: role(F2) = pre_candidate, then: commit(F2) >= commit(F1) and elapsed(healed) >= 1s }
    expect:
      live: { within: 400ms, after: cut, until: over }
      behaviour:
        - { never: follows, after: cut, until: healed }
        - { never: elected, after: cut, until: over }
  # The follower comes back with a higher term, and the leader has to step down.
  - cell: follower-without
    rules: { pre_vote: off, check_quorum: off, leader_stickiness: off }
    values: { who: isolate-follower, meanwhile: role(F2) = candidate, then: term(L) > t and (role(L) = leader or role(F1) = leader or role(F2) = leader) }
    expect:
      behaviour:
        - { never: follows, after: cut, until: healed }
        - { occurs: follows, after: healed, until: over }
        - { occurs: elected, after: healed, until: over }
  - cell: leader
    values: { who: isolate-leader, meanwhile: elapsed(cut) >= 3s, then: role(L) = follower and term(L) > t }
    expect:
      live: { within: 2500ms, after: cut, until: over }
      behaviour:
        - { occurs: elected, after: cut, until: healed }
        - { occurs: follows, after: cut, until: over }
