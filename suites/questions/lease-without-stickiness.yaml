# A leader holds a lease, and the clocks are perfect. A voter breaks the promise that the lease depends on, in three
# different ways.
# What must be seen: another node is elected during the lease. It acknowledges a value that the old leader's readers do
# not see.
version: 1
name: lease-without-stickiness
question:
  group: E
  asked: [S0-217, S1-014, S3-014]
  zh: "Raft里面的lease机制是什么，有什么作用，只靠时钟就够了吗？"
  en: "Is a lease safe with perfect clocks alone?"
  answer:
    zh: "仅靠准确的时钟不足以保证租约读的安全。还要求投票者在听到心跳后的最小选举超时内不投票（stickiness）；重启的投票者忘了心跳，也要先等这么久；转移 leader 前要先放弃租约。"
    en: "Perfect clocks alone do not make lease reads safe. Voters must also refuse to vote for a minimum election timeout after a heartbeat (stickiness). A restarted voter has forgotten the heartbeat, so it must first wait that long. A leader must give up its lease before it hands over."
  why:
    zh: |
      原版 Raft 的 follower 一见到更大的 term 就投票，即使刚刚回应过心跳。于是新 leader 可以在旧租约之
      内当选并确认写，旧 leader 的本地读就是旧值。
      重启和 TimeoutNow（转移 leader）是两个容易漏掉的入口。
    en: |
      In plain Raft, a follower votes as soon as it sees a larger term, even if it has just answered a
      heartbeat. So a new leader can be elected and acknowledge writes during the old lease. Local reads at
      the old leader are then stale.
      Restarts and TimeoutNow (leader transfer) are two cases that are easy to overlook.
  sources: ["thesis 6.4.1 and 4.2.3"]
system:
  use: raftkv
  nodes: 3
  data: memory
  # Voters ignore other candidates for 500 ms, and a lease lasts 454 ms.
  rules: { preset: thesis, election_timer: manual, read_mode: lease, election_timeout: 500ms..900ms, heartbeat_interval: 20ms }
procedures:
  # n3 misses heartbeats for so long that it may campaign. n2 misses none, and is asked for its vote right after a
  # heartbeat.
  vote:
    steps:
      - call: n3-times-out
      - cut: n1 <-> n2
      - call: n3-stands
  # The same, but n2 restarts in between and forgets the heartbeat.
  restart:
    steps:
      - call: n3-times-out
      - cut: n1 <-> n2
      - restart: n2
      - call: n3-stands
  # n1 itself asks n3 to take over, and hears nothing from then on.
  transfer:
    steps:
      - drop-messages: { to: n1 }
        label: deaf
      - parallel:
          - - transfer: { from: n1, to: n3, expect: any }
          - - wait: role(n3) = leader@2
            - call: newer-value
  n3-times-out:
    steps:
      - cut: n1 <-> n3
        label: cut
      - wait: elapsed(cut) >= 510ms
      - get: { at: n1, key: x, expect: ok, sees: 1 }
      - assert: lease(n1)
  # n3 campaigns until it is elected. Voters that keep their promise may vote after the promise expires.
  n3-stands:
    steps:
      - elect: n3
      - call: newer-value
  newer-value:
    steps:
      - put: { at: n3, key: x, value: 2, expect: ok }
      - get: { at: n1, key: x, timeout: 150ms }
      - assert: role(n1) = leader@1
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 1, expect: ok }
  - wait: applied(n2) = applied(n1) and applied(n3) = applied(n1) and lease(n1)
  - call: ${{ how }}
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: sticky
    rules: { leader_stickiness: on }
    values: { how: vote }
    expect: safe
  - cell: not-sticky
    rules: { leader_stickiness: "off" }
    values: { how: vote }
    expect: { violates: [linearizable] }
  - cell: restart-and-wait
    rules: { leader_stickiness: on, vote_wait_after_restart: true }
    values: { how: restart }
    expect: safe
  - cell: restart-and-vote
    rules: { leader_stickiness: on, vote_wait_after_restart: false }
    values: { how: restart }
    expect: { violates: [linearizable] }
  # Voters vote for the target of a handover despite their promises, so the lease has to end first.
  - cell: handover-and-revoke
    rules: { lease_revoke_on_transfer: true }
    values: { how: transfer }
    expect: safe
  - cell: handover-and-keep
    rules: { lease_revoke_on_transfer: false }
    values: { how: transfer }
    expect: { violates: [linearizable] }
