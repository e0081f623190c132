# Lets an append time out while the followers are paused, and sends it again. Unless the store recognises the retry, the list has it twice.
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
  - append: { at: L, key: retried, value: 7, retries: by-hand, as: first_try }
  - resume: peers(L)
    label: healed
  - wait: write
    else: []
  - if: unanswered(first_try)
    then:
      - retry: { op: first_try, at: first(primaries()) }
    else:
      - wait: 1ms
        label: no_effect
        note: The append got a definite answer, so there was nothing to retry.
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
