# The menus of `ask --browse`: what broke, then what you want to know. Each question is in one place at least.
wishes:
  leaders: { en: "Why do its elections go wrong?", zh: "为什么选举不正常？" }
  answers: { en: "Why is its data lost or wrong?", zh: "为什么数据丢了或者不对？" }
  progress: { en: "Why is it stuck, slow or crashing?", zh: "为什么卡住、变慢或者崩溃？" }
  data: { en: "Is data lost or wrong?", zh: "数据会丢失或出错吗？" }
  service: { en: "Does the service go on?", zh: "服务还能继续吗？" }
  reads: { en: "Are reads up to date?", zh: "读到的是最新值吗？" }
  repair: { en: "What do I do, and how does it recover?", zh: "该怎么做，怎样恢复？" }
  test: { en: "How do I test it?", zh: "怎样测试？" }
  size: { en: "How many machines, and where?", zh: "要几台机器，放在哪里？" }
  speed: { en: "How does it get faster?", zh: "怎样更快？" }
  raft: { en: "How does Raft work?", zh: "Raft 是怎样工作的？" }
  theory: { en: "What does the theory say?", zh: "理论是怎么说的？" }
  designs: { en: "Which other designs are there?", zh: "还有哪些别的方案？" }
  stores: { en: "What do real stores do?", zh: "真实的系统是怎么做的？" }
troubles:
  - name: nodes
    title: { en: "Machines crash, pause or restart", zh: "机器宕机、卡住或重启" }
    wishes:
      - name: data
        questions: [leader-crash-points, uncommitted-on-election, leader-change-instant, election-restriction,
          figure7-who-can-win, old-leader-commits-old-entry, ghost-write, power-loss-whole-rack, restart-all-recovers,
          voted-for-lost, zombie-leader-resume, primary-backup-failover, log-1-2-vs-1-3, paxos-chosen-not-read,
          isolation-in-failover]
      - name: service
        questions: [one-of-three-down, majority-down, unavailability-during-election, correlated-failure-3-of-5,
          cascading-gc-pauses, cpu-starvation, slow-follower-memory, poison-entry, two-phase-commit-blocks,
          sync-all-replication, stranded-higher-term, rolling-restart, crash-loop, memory-exhaustion]
      - name: reads
        questions: [reads-after-restart, read-lagging-follower, read-index-new-leader-noop, majority-down]
      - name: repair
        questions: [node-rejoin-catchup, snapshot-lagging-follower, snapshot-treadmill, log-repair-figure7,
          restart-role, replace-node-order, shrink-5-to-3-with-2-down, force-new-cluster, first-start-crash, t-paxos-recovery]
  - name: network
    title: { en: "The network is cut, slow or unreliable", zh: "网络断开、变慢或不稳定" }
    wishes:
      - name: data
        questions: [t-split-brain, minority-leader-writes, dual-leader-service, partition-matrix,
          message-loss-dup-reorder, packet-corruption, config-change-in-partition, snapshot-transfer-interrupted,
          stale-snapshot-install, delayed-vote-reply, stale-append-reply]
      - name: service
        questions: [single-node-isolated, leader-loses-majority, even-cluster-2-2-split, asymmetric-link,
          network-half-open, partial-three-node-chain, partial-five-pendants, omni-quorum-loss,
          omni-constrained-election, pre-vote-liveness-hole, prevote-leader-self, prevote-lower-term-stuck,
          flapping-link]
      - name: reads
        questions: [read-local-deposed-leader, read-index-unconfirmed, follower-read-after-partition-heal,
          lease-without-stickiness, real-etcd]
      - name: repair
        questions: [fewer-elections, rejoin-term-inflation, jitter-election-equal-logs, pre-vote-conditions,
          wan-deployment]
  - name: disk
    title: { en: "A disk is full, slow, damaged or wiped", zh: "磁盘写满、变慢、损坏或被清空" }
    wishes:
      - name: data
        questions: [amnesia-one-of-three, amnesia-majority, leader-disk-dead, log-tail-truncated, wal-torn-tail,
          wal-bitflip-middle, hard-state-torn, snapshot-corrupt, bitrot-state, fsync-eio, fsync-matrix,
          mixed-fsync-minority, single-node-durability, current-term-lost, next-index-corrupted]
      - name: service
        questions: [disk-full-leader, slow-disk-leader, read-only-fs, term-jump]
      - name: repair
        questions: [restore-own-backup, restore-from-backup-all, restore-one-node-from-old-copy, backup-from-minority, force-new-cluster]
  - name: clock
    title: { en: "A clock is wrong, or a timer runs out", zh: "时钟不准，或者定时器到期" }
    wishes:
      - name: data
        questions: [lock-fencing, ttl-lease-clock, session-expiry]
      - name: service
        questions: [clock-jump-forward-back, election-timeout-choice, split-vote-fixed-timeout, herd-of-elections]
      - name: reads
        questions: [lease-read-clock, lease-without-stickiness]
  - name: client
    title: { en: "A client times out, retries or misbehaves", zh: "客户端超时、重试或行为异常" }
    wishes:
      - name: data
        questions: [client-network-fault, cas-unknown, retry-duplicate, retry-put-aba, duplicate-request-proxy,
          dedup-table-durability, session-expiry, shard-migration, isolation-levels]
      - name: service
        questions: [big-value, fd-and-connection-exhaustion, write-via-follower]
      - name: reads
        questions: [follower-read, session-monotonic-reads, read-mode-matrix, read-without-wait-apply]
  - name: change
    title: { en: "You add, remove, copy or upgrade machines", zh: "增删、复制或升级机器" }
    wishes:
      - name: data
        questions: [membership-direct-vs-joint, single-server-change-bug, overlapping-config-changes,
          joint-crash-middle, config-effective-when, snapshot-during-config-change, removed-node-still-acks,
          cloned-node-same-id, double-bootstrap, two-clusters-one-id, ip-reuse, new-address, rolling-upgrade, rolling-upgrade-mixed-rules]
      - name: service
        questions: [add-empty-server, learner-promote-behind, remove-leader-step-down, removed-server-disrupts,
          zombie-member-rejoins, prevote-mixed-upgrade, leader-priority, rolling-restart]
      - name: repair
        questions: [t-membership, single-server-change, replace-node-order, leader-transfer, t-shard-migration,
          t-schema-change]
  - name: code
    title: { en: "Your own Raft leaves out a rule", zh: "自己实现的 Raft 少了一条规则" }
    wishes:
      - name: data
        questions: [ack-before-commit, append-truncate-always, commit-quorum-arithmetic, consistency-check-off,
          figure8-old-term-commit, follower-commit-cap, log-not-persisted, applied-index-durability, dirsync-rename,
          compact-before-durable, snapshot-contents, snapshot-crash-atomicity, snapshot-of-uncommitted,
          nondeterministic-apply, term-check-off, vote-compare-rule, one-leader-per-term, byzantine-minority]
      - name: service
        questions: [initial-role-candidate, vote-self-first, simultaneous-candidates, noop-commit-lag,
          dueling-proposers]
      - name: reads
        questions: [apply-before-commit, read-index-unconfirmed, read-index-new-leader-noop, read-without-wait-apply]
      - name: test
        questions: [course-solution, invariants-soak, crash-kinds, t-simulation, t-proof-vs-experiment,
          t-how-to-benchmark, t-industrial-raft]
  - name: symptom
    title: { en: "Your own store misbehaves, and you do not know why", zh: "自己的存储表现异常，但不知道原因" }
    wishes:
      - name: leaders
        questions: [endless-elections, unstable-leader, no-failover, two-leaders-seen, old-leader-stays, outdated-node-elected]
      - name: answers
        questions: [acknowledged-write-gone, data-gone-after-restart, reads-return-old-values, write-applied-twice, wrong-reply,
          replicas-diverge, committed-entry-overwritten, minority-acknowledges-writes, snapshots-break-state]
      - name: progress
        questions: [commit-index-stuck, follower-never-catches-up, stalls-despite-majority, requests-hang, node-deadlocks,
          restart-fails, endless-snapshots, membership-change-fails, slow-writes, memory-keeps-growing]
      - name: test
        questions: [test-fails-rarely]
  - name: nothing
    title: { en: "Nothing: you plan or learn", zh: "什么都没坏：在做规划或学习" }
    wishes:
      - name: size
        questions: [min-cluster-size, cluster-size-cost, even-vs-odd-cost, votes-needed, flexible-quorums,
          witness-two-plus-one, wan-deployment, t-ha, t-sharding, t-multi-raft]
      - name: speed
        questions: [batching-pipelining, leader-parallel-disk-write, read-throughput, single-leader-bottleneck,
          multi-raft-scaling, snapshot-blocking, snapshot-interval]
      - name: raft
        questions: [t-what-is-raft, t-raft-parts, t-raft-flow, t-roles, t-term, t-election, t-who-may-campaign,
          t-quorum, t-heartbeat, t-pre-vote,
          t-messages, t-log-structure, t-commit-vs-applied, t-snapshot, t-client-protocol, t-request-fields, t-kv-path,
          t-kv-design, t-raft-strengths, t-raft-shortcomings]
      - name: theory
        questions: [t-ds-basics, t-cap, t-flp, t-safety-liveness, t-linearizability, t-consistency-models,
          t-consensus-properties, t-consensus-vs-consistency, t-consensus-vs-tx, t-replicated-log, t-byzantine, t-rpc]
      - name: designs
        questions: [t-raft-vs-paxos, t-pbft, t-2pc, nwr-quorum, nwr-with-leader, t-other-means, t-weak-protocols, t-lsm]
      - name: stores
        questions: [real-etcd, real-zookeeper, real-redis, real-mariadb, real-ceph-mon, real-raft-stores, t-etcd,
          t-zookeeper, t-redis, t-redis-log, t-raft-vs-mysql, t-raft-projects, t-paxos-projects, t-registry]
