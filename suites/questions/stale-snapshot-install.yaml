# A snapshot arrives at a follower that is already past it. It is a late duplicate, or the leader has misjudged the follower.
# What must be seen: if the follower rolls back to the snapshot, it loses entries that it acknowledged, and a later leader
# lacks them.
version: 1
name: stale-snapshot-install
question:
  group: H
  asked: [S2-036]
  zh: "传输快照：收到一个迟到的旧快照怎么办？"
  en: "What should a follower do with a snapshot that arrives late?"
  answer:
    zh: "迟到的快照若不比 follower 已提交的位置新，follower 就应当忽略它；若自己的日志在快照末尾处相符，就保留其后的日志。否则会撤回已经确认过的日志。"
    en: "A follower should ignore a snapshot that arrives late if it is not newer than its own commit index. If its log matches at the snapshot's last entry, it should keep the entries after that one. Otherwise it takes back entries that it has acknowledged."
  why:
    zh: |
      快照消息也可能迟到：发出之后，follower 已通过日志追到更后面并确认，这些确认已计入提交。
      用旧快照覆盖状态机，应用位置就会倒退；丢掉快照之后的日志，则收回了承诺。
    en: |
      A snapshot can be delayed like any other message. In the meantime, the follower has caught up through
      log entries and acknowledged them. These acknowledgements count towards commits.
      Loading the old state moves the applied index backwards. Dropping the entries after the snapshot breaks
      the follower's promise to keep them.
  sources: ["paper 7 and figure 13"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false, log_keep: "0", heartbeat_interval: 20ms }
procedures:
  # n2 caught up from a snapshot and has acknowledged two entries since. Then the same snapshot arrives again.
  older-than-what-is-committed:
    steps:
      - drop-messages: { type: append-entries, to: n2 }
        label: entries
      - record-messages: { type: install-snapshot, to: n2 }
        label: snapshots
      - add: { at: n1, key: set, value: 2, expect: ok }
      - add: { at: n1, key: set, value: 3, expect: ok }
      - snapshot: n1
      - wait: snapshot(n1) = 3
      - release-messages: entries
      - wait: applied(n2) = 3 and snapshot(n2) = 3
      - cut: n3 <-> n1, n2
      - add: { at: n1, key: set, value: 4, expect: ok }
      - add: { at: n1, key: set, value: 5, expect: ok }
      - wait: commit(n2) = 5 and last_index(n3) = 3
      - isolate: n1
      - replay-messages: snapshots
        label: replayed
      # If n2 accepts the snapshot, it writes the file and shortens its log.
      - wait: event(n2, snapshot, state = installed, since = replayed)
        within: 600ms
        else: []
      - kill: n1
      - heal: n2 <-> n3
      - call: n2-leads
        with: { last: 5 }
  # n2 has entries after the snapshot, and does not know yet that they are committed.
  shorter-than-its-log:
    steps:
      - hold-messages: { type: append-reply, from: n3, to: n1 }
        label: of3
      - hold-messages: { type: append-reply, from: n2, to: n1 }
        label: of2
      - drop-messages: { type: append-entries, to: n3, index: 4 }
        label: fourth
      - begin: { add: { at: n1, key: set, value: 2 }, as: a }
      - wait: last_index(n2) = 2 and last_index(n3) = 2
      - begin: { add: { at: n1, key: set, value: 3 }, as: b }
      - wait: last_index(n2) = 3 and last_index(n3) = 3
      - begin: { add: { at: n1, key: set, value: 4 }, as: c }
      - wait: last_index(n2) = 4
      # From here on, n2 receives only snapshots.
      - drop-messages: { type: [heartbeat, append-entries], to: n2 }
        label: rest
      - release-messages: of3
      - wait: acked(a) and acked(b) and commit(n1) = 3
      - snapshot: n1
      - wait: snapshot(n1) = 3
      - release-messages: of2
      - wait: acked(c)
        label: promised
      - assert: commit(n2) < 3
      - poke: { at: n1, of: n2, next-index: 1 }
      - wait: event(n2, snapshot, state = installed, since = promised)
      - kill: n1
      - release-messages: rest
      - release-messages: fourth
      - campaign: n3
      - wait: role(n3) = leader@2
        within: 150ms
        then:
          - add: { at: n3, key: set, value: 9, expect: ok }
          - members: { at: n3, key: set, expect: ok }
        else:
          - call: n2-leads
            with: { last: 4 }
  n2-leads:
    takes: [last]
    steps:
      - assert: last_index(n2) <= last
      - elect: n2
      - add: { at: n2, key: set, value: 9, expect: ok }
      - members: { at: n2, key: set, expect: ok }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - add: { at: n1, key: set, value: 1, expect: ok }
  - wait: applied(n2) = 1 and applied(n3) = 1
  - call: ${{ story }}
checks:
  [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety, commit-monotonic]
matrix:
  # In these two cells a snapshot replaces the whole log, so the guard is the only protection.
  - cell: guarded
    rules: { snapshot_install_guard: true, snapshot_install_keep_suffix: false }
    values: { story: older-than-what-is-committed }
    expect: safe
  - cell: unguarded
    rules: { snapshot_install_guard: false, snapshot_install_keep_suffix: false }
    values: { story: older-than-what-is-committed }
    expect: { violates: [linearizable, lost-commits, leader-completeness, state-machine-safety, commit-monotonic, log-matching] }
  - cell: suffix-kept
    rules: { snapshot_install_keep_suffix: true }
    values: { story: shorter-than-its-log }
    expect: safe
  - cell: suffix-dropped
    rules: { snapshot_install_keep_suffix: false }
    values: { story: shorter-than-its-log }
    expect: { violates: [linearizable, lost-commits, leader-completeness, state-machine-safety, commit-monotonic, log-matching] }
