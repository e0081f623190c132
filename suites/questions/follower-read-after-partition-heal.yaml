# A follower has asked its leader for a read index. The reply is late. It arrives after a partition, or it belongs to an earlier
# read.
# What must be seen: a reply serves the reads that were already waiting when the follower asked. It is too old for a later read.
version: 1
name: follower-read-after-partition-heal
question:
  group: P
  asked: []
  zh: "分区之前得到的 read index，恢复之后可以用来回答新的读吗？"
  en: "May a read index that was obtained before a partition answer a read that arrives after it?"
  answer:
    zh: "用分区之前取得的 read index 回答之后到达的读是不安全的。read index 要在这个读到达之后取得；用缓存的旧 index 会漏掉期间已确认的写。"
    en: "Answering a read with a read index from before a partition is unsafe. The read index has to be obtained after the read arrived. A cached index misses the writes that were acknowledged in between."
  why:
    zh: |
      一次确认可以服务它开始之前到达的所有读，但不能服务之后到达的。
      等待中的读在 leader 变化后应重新取 index，或报告没有执行。
    en: |
      One confirmation serves all reads that arrived before it began. It serves no read that arrived later.
      If the leader changes, waiting reads should ask for a new index, or be reported as not executed.
  sources: ["thesis 6.4"]
system:
  use: raftkv
  nodes: 5
  data: memory
  rules: { preset: paper, election_timer: manual, heartbeat_interval: 20ms, read_mode: follower_read_index, read_redirect: false, read_timeout: 1000ms }
op-timeout: 2s
procedures:
  # The read begins before the partition. It is answered afterwards with the value that was correct before, and it overlaps the
  # write.
  the-same-read:
    steps:
      - hold-messages: { type: read-index-reply, to: n3 }
        label: answers
      - begin: { get: { at: n3, key: x }, as: r }
      - wait: held_back(answers) >= 1
      - partition: [[n1, n3], [n2, n4, n5]]
      - campaign: n2
      - wait: role(n2) = leader@2 and role(n1) = leader@1 and term(n3) = 1
      - put: { at: n2, key: x, value: 2, expect: ok }
      - release-messages: answers
      - wait: not pending(r)
      - heal: all
      - wait: commit(n3) = commit(n2)
      - get: { at: n3, key: x, expect: ok, sees: 2 }
  # The read comes after the write. n3 and n1 do not know that they are the minority. Replies that n1 got before the partition
  # prove nothing.
  a-later-read:
    steps:
      - get: { at: n3, key: x, expect: ok, sees: 1 }
      - partition: [[n1, n3], [n2, n4, n5]]
      - campaign: n2
      - wait: role(n2) = leader@2 and role(n1) = leader@1 and term(n3) = 1
      - put: { at: n2, key: x, value: 2, expect: ok }
      - get: { at: n3, key: x, timeout: 300ms }
      - heal: all
      - wait: commit(n3) = commit(n2)
      - get: { at: n3, key: x, expect: ok, sees: 2 }
  # The network delivers the reply to an earlier read again, while a later read waits for its own reply.
  an-answer-comes-twice:
    steps:
      - record-messages: { type: read-index-reply, to: n3 }
        label: answers
      - get: { at: n3, key: x, expect: ok, sees: 1 }
      - hold-messages: { type: append-entries, to: n3 }
        label: entries
      - put: { at: n1, key: x, value: 2, expect: ok }
      - hold-messages: { type: read-index, to: n1 }
        label: questions
      - begin: { get: { at: n3, key: x }, as: r }
      - wait: held_back(questions) >= 1
      - replay-messages: answers
      - wait: acked(r)
        within: 200ms
        then: []
        else:
          - assert: applied(n3) < applied(n1)
      - release-messages: entries
      - release-messages: questions
      - wait: not pending(r)
      - get: { at: n3, key: x, expect: ok }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 1, expect: ok }
  - wait: applied(n3) = applied(n1) and commit(n2) = commit(n1) and commit(n4) = commit(n1) and commit(n5) = commit(n1)
  - call: ${{ story }}
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: the-same-read
    rules: { read_index_confirm: fresh_round }
    values: { story: the-same-read }
    expect: safe
  - cell: a-later-read
    rules: { read_index_confirm: fresh_round }
    values: { story: a-later-read }
    expect: safe
  # Replies from a quorum count as a confirmation, however old they are.
  - cell: a-later-read-by-old-answers
    rules: { read_index_confirm: stale_acks }
    values: { story: a-later-read }
    expect: { violates: [linearizable] }
  # Requests and replies carry a number, so a reply serves only its own request.
  - cell: an-answer-comes-twice
    rules: { read_index_confirm: fresh_round }
    values: { story: an-answer-comes-twice }
    expect: safe
