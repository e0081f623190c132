# Lets an append time out while the followers are paused, and sends it again to another leader. Unless the store recognises the retry, the list has it twice.
# The client has connected before the pause, because some stores need a majority to open a session.
version: 1
name: retry-duplicate
scenario:
  topic: network
  en: Is it safe to retry a write that timed out?
  zh: 重试一次超时的写入，安全吗？
workload: { kind: append }
steps:
  - pause: peers(L)
    label: fault
  - append: { at: L, key: retried, value: 7, client: writer, retries: by-hand, as: attempt }
  - resume: peers(L)
  # A store that does not wait for its followers has answered. Its next answer is lost on the way instead.
  - if: acked(attempt)
    then:
      - cut: L -> clients
      - append: { at: L, key: retried, value: 8, client: writer, retries: by-hand, as: attempt }
      - heal: all
  - wait: 1ms
    label: healed
  - wait: write
    else: []
  - wait: 1 failover
  - get: { at: first(primaries()), key: retried, client: reader, as: before_retry }
  - if: unanswered(attempt) and acked(before_retry) and (reply(before_retry) = [7] or reply(before_retry) = [7, 8])
    then:
      - let: { Successor: first(primaries()) }
      - if: Successor = L and role(L) = leader and peers(majority(L)) != {}
        optional: true
        then:
          - pause: L
          - wait: leader_of(peers(L)) != none
            within: 10 failovers
            then:
              - let: { Successor: leader_of(peers(L)) }
              - wait: write
                else: []
            else: []
          - resume: L
      - retry: { op: attempt, at: Successor }
      - if: Successor = L or not acked(attempt)
        then:
          - wait: 1ms
            label: no_effect
            note: No other leader answered the retry. A store may recognise a request only at the leader that took it first.
    else:
      - wait: 1ms
        label: no_effect
        note: No append both timed out and took effect, so a retry could not repeat one.
matrix:
  - cell: append
    situation:
      en: A client sends an append again after a timeout
      zh: 客户端在超时后重发一次 append
      hits: majority
      majority: lost
      brief: true
      fault-model: outside
      size: 2+
