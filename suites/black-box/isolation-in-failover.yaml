# Cuts the leader off under conflicting transactions, so that it can go on committing while the others replace it. It then crashes, and
# comes back. A share of the transactions has keys of its own, so that a lost commit shows.
version: 1
name: isolation-in-failover
scenario:
  topic: transactions
  en: Does the isolation level hold in a failover?
  zh: 故障切换期间，隔离级别还成立吗？
workload: { kind: transactions, rate: 100/s, op-timeout: 3s, keys: 1, ops-per-key: 32, write-once: 10%, pause: 2ms, level: "${{ level }}" }
checks: [isolation, lost-commits]
steps:
  - wait: 2s
  - isolate: L
    label: fault
  - call: hold
  - kill: L
  - heal: all
  - start: { node: L, expect: any }
    label: healed
matrix:
  - cell: default
    situation:
      en: The leader is cut off and then crashes, while transactions run as the store file says
      zh: leader 被隔离后崩溃，期间事务按存储文件的设置运行
      role: leader
      size: 2+
    values: { level: default }
  - cell: read-committed
    situation:
      en: The leader is cut off and then crashes, while transactions ask for READ COMMITTED
      zh: leader 被隔离后崩溃，期间事务请求 READ COMMITTED
      role: leader
      size: 2+
    values: { level: read-committed }
  - cell: repeatable-read
    situation:
      en: The leader is cut off and then crashes, while transactions ask for REPEATABLE READ
      zh: leader 被隔离后崩溃，期间事务请求 REPEATABLE READ
      role: leader
      size: 2+
    values: { level: repeatable-read }
  - cell: serializable
    situation:
      en: The leader is cut off and then crashes, while transactions ask for SERIALIZABLE
      zh: leader 被隔离后崩溃，期间事务请求 SERIALIZABLE
      role: leader
      size: 2+
    values: { level: serializable }
