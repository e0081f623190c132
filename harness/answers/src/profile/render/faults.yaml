# What the summary of a profile knows about the rows.

# The row that measures a failover.
failover-row: unavailability-during-election/leader

# The faults within the fault model, each with its questions or single rows. Those that an operator expects first come first.
kinds:
  - en: leader crash
    zh: leader 崩溃
    rows: [unavailability-during-election, crash-loop, ttl-lease-clock/failover, isolation-in-failover]
  - en: power loss
    zh: 断电
    rows: [power-loss-whole-rack, correlated-failure-3-of-5, single-node-durability, wal-torn-tail, fsync-eio/then-power-loss]
  - en: network partition
    zh: 网络分区
    rows: [asymmetric-link, even-cluster-2-2-split, flapping-link, minority-leader-writes, network-half-open, omni-quorum-loss,
      partial-three-node-chain, read-lagging-follower, read-local-deposed-leader, rejoin-term-inflation]
  - en: node crash
    zh: 节点崩溃
    rows: [one-of-three-down, majority-down, first-start-crash, node-rejoin-catchup, snapshot-lagging-follower, snapshot-crash-atomicity,
      snapshot-transfer-interrupted]
  - en: restart
    zh: 重启
    rows: [rolling-restart, restart-all-recovers, reads-after-restart]
  - en: process pause
    zh: 进程暂停
    rows: [cascading-gc-pauses, zombie-leader-resume, ghost-write, lock-fencing]
  - en: full disk
    zh: 磁盘写满
    rows: [disk-full-leader]
  - en: disk failure
    zh: 磁盘故障
    rows: [fsync-eio, leader-disk-dead, read-only-fs]
  - en: slow disk
    zh: 磁盘变慢
    rows: [slow-disk-leader]
  - en: slow or lossy network
    zh: 网络延迟或丢包
    rows: [message-loss-dup-reorder, wan-deployment]
  - en: resource exhaustion
    zh: 资源耗尽
    rows: [cpu-starvation, fd-and-connection-exhaustion, memory-exhaustion]
  - en: partition with a slow clock
    zh: 分区且时钟变慢
    rows: [lease-read-clock]
  - en: clock jump
    zh: 时钟跳变
    rows: [clock-jump-forward-back, ttl-lease-clock/jump]
  - en: membership change
    zh: 成员变更
    rows: [add-empty-server, config-change-in-partition, remove-leader-step-down, removed-server-disrupts, replace-node-order]
  - en: upgrade
    zh: 升级
    rows: [rolling-upgrade]
  - en: restore of a backup
    zh: 恢复备份
    rows: [restore-own-backup]
  - en: leader transfer
    zh: leader 转移
    rows: [leader-transfer]
  - en: new address
    zh: 地址变更
    rows: [new-address]
  - en: large values
    zh: 大 value
    rows: [big-value]
  - en: concurrent transactions
    zh: 并发事务
    rows: [isolation-levels]
