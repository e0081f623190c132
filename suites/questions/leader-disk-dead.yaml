# The leader's disk hangs. A follower writes an entry and acknowledges it, but has not applied it yet. Then the leader
# fails.
# What must be seen: no write is acknowledged before two disks have it. If the leader counts the copy in its memory, a
# write is lost.
version: 1
name: leader-disk-dead
question:
  group: D
  asked: [S0-171]
  zh: "那如果leader磁盘坏了，又收到另一个follower的OK，但是这个follower还没有成功apply，怎么办？"
  en: "The leader's disk breaks after a follower's OK has arrived, and that follower has not applied yet: what now?"
  answer:
    zh: "leader 的磁盘损坏时，写入能否提交只看有几份已经落盘，与是否 apply 无关。三个节点里 leader 自己没落盘，只有一个 follower 落盘，就还没有多数，不能确认；另一个 follower 也落盘后才可以。这样的 leader 会不会被换掉取决于实现：它得停止心跳或者退出。etcd 会这样做，于是发生切换。"
    en: "When the leader's disk breaks, a write is committed only if a majority has durable copies, whether or not they have applied it. With three nodes, one durable copy on a follower is not yet a majority if the leader's copy is not durable. The write cannot be acknowledged until the second follower has a durable copy too. Whether such a leader is replaced depends on the implementation: it must stop its heartbeats or exit. etcd does, and fails over."
  why:
    zh: |
      leader 可以在自己落盘之前发送，也可以不靠自己的磁盘而靠两个 follower 提交，但不能把只在内存里的
      那份算进去。
      若提前把自己算进去，leader 掉电丢了它再回来，就能和落后的节点一起选出没有这条日志的 leader。
      leader 若彻底死了，有这条日志的 follower 会当选；它还没 apply，等新 term 的日志提交后再 apply 即
      可。
    en: |
      A leader may send an entry before its own copy is durable. It may also commit with two followers and
      without its own disk. But it must not count a copy that is only in its memory.
      Suppose that the leader counts itself too early, loses the entry in a power failure, and comes
      back. Together with a lagging node, it can then elect a leader that lacks the entry.
      If the leader never comes back, the follower with the entry wins. It does not matter that this follower
      had not applied the entry. It applies the entry once an entry of the new term is committed.
  sources: ["thesis 10.2.1"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false, leader_disk: parallel }
procedures:
  # n1 never comes back. Only n2 can be the next leader.
  gone:
    steps:
      - power-loss: n1
      - heal: n2 <-> n3
      - release: n2
      # n3 cannot win the election, but n2 can.
      - repeat: 4
        do:
          - campaign: { node: n3, expect: any }
          - wait: term(n2) = term(n3)
            within: 100ms
            else: []
      - assert: role(n3) = candidate and term(n2) >= 2
      - elect: n2
      - put: { at: n2, key: y, value: 2, expect: ok }
      - get: { at: n2, key: x }
  # n1 comes back without the entry, and reaches the other node that lacks it.
  back:
    steps:
      - power-loss: n1
      - release: n2
      - isolate: n2
      - heal: n1 <-> n3
      - start: n1
      - elect: n3
      - put: { at: n3, key: y, value: 2, expect: ok }
      - get: { at: n3, key: x }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: k, value: 0, expect: ok }
  - wait: commit(n2) = 1 and commit(n3) = 1
  - isolate: n3
  - hold-fsync: n1
  - hold-at: { node: n2, point: after_commit_before_apply }
  - begin: { put: { at: n1, key: x, value: 1 }, as: w }
  - wait: log(n2) = [1, 1]
  - wait: acked(w)
    within: 200ms
    else:
      - assert: pending(w)
  - call: ${{ then }}
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: gone-after-fsync
    rules: { leader_counts_self: after_fsync }
    values: { then: gone }
    expect: safe
  - cell: gone-immediately
    rules: { leader_counts_self: immediately }
    values: { then: gone }
    expect: safe
  - cell: back-after-fsync
    rules: { leader_counts_self: after_fsync }
    values: { then: back }
    expect: safe
  - cell: back-immediately
    rules: { leader_counts_self: immediately }
    values: { then: back }
    expect: { violates: [lost-commits, linearizable, leader-completeness, state-machine-safety] }
