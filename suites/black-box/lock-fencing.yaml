# Each holder of a lock stands still between its two writes. If the lock expires meanwhile, only a fencing token stops the second write.
version: 1
name: lock-fencing
scenario:
  topic: clocks
  en: Is it safe if the holder of a lock pauses?
  zh: 锁的持有者停顿时，安全吗？
workload: { kind: lock, keys: 2, hold: 3 failovers }
steps:
  - wait: 4 failovers
    label: fault
  - wait: 4 failovers
    label: healed
matrix:
  - cell: holder
    situation:
      en: The holder of a lock pauses for three failover times between two writes
      zh: 锁的持有者在两次写入之间停顿三倍的故障切换时间
      brief: true
