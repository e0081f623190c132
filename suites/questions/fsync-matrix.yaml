# The cells differ in when a write is synced to disk, and in how the node fails: its process is killed, or it loses power.
# What must be seen: a killed process loses nothing in any row. Without a sync, a power failure loses acknowledged writes.
version: 1
name: fsync-matrix
question:
  group: D
  asked: [S0-068, S0-069, S0-072, S1-032, S0-136]
  zh: "解释一下 WAL，必须在事务前落盘吗？如果缓存的日志丢失了怎么办？"
  en: "Must the log be on disk before a write is acknowledged, and what if buffered records are lost?"
  answer:
    zh: "日志还没落盘就把节点的确认计入多数派是不安全的。落盘的时机是：follower 在回复之前，leader 在把自己算进去之前。只在缓存里的，掉电就没了，承诺也就没了。"
    en: "Counting a node's acknowledgement before its log is on disk is unsafe. A follower must sync before it replies, and the leader before it counts itself. A power failure loses records that are only buffered, and that breaks the node's promise."
  why:
    zh: |
      kill -9 不丢页缓存，所以各种 fsync 设置都能通过；只有掉电才能区分。定期 fsync 或从不 fsync 在多
      数节点一起掉电时会丢掉上次 fsync 之后的写，只掉一个也可能丢。
      新建的段文件和改名之后还要 fsync 目录，否则掉电后整个文件可能不见。
      Redis 的 appendfsync everysec、NATS JetStream 默认的定期 fsync 就是“定期”这一行。代价是延迟，用
      组提交（group commit）分摊。
    en: |
      kill -9 keeps the page cache, so every fsync setting passes that test. Only a power failure shows the
      difference. Suppose that nodes sync at intervals, or never. If a majority loses power, the writes since
      the last sync are lost. This may also happen if only one node loses power.
      After you create a segment or rename a file, you must sync the directory too. Otherwise the whole file
      may be missing.
      Redis's appendfsync everysec and the sync interval of NATS JetStream are examples of syncing at
      intervals. The price of syncing is latency, and group commit shares that cost among writes.
  sources: ["thesis 3.8 and 10.2.1", "etcd issue 6368", "Jepsen: NATS 2.12.1"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false }
procedures:
  kill:
    takes: [nodes]
    steps:
      - kill: nodes
  power-loss:
    takes: [nodes]
    steps:
      - power-loss: nodes
  # n3 lacks x. n2 completed the majority for x. n2 goes down and comes back, and n1 is gone.
  needed-copy:
    steps:
      - isolate: n3
      - put: { at: n1, key: x, value: 1, expect: ok }
      - wait: log(n2) = [1, 1]
      - call: ${{ crash }}
        with: { nodes: n2 }
      - kill: n1
      # Do not heal the dead node's links. Data that its kernel has not sent yet would still arrive.
      - heal: n2 <-> n3
      - start: n2
      # n2 gets the request of n3, and may or may not vote for it.
      - repeat: 10
        until: term(n2) = term(n3)
        do:
          - campaign: { node: n3, expect: any }
          - wait: event(n3, vote, to = n3)
          - wait: term(n2) = term(n3)
            within: 150ms
            else: []
      - let: { t: term(n3) }
      - if: voted_for(n2) = t/n3
        then:
          - wait: role(n3) = leader@t
          - put: { at: n3, key: y, value: 1, expect: ok }
          - get: { at: n3, key: x }
  # All nodes go down at once.
  all:
    steps:
      - put: { at: n1, key: x, value: 1, expect: ok }
      - wait: log(n2) = [1, 1] and log(n3) = [1, 1]
      - call: ${{ crash }}
        with: { nodes: nodes() }
      - start: nodes()
      # n1 sent x to the others while it wrote x to its own disk, so n1 may be the node that lacks it.
      - elect: [n1, n2]
      - let: { L: leader() }
      - put: { at: L, key: y, value: 1, expect: ok }
      - get: { at: L, key: x }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: k, value: 1, expect: ok }
  - wait: log(n2) = [1] and log(n3) = [1]
  - call: ${{ story }}
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: before-ack-one-killed
    rules: { fsync: before_ack }
    values: { story: needed-copy, crash: kill }
    expect: safe
  - cell: before-ack-one-without-power
    rules: { fsync: before_ack }
    values: { story: needed-copy, crash: power-loss }
    expect: safe
  - cell: before-ack-all-killed
    rules: { fsync: before_ack }
    values: { story: all, crash: kill }
    expect: safe
  - cell: before-ack-all-without-power
    rules: { fsync: before_ack }
    values: { story: all, crash: power-loss }
    expect: safe
  - cell: interval-one-killed
    rules: { fsync: "interval:1000ms" }
    values: { story: needed-copy, crash: kill }
    expect: safe
  - cell: interval-one-without-power
    rules: { fsync: "interval:1000ms" }
    values: { story: needed-copy, crash: power-loss }
    expect: { violates: [lost-commits, linearizable, leader-completeness, state-machine-safety, log-matching, vote-once, election-safety] }
  - cell: interval-all-killed
    rules: { fsync: "interval:1000ms" }
    values: { story: all, crash: kill }
    expect: safe
  - cell: interval-all-without-power
    rules: { fsync: "interval:1000ms" }
    values: { story: all, crash: power-loss }
    expect: { violates: [lost-commits, linearizable, leader-completeness, state-machine-safety, log-matching, vote-once, election-safety] }
  - cell: never-one-killed
    rules: { fsync: never }
    values: { story: needed-copy, crash: kill }
    expect: safe
  - cell: never-one-without-power
    rules: { fsync: never }
    values: { story: needed-copy, crash: power-loss }
    expect: { violates: [lost-commits, linearizable, leader-completeness, state-machine-safety, log-matching, vote-once, election-safety] }
  - cell: never-all-killed
    rules: { fsync: never }
    values: { story: all, crash: kill }
    expect: safe
  - cell: never-all-without-power
    rules: { fsync: never }
    values: { story: all, crash: power-loss }
    expect: { violates: [lost-commits, linearizable, leader-completeness, state-machine-safety, log-matching, vote-once, election-safety] }
