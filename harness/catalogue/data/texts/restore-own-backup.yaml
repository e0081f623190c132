id: restore-own-backup
group: P
question:
  zh: "我的备份能恢复吗？"
  en: "Can I restore my backup?"
answer:
  zh: |
    备份能不能用，只有实际恢复过才知道。备份必须是某一时刻的一致状态，并且包含备份开始前已确认的所有写入。
    常见的错误是：只保存最近的快照而漏掉其后的日志，从落后的副本取备份，或者在节点写入时直接复制它的文件。
  en: |
    A backup is known to work only once it has been restored. A backup must be a consistent state, with every write that was acknowledged before it began. The usual mistakes
    are to save the last snapshot without the log after it, to take the backup from a replica that lags, and to copy the files of a node
    while it writes them.
see: [restore-from-backup-all, backup-from-minority, restore-one-node-from-old-copy]
