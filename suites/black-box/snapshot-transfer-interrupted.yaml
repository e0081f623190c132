# Cuts a follower off until it needs a snapshot. When it is back, it is killed right after it has created or renamed a file.
version: 1
name: snapshot-transfer-interrupted
scenario:
  topic: operations
  en: Is it safe if a node is killed while it receives a snapshot?
  zh: 节点在接收快照时被 kill，安全吗？
workload: { rate: 120/s }
steps:
  - let: { F: first(peers(L)) }
  - put: { at: L, key: deleted, value: 1, client: writer }
    optional: true
  - wait: 200ms
  - isolate: F
  - call: outrun
    with: { node: F }
  # The other nodes were restarted so that they forget their logs. That outage is not what the question asks for.
  - wait: 1ms
    label: fault
  - fault: { crash-at: { target: F, point: [create, rename], side: after, strikes: 3, limit: none } }
    label: crashes
  - heal: all
  - call: await-install
    with: { node: F }
  - wait: 1 failover
  - heal: crashes
    label: healed
  - call: await-nodes
  - get: { at: F, key: deleted, client: checker }
    optional: true
matrix:
  - cell: follower
    situation:
      en: A follower that needs a snapshot is killed right after it has created or renamed a file
      zh: 一个需要快照的 follower 刚创建或重命名文件就被 kill
      role: follower
      size: 3+
