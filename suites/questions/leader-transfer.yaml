# A leader is told to hand over to a follower. The follower is up to date, lacks an entry, is dead, or was removed.
# What must be seen: the target leads at once. If it cannot, the old leader continues. A lease must end when the
# transfer begins.
version: 1
name: leader-transfer
question:
  group: P
  asked: []
  zh: "主动转移 leader 安全吗，要停多久？"
  en: "Is handing leadership over safe, and how long is the outage?"
  answer:
    zh: "转移 leader 是安全的，因为目标仍要经过正常选举。先让目标追上、暂停接受新写，再发 TimeoutNow，服务中断约一次往返；盲目转给落后的节点会白选一次。"
    en: "Transferring leadership is safe, because the target still has to win an ordinary election. The leader lets the target catch up, makes new writes wait, and sends TimeoutNow. The outage is then about one round trip. A blind transfer to a lagging node wastes an election."
  why:
    zh: |
      目标失联时要有超时：到时放弃转移，继续接受写。
      有 lease 时，旧 leader 在发送 TimeoutNow 之前必须放弃租约；投票者的 stickiness 要为它开一个例
      外。
    en: |
      If the target is gone, the leader must give up the transfer after a timeout and accept writes again.
      With leases, the old leader gives up its lease before it sends TimeoutNow. Voters make an exception to
      their stickiness for the transfer.
  sources: ["thesis 3.10"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: thesis, election_timer: manual, election_timeout: 200ms..300ms, heartbeat_interval: 40ms, read_mode: read_index }
procedures:
  # Sends writes to n1, one after the other, until one is acknowledged.
  ask:
    steps:
      - repeat: 2000
        until: acked(w)
        do:
          - put: { at: n1, key: x, value: 3, timeout: 700ms, as: w }
  # The transfer request is answered when n2 leads.
  up-to-date:
    steps:
      - wait: last_index(n2) = last_index(n1)
        label: told
      - transfer: { from: n1, to: n2 }
      - put: { at: n2, key: x, value: 2, timeout: 700ms, expect: ok }
        label: over
      - assert: role(n2) = leader@2
  # n2 lacks an entry that n3 has, for as long as the transfer may take.
  lagging:
    steps:
      - hold-messages: { type: append-entries, to: n2 }
        label: late
      - put: { at: n1, key: x, value: 2, expect: ok }
      - wait: last_index(n3) = last_index(n1) and last_index(n2) < last_index(n1)
        label: told
      - parallel:
          - - transfer: { from: n1, to: n2, expect: any }
          - - wait: event(n1, transfer, since = told)
            - call: ask
      - assert: role(n1) = leader@1
        label: over
      - release-messages: late
  # n1 tells n2 to campaign at once, even though n2 lacks an entry.
  lagging-and-blind:
    steps:
      - hold-messages: { type: append-entries, to: n2 }
        label: late
      - put: { at: n1, key: x, value: 2, expect: ok }
      - wait: last_index(n3) = last_index(n1) and last_index(n2) < last_index(n1)
        label: told
      - parallel:
          - - transfer: { from: n1, to: n2, expect: any }
          - - wait: role(n1) = follower@2 and role(n2) = candidate@2
      - put: { at: n1, key: x, value: 3, timeout: 200ms, expect: failed }
        label: over
      # There is no leader until another node campaigns.
      - campaign: n1
      - wait: role(n1) = leader@3
      - put: { at: n1, key: x, value: 4, expect: ok }
      - release-messages: late
  # n2 lags again, but this time it catches up during the transfer.
  brought-up-to-date:
    steps:
      - hold-messages: { type: append-entries, to: n2 }
        label: late
      - put: { at: n1, key: x, value: 2, expect: ok }
      - wait: last_index(n3) = last_index(n1) and last_index(n2) < last_index(n1)
        label: told
      - parallel:
          - - transfer: { from: n1, to: n2 }
          - - wait: event(n1, transfer, since = told)
            - release-messages: late
      - put: { at: n2, key: x, value: 3, timeout: 700ms, expect: ok }
        label: over
      - assert: role(n2) = leader@2
  unreachable:
    steps:
      - isolate: n2
        label: told
      - parallel:
          - - transfer: { from: n1, to: n2, expect: any }
          - - wait: event(n1, transfer, since = told)
            - call: ask
      - assert: role(n1) = leader@1
        label: over
  dead:
    steps:
      - kill: n2
        label: told
      - parallel:
          - - transfer: { from: n1, to: n2, expect: any }
          - - wait: event(n1, transfer, since = told)
            - call: ask
      - assert: role(n1) = leader@1
        label: over
      - start: n2
  removed:
    steps:
      - remove-member: { at: n1, node: n2 }
        label: told
      - transfer: { from: n1, to: n2, expect: refused }
      - put: { at: n1, key: x, value: 2, timeout: 700ms, expect: ok }
        label: over
      - add-member: { at: n1, node: n2 }
  # n1 does not hear that n2 leads, and its lease would still be valid.
  during-a-lease:
    steps:
      - wait: lease(n1)
        label: told
      - hold-messages: { to: n1 }
        label: deaf
      - parallel:
          - - transfer: { from: n1, to: n2, expect: any }
          - - wait: role(n2) = leader@2
            - put: { at: n2, key: x, value: 2, timeout: 700ms, expect: ok }
            - get: { at: n1, key: x, timeout: 100ms }
      - release-messages: deaf
        label: over
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 1, expect: ok }
  - wait: converged()
  - call: ${{ to }}
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: up-to-date
    values: { to: up-to-date }
    expect: { behaviour: { occurs: elected, node: n2, term: 2, after: told, until: over } }
  - cell: brought-up-to-date
    values: { to: brought-up-to-date }
    expect: { behaviour: { occurs: elected, node: n2, term: 2, after: told, until: over } }
  # n1 gives up the transfer after an election timeout, and keeps leading. Until then it accepts no writes.
  - cell: lagging
    rules: { leader_transfer: checked }
    values: { to: lagging }
    expect:
      live: { within: 1s, after: told, until: over }
      stalls: { for: 100ms, after: told, until: over }
      behaviour: { never: follows, node: n1, after: told, until: over }
  # n2 starts a new term and cannot win in it.
  - cell: lagging-and-blind
    rules: { leader_transfer: blind }
    values: { to: lagging-and-blind }
    expect:
      behaviour:
        - { occurs: follows, node: n1, term: 2, after: told, until: over }
        - { never: elected, term: 2 }
  - cell: unreachable
    values: { to: unreachable }
    expect:
      live: { within: 1s, after: told, until: over }
      behaviour: { never: follows, node: n1, after: told, until: over }
  - cell: dead
    values: { to: dead }
    expect:
      live: { within: 1s, after: told, until: over }
      behaviour: { never: follows, node: n1, after: told, until: over }
  - cell: removed
    values: { to: removed }
    expect: { behaviour: { never: follows, node: n1, after: told, until: over } }
  - cell: during-a-lease
    rules: { read_mode: lease, election_timeout: 1s..2s, lease_revoke_on_transfer: true }
    values: { to: during-a-lease }
    checks: [linearizable, lost-commits, lease-overlap, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
    expect: { behaviour: { occurs: elected, node: n2, term: 2, after: told, until: over } }
  - cell: during-a-lease-that-is-kept
    rules: { read_mode: lease, election_timeout: 1s..2s, lease_revoke_on_transfer: false }
    values: { to: during-a-lease }
    checks: [linearizable, lost-commits, lease-overlap, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
    expect: { violates: [linearizable, lease-overlap] }
