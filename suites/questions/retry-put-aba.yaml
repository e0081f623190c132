# A put is applied, but its reply is lost. One client reads the value, another overwrites it, and then the put is retried.
# What must be seen: readers see 1, 2, 1, and no order of the two writes explains that. Without the first read, a valid order
# exists.
version: 1
name: retry-put-aba
question:
  group: F
  asked: [S0-108, S2-019]
  zh: "get put线性一致性怎么实现的？put 是幂等的，重试就不用去重了吗？"
  en: "A put is idempotent: may it be repeated without deduplication?"
  answer:
    zh: "put 虽然幂等，不做去重就重试仍然是不安全的。重试的旧 put 可能落在别人的新 put 之后，把值改回去：读到 1、2、又读到 1，这不是线性一致的。"
    en: "Repeating a put without deduplication is unsafe, although a put is idempotent. The retry of an old put may arrive after another client's newer put, and set the value back. Reads then return 1, 2 and 1 again, which is not linearizable."
  why:
    zh: |
      幂等说的是连续执行两次与一次的状态相同，没有说中间夹了别的写。
      一次 put 只能生效一次；带序号去重之后，迟到的那份不会执行。如果没有人读到过第一个 1，这段历史仍
      可解释为线性一致，检查时不能误报。
    en: |
      Idempotent means that running a command twice in a row equals running it once. It says nothing about
      another write in between.
      A put may take effect only once. If the put has a sequence number, the late copy is not executed. If no
      client had read the first 1, the history would still be linearizable, and a checker must not report it.
  sources: ["thesis 6.3"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false }
procedures:
  read:
    steps:
      - get: { at: n2, key: x, expect: ok, sees: 1 }
  nothing:
    steps:
      - assert: role(n2) = leader@2
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: other, value: 1, expect: ok }
  # The majority needs n2, so n2 is sure to have the entry.
  - cut: n1 <-> n3
  - crash-at: { node: n1, point: after_apply_before_reply }
  - begin: { put: { at: n1, key: x, value: 1, retries: by-hand }, as: w }
  - wait: exited(n1) and unanswered(w)
  - wait: last_index(n2) = 2
  - campaign: n2
  - wait: role(n2) = leader@2
  # n2 commits the first attempt together with a later entry of its own.
  - put: { at: n2, key: other, value: 2, expect: ok }
  - call: ${{ first }}
  - put: { at: n2, key: x, value: 2, expect: ok }
  - get: { at: n2, key: x, expect: ok, sees: 2 }
  - retry: { op: w, at: n2, expect: ok }
  - get: { at: n2, key: x, expect: ok }
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: recognised
    rules: { dedup_sessions: replicated }
    values: { first: read }
    expect: safe
  - cell: not-recognised
    rules: { dedup_sessions: "off" }
    values: { first: read }
    expect: { violates: [linearizable] }
  # Reads see 2, then 1. The put may have taken effect at the retry, so reporting this would be a false alarm.
  - cell: not-recognised-and-not-read
    rules: { dedup_sessions: "off" }
    values: { first: nothing }
    expect: safe
