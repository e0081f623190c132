id: isolation-levels
group: P
question:
  zh: "我实际得到的是哪种隔离级别？"
  en: "Which isolation do I get?"
answer:
  zh: |
    同一个隔离级别的名称在不同的数据库里含义不同。PostgreSQL 的 REPEATABLE READ 是快照隔离，允许写偏斜。MySQL 的 REPEATABLE READ 还允许丢失更新。
    在从库上读，通常得到更弱的级别。用 `--store` 提问，可以实测你的数据库在每个级别下的表现。
  en: |
    The name of an isolation level means different things in different databases. The REPEATABLE READ of PostgreSQL is snapshot isolation, which
    allows write skew. That of MySQL also allows lost updates. Reads at replicas usually get a weaker level.
    Ask with `--store` to measure what your database gives at each level.
see: [isolation-in-failover, read-lagging-follower]
