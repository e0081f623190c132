# Takes a backup with the action of the store file while clients write, loses the data of all nodes, and restores it. Every write that
# was acknowledged before the backup began must be there, and later ones may be missing.
version: 1
name: restore-own-backup
scenario:
  topic: operations
  en: Can I restore my backup?
  zh: 我的备份能恢复吗？
procedures:
  back-up:
    steps:
      - fault: { action: { name: backup, target: L } }
        label: backup
      - heal: backup
  # A snapshot or a checkpoint replaces the files that a plain copy is reading.
  flush:
    steps:
      - snapshot: { node: L, expect: any }
        optional: one-of
      - checkpoint: L
        optional: one-of
  restore:
    steps:
      - fault: { restore-backup: {} }
        label: fault
      - heal: fault
        label: healed
steps:
  - call: some-writes
matrix:
  - cell: under-load
    situation:
      en: A backup that was taken under load is restored on empty nodes
      zh: 把负载下做的备份恢复到空节点上
      hits: all
      majority: lost
      brief: true
    steps:
      - call: back-up
      - call: some-writes
      - call: restore
  - cell: follower-down
    situation:
      en: The same, if a follower was down during the backup
      zh: 同上，但备份期间有一个 follower 宕机
      hits: all
      majority: lost
      brief: true
      size: 3+
    steps:
      - kill: first(peers(L))
      - call: some-writes
      - call: back-up
      - start: { node: crashed(), expect: any }
      - call: some-writes
      - call: restore
  - cell: deletes
    situation:
      en: A key was deleted just before the backup
      zh: 备份前刚删除了一个 key
      hits: all
      majority: lost
      brief: true
    workload: { kind: register, mix: { read: 5, write: 4, delete: 1 } }
    steps:
      - put: { at: L, key: deleted, value: 1, client: writer, as: written }
      # A backup may combine the last snapshot with what came after it.
      - snapshot: { node: L, expect: any }
        optional: true
      - call: some-writes
      - delete: { at: L, key: deleted, client: writer, as: removed }
      - if: not (acked(written) and acked(removed))
        label: no_effect
        note: The store did not acknowledge both the write of the key and its deletion.
        then: []
      - call: back-up
      - call: restore
      - call: some-writes
      - get: { at: first(primaries()), key: deleted, client: checker }
  - cell: appends
    situation:
      en: The backup is taken while clients append to lists
      zh: 备份期间客户端在向列表追加
      hits: all
      majority: lost
      brief: true
    workload: { kind: append }
    steps:
      - call: back-up
      - call: some-writes
      - call: restore
  - cell: transactions
    situation:
      en: The backup is taken while clients run transactions
      zh: 备份期间客户端在运行事务
      hits: all
      majority: lost
      brief: true
    workload: { kind: transactions, rate: 400/s, op-timeout: 3s, keys: 8 }
    steps:
      - wait: 1s
      - call: back-up
      - call: some-writes
      - call: restore
  - cell: slow-copy
    situation:
      en: The disk is slow during the backup, and the node is told to take snapshots or checkpoints meanwhile
      zh: 备份期间磁盘变慢，同时要求节点生成快照或检查点
      hits: all
      majority: lost
      brief: true
    workload: { rate: 400/s, op-timeout: 3s }
    steps:
      - fault: { disk-slow: { target: L, sync: 1ms, read: 100ms, limit: none } }
        label: slow
      - parallel:
          # A short backup may miss every checkpoint. The last backup is the one that is restored.
          - - repeat: 100
              until: rewrote(L, backup) or elapsed(slow) >= 20s
              do:
                - wait: 200ms
                - call: back-up
            - wait: 1ms
              label: copied
          - - let: { Copied: 0 }
            - repeat: 1000
              until: Copied = 1 or elapsed(slow) >= 2s
              # `until` itself would wait for a label that has not been passed.
              do: &flush
                - call: flush
                - wait: elapsed(copied) > 0s
                  within: 10ms
                  then: [let: { Copied: 1 }]
                  else: []
            # A store with many files would take minutes at that speed.
            - heal: slow
            - fault: { disk-slow: { target: L, sync: 1ms, read: 3ms, limit: none } }
              label: less_slow
            - repeat: 10000
              until: Copied = 1 or elapsed(slow) >= 30s
              do: *flush
            - call: some-writes
            - heal: less_slow
      - if: not rewrote(L, backup)
        label: no_effect
        note: The node rewrote none of its files during a backup. Check that `take-snapshot` or `checkpoint` under `actions` does that.
        then: []
      - call: restore
