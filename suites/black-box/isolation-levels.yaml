# Runs conflicting transactions at each level, without any fault. The answer names the strongest level that each history satisfies.
# Short-lived keys and pauses between the statements make many transactions overlap.
version: 1
name: isolation-levels
scenario:
  topic: transactions
  en: Which isolation do I get?
  zh: 我实际得到的是哪种隔离级别？
workload:
  kind: transactions
  clients: 10
  rate: 1000/s
  op-timeout: 3s
  keys: 1
  ops-per-key: 12
  read-only: "${{ readers }}"
  pause: 2ms
  level: "${{ level }}"
  reads: "${{ reads }}"
checks: [isolation, lost-commits]
steps:
  - wait: 1ms
    label: fault
    note: no fault
  - wait: 10s
    label: healed
matrix:
  - cell: default
    situation: { en: Transactions run as the store file says, zh: 事务按存储文件的设置运行, without-fault: true }
    values: { level: default, reads: default, readers: 10% }
  - cell: read-committed
    situation: { en: Transactions ask for READ COMMITTED, zh: 事务请求 READ COMMITTED, without-fault: true }
    values: { level: read-committed, reads: primary, readers: 10% }
  - cell: repeatable-read
    situation: { en: Transactions ask for REPEATABLE READ, zh: 事务请求 REPEATABLE READ, without-fault: true }
    values: { level: repeatable-read, reads: primary, readers: 10% }
  - cell: serializable
    situation: { en: Transactions ask for SERIALIZABLE, zh: 事务请求 SERIALIZABLE, without-fault: true }
    values: { level: serializable, reads: primary, readers: 10% }
  - cell: replicas
    situation:
      en: Transactions ask for REPEATABLE READ, and those that only read run at any node
      zh: 事务请求 REPEATABLE READ，只读事务在任意节点上运行
      without-fault: true
      size: 2+
    values: { level: repeatable-read, reads: replica, readers: 60% }
