id: isolation-in-failover
group: P
question:
  zh: "故障切换期间，隔离级别还成立吗？"
  en: "Does the isolation level hold in a failover?"
answer:
  zh: |
    故障切换时，只有新主库拥有全部已确认的提交，隔离级别才仍然成立。异步复制下，旧主库最后的提交会丢失，而别的事务可能已经读到了它们，这不满足任何隔离级别。
  en: |
    The isolation level holds in a failover only if the new primary has every acknowledged commit. With asynchronous replication, the last commits of the old primary
    are lost, although other transactions may have read them. No isolation level allows that.
see: [isolation-levels, unavailability-during-election, primary-backup-failover]
