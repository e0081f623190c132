# Pauses all followers, so that a write at the leader times out. Its entry waits in their sockets until they resume.
# A write that takes effect late is no violation, unless the store has said that it failed.
version: 1
name: ghost-write
scenario:
  topic: network
  en: Can a write that timed out still take effect?
  zh: 超时的写入还会生效吗？
steps:
  - pause: peers(L)
    label: fault
  - put: { at: L, key: ghost, value: 7, client: writer, as: ghost_write }
  - wait: 2 failovers
  - resume: peers(L)
    label: healed
  - wait: write
    else: []
  - let: { Seen: 0 }
  - for-each: { N: "L, peers(L)" }
    do:
      - get: { at: N, answered-by: any, key: ghost, client: reader, as: later }
      - if: acked(later) and (reply(later) = 7 or reply(later) = [7])
        then:
          - let: { Seen: 1 }
  - if: unknown(ghost_write) and Seen = 1
    label: took_effect
    then: []
  - if: unknown(ghost_write) and Seen = 0
    label: vanished
    then: []
  - if: acked(ghost_write)
    label: no_effect
    note: The write did not time out, because it was acknowledged without any follower. `raftcheck ask lost-writes` tests what that risks.
    then: []
  - if: failed(ghost_write)
    label: no_effect
    note: The write did not time out, because the store refused it.
    then: []
matrix:
  - cell: followers-paused
    situation:
      en: A write times out while the followers are paused
      zh: follower 暂停期间，一次写入超时
      hits: majority
      majority: lost
      brief: true
      size: 2+
      reports:
        took_effect:
          en: The write that had timed out took effect. Its client had given up at least two failover times before the followers resumed
          zh: 超时的写入最终生效了。在 follower 恢复之前至少两倍故障切换时间，客户端就已放弃
          brief: { en: took effect later, zh: 之后生效 }
        vanished:
          en: The write that had timed out did not take effect in this run. It still can in another one
          zh: 本次运行中，超时的写入没有生效，但在其他情况下仍可能生效
          brief: { en: did not take effect, zh: 没有生效 }
