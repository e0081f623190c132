# What `ask --store` runs for a question. A target is a scenario of suites/black-box, or one of its cells.
# Of several targets, the first one that the store can run is taken. A question with a scenario of its own name needs no line.

# Scenarios with the same fault on different nodes. A count in the question, such as "two nodes", chooses among their rows.
families:
  - [one-of-three-down, unavailability-during-election, majority-down, restart-all-recovers]
  - [power-loss-whole-rack, correlated-failure-3-of-5]
  - [amnesia-one-of-three, amnesia-majority]
  - [restore-one-node-from-old-copy, restore-from-backup-all]
  - [disk-full-leader]

# A role in a question must be the one that the rows hit. These scenarios involve both roles, so a question may name either.
both-roles: [leader-transfer, partial-three-node-chain, omni-quorum-loss, config-change-in-partition, rolling-restart, rolling-upgrade]

# Questions that name no fault, and the rows that decide them. index-cues.yaml has their words. `when` goes into the closing sentence.
broad:
  - id: lost-writes
    concern: lost-writes
    title: { en: "Can acknowledged writes be lost?", zh: "已确认的写入会丢失吗？" }
    rows:
      - &crash { id: unavailability-during-election/leader, when: { en: the leader crashed, zh: leader 崩溃 } }
      - &cut-off { id: minority-leader-writes/leader, when: { en: the leader was cut off, zh: leader 被隔离 } }
      - &pause { id: zombie-leader-resume/leader, when: { en: the leader was paused, zh: leader 被暂停 } }
      - &all-killed { id: restart-all-recovers/all, when: { en: all nodes were killed, zh: 所有节点被杀 } }
      - &majority-power { id: correlated-failure-3-of-5/majority, when: { en: a majority lost power, zh: 多数节点断电 } }
      - &all-power { id: power-loss-whole-rack/all, when: { en: all nodes lost power, zh: 所有节点断电 } }
  - id: stale-reads
    concern: stale-reads
    title: { en: "Can reads be stale?", zh: "会读到旧数据吗？" }
    rows:
      - &follower-reads { id: read-lagging-follower/follower, when: { en: a follower was cut off, zh: follower 被隔离 } }
      - { id: read-local-deposed-leader/leader, when: { en: the leader was cut off, zh: leader 被隔离 } }
      - *pause
      - &restart-reads { id: reads-after-restart/all, when: { en: all nodes restarted, zh: 所有节点重启 } }
  - id: linearizable
    concern: linearizability
    title: { en: "Is the store linearizable?", zh: "这个存储是线性一致的吗？" }
    rows:
      - *follower-reads
      - id: read-local-deposed-leader/leader
        when: { en: clients read at a leader that was cut off, zh: 客户端读被隔离的 leader }
      - *pause
      - *restart-reads
      - *crash
      - *cut-off
      - *all-killed
      - *majority-power
      - *all-power
  - id: failover-time
    concern: failover-time
    title: { en: "How long does a failover take?", zh: "故障切换需要多久？" }
    rows: [*crash, *cut-off, *pause]

# The scenario answers the question.
same:
  cas-unknown: [ghost-write]
  dual-leader-service: [read-local-deposed-leader]
  duplicate-request-proxy: [retry-duplicate]
  follower-read: [read-lagging-follower]
  fsync-matrix: [power-loss-whole-rack]
  leader-change-instant: [unavailability-during-election]
  leader-crash-points: [unavailability-during-election]
  leader-loses-majority: [minority-leader-writes]
  partition-matrix: [minority-leader-writes]
  real-etcd: [read-lagging-follower]
  rolling-upgrade-mixed-rules: [rolling-upgrade]
  single-node-isolated: [rejoin-term-inflation]
  t-split-brain: [minority-leader-writes]
  ttl-lease-clock: [ttl-lease-clock]
  uncommitted-on-election: [unavailability-during-election]

# The question compares settings of a rule of Raft. The scenario shows the harm if a store gets that rule wrong.
rule:
  ack-before-commit: [minority-leader-writes]
  append-truncate-always: [message-loss-dup-reorder]
  applied-index-durability: [power-loss-whole-rack]
  apply-before-commit: [minority-leader-writes]
  commit-quorum-arithmetic: [even-cluster-2-2-split, minority-leader-writes]
  compact-before-durable: [snapshot-crash-atomicity, power-loss-whole-rack]
  config-effective-when: [config-change-in-partition]
  consistency-check-off: [minority-leader-writes]
  current-term-lost: [voted-for-lost, power-loss-whole-rack]
  dedup-table-durability: [retry-duplicate]
  delayed-vote-reply: [message-loss-dup-reorder]
  dirsync-rename: [power-loss-whole-rack]
  election-restriction: [correlated-failure-3-of-5/one]
  figure7-who-can-win: [correlated-failure-3-of-5/one]
  figure8-old-term-commit: [cascading-gc-pauses]
  flexible-quorums: [even-cluster-2-2-split]
  follower-commit-cap: [minority-leader-writes]
  follower-read-after-partition-heal: [read-lagging-follower]
  hard-state-torn: [wal-torn-tail]
  herd-of-elections: [unavailability-during-election]
  initial-role-candidate: [crash-loop]
  jitter-election-equal-logs: [rejoin-term-inflation]
  joint-crash-middle: [config-change-in-partition]
  leader-parallel-disk-write: [slow-disk-leader/leader]
  learner-promote-behind: [add-empty-server]
  lease-without-stickiness: [lease-read-clock, read-local-deposed-leader]
  log-1-2-vs-1-3: [minority-leader-writes]
  log-not-persisted: [restart-all-recovers]
  log-repair-figure7: [minority-leader-writes]
  mixed-fsync-minority: [correlated-failure-3-of-5/one]
  next-index-corrupted: []
  noop-commit-lag: [reads-after-restart]
  old-leader-commits-old-entry: [zombie-leader-resume]
  omni-constrained-election: [omni-quorum-loss, partial-three-node-chain]
  one-leader-per-term: [minority-leader-writes]
  overlapping-config-changes: [config-change-in-partition]
  pre-vote-conditions: [rejoin-term-inflation]
  pre-vote-liveness-hole: [omni-quorum-loss, partial-three-node-chain]
  prevote-leader-self: [partial-three-node-chain]
  prevote-lower-term-stuck: [rejoin-term-inflation]
  prevote-mixed-upgrade: [rejoin-term-inflation]
  read-index-new-leader-noop: [reads-after-restart]
  read-index-unconfirmed: [read-local-deposed-leader]
  read-mode-matrix: [read-local-deposed-leader]
  read-without-wait-apply: [read-lagging-follower]
  removed-node-still-acks: [removed-server-disrupts]
  restart-role: [crash-loop]
  retry-put-aba: [retry-duplicate, ghost-write]
  session-expiry: [retry-duplicate]
  session-monotonic-reads: [read-lagging-follower]
  simultaneous-candidates: [unavailability-during-election]
  single-server-change-bug: [config-change-in-partition]
  snapshot-contents: [snapshot-lagging-follower]
  snapshot-during-config-change: [add-empty-server]
  snapshot-of-uncommitted: [snapshot-lagging-follower]
  split-vote-fixed-timeout: [unavailability-during-election]
  stale-append-reply: [message-loss-dup-reorder]
  stale-snapshot-install: [snapshot-transfer-interrupted, snapshot-lagging-follower]
  stranded-higher-term: [rejoin-term-inflation]
  term-check-off: [zombie-leader-resume]
  term-jump: [rejoin-term-inflation]
  vote-compare-rule: [correlated-failure-3-of-5/one]
  vote-self-first: [unavailability-during-election]
  voted-for-lost: [voted-for-lost, amnesia-one-of-three/follower]
  witness-two-plus-one: []

# No experiment from outside answers the question. The scenario is about the same subject, so it is named and not run.
related:
  backup-from-minority: [read-lagging-follower]
  batching-pipelining: []
  bitrot-state: [snapshot-corrupt, wal-bitflip-middle]
  byzantine-minority: []
  client-network-fault: [ghost-write]
  cluster-size-cost: []
  course-solution: []
  crash-kinds: [power-loss-whole-rack]
  double-bootstrap: []
  dueling-proposers: []
  election-timeout-choice: [unavailability-during-election]
  even-vs-odd-cost: [even-cluster-2-2-split]
  fewer-elections: [rejoin-term-inflation]
  force-new-cluster: [majority-down]
  invariants-soak: [cascading-gc-pauses]
  ip-reuse: [new-address, cloned-node-same-id]
  leader-priority: [leader-transfer]
  membership-direct-vs-joint: [config-change-in-partition]
  min-cluster-size: [one-of-three-down/follower]
  multi-raft-scaling: []
  nondeterministic-apply: []
  nwr-quorum: [minority-leader-writes]
  nwr-with-leader: [minority-leader-writes]
  packet-corruption: [message-loss-dup-reorder]
  partial-five-pendants: [partial-three-node-chain]
  paxos-chosen-not-read: [ghost-write]
  poison-entry: [crash-loop]
  primary-backup-failover: [minority-leader-writes]
  read-throughput: [read-lagging-follower]
  real-ceph-mon: [minority-leader-writes]
  real-mariadb: [minority-leader-writes]
  real-raft-stores: [power-loss-whole-rack]
  real-redis: [minority-leader-writes]
  real-zookeeper: [read-lagging-follower]
  shard-migration: []
  shrink-5-to-3-with-2-down: [replace-node-order]
  single-leader-bottleneck: []
  single-server-change: [add-empty-server]
  slow-follower-memory: [slow-disk-leader/follower]
  snapshot-blocking: [snapshot-crash-atomicity]
  snapshot-interval: [snapshot-lagging-follower]
  snapshot-treadmill: [snapshot-lagging-follower]
  sync-all-replication: [one-of-three-down/follower]
  t-cap: [majority-down]
  t-client-protocol: [retry-duplicate]
  t-election: [unavailability-during-election]
  t-ha: [unavailability-during-election]
  t-linearizability: [read-local-deposed-leader]
  t-membership: [add-empty-server]
  t-snapshot: [snapshot-lagging-follower]
  two-clusters-one-id: []
  two-phase-commit-blocks: []
  votes-needed: [majority-down]
  write-via-follower: []
  zombie-member-rejoins: [removed-server-disrupts]
