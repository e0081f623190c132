# Takes a copy of all nodes while they are down, and restores it after further writes.
version: 1
name: restore-from-backup-all
scenario:
  topic: disks
  en: What happens if all nodes are restored from a backup?
  zh: 所有节点都从备份恢复，会怎样？
steps:
  - kill: all
  - copy-data: { node: all, to: backup }
  - start: { node: all, expect: any }
  - call: some-writes
  - kill: all
    label: fault
  - restore-data: { node: all, from: backup }
  - start: { node: all, expect: any }
    label: healed
matrix:
  - cell: all
    situation:
      en: All nodes are restored from copies that are a few seconds old
      zh: 所有节点都用几秒前的副本恢复
      hits: all
      majority: lost
      brief: true
      fault-model: outside
