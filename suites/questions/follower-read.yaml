# A client reads at a follower in three cases: a message is late, there is no leader, or the leader was deposed.
# What must be seen: a follower that answers from its local state returns a stale value. A follower that asks a confirmed leader
# does not.
version: 1
name: follower-read
question:
  group: E
  asked: [S0-056, S0-058, S0-197, S0-199, S0-215, S1-034]
  zh: "从节点能否处理读请求？"
  en: "Can a follower serve reads?"
  answer:
    zh: "follower 直接读本地副本是不安全的，没有故障也会读到旧值。用 ReadIndex 的 follower 读是安全的：向 leader 要一个经过确认的 read index，等自己应用到那里再回答。"
    en: "Reading from a follower's local copy is unsafe: it returns stale values, even without any fault. A follower read with ReadIndex is safe. The follower asks the leader for a read index that the leader has confirmed, waits until it has applied up to that index, and then answers."
  why:
    zh: |
      leader 给出 read index 之前要确认自己仍是 leader，并且在本 term 提交过日志；否则 follower 得到的
      是被取代的 leader 的旧位置。
      这样数据的读取分散到了 follower，leader 只做确认，可以成批。联系不上已确认的 leader 时，只能等待
      或让客户端去别处。
    en: |
      Before the leader returns an index, it confirms that it is still the leader and has committed an entry
      in its term. Otherwise the follower gets the old index of a deposed leader.
      The followers then do the reading, and the leader only confirms, in batches. If no confirmed leader can
      be reached, the read waits or goes to another node.
  sources: ["thesis 6.4"]
system:
  use: raftkv
  nodes: 5
  data: memory
  rules: { preset: paper, election_timer: manual, heartbeat_interval: 20ms }
procedures:
  late-entry:
    steps:
      - hold-messages: { type: append-entries, to: n3 }
        label: entries
      - put: { at: n1, key: x, value: 2, expect: ok }
      - begin: { get: { at: n3, key: x }, as: r }
      - wait: acked(r)
        within: 150ms
        else: []
      - assert: applied(n3) < applied(n1)
      - release-messages: entries
      - wait: acked(r)
      - get: { at: n3, key: x, expect: ok }
  # n3 cannot ask a leader. It gives no answer instead of a stale one.
  no-leader:
    steps:
      - cut: n1 <-> n3
      - put: { at: n1, key: x, value: 2, expect: ok }
      - get: { at: n3, key: x, timeout: 250ms }
  # n3 asks n1, which the three others have deposed. Neither n3 nor n1 knows that.
  deposed-leader:
    steps:
      - partition: [[n1, n3], [n2, n4, n5]]
      - campaign: n2
      - wait: role(n2) = leader@2 and role(n1) = leader@1 and term(n3) = 1
      - put: { at: n2, key: x, value: 2, expect: ok }
      - get: { at: n3, key: x, timeout: 250ms }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 1, expect: ok }
  - wait: applied(n3) = applied(n1)
  - get: { at: n3, key: x, expect: ok, sees: 1 }
  - call: ${{ where }}
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: read-index-behind-a-late-entry
    rules: { read_mode: follower_read_index }
    values: { where: late-entry }
    expect: safe
  - cell: local-behind-a-late-entry
    rules: { read_mode: follower_local }
    values: { where: late-entry }
    expect: { violates: [linearizable] }
  - cell: read-index-without-a-leader
    rules: { read_mode: follower_read_index }
    values: { where: no-leader }
    expect: safe
  - cell: local-without-a-leader
    rules: { read_mode: follower_local }
    values: { where: no-leader }
    expect: { violates: [linearizable] }
  - cell: read-index-of-a-deposed-leader
    rules: { read_mode: follower_read_index }
    values: { where: deposed-leader }
    expect: safe
  # The leader has to be confirmed for each read. It is not enough to believe that it is the leader.
  - cell: unconfirmed-read-index-of-a-deposed-leader
    rules: { read_mode: follower_read_index, read_index_confirm: none }
    values: { where: deposed-leader }
    expect: { violates: [linearizable] }
