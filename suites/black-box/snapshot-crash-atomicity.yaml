# Kills a follower right after it has created or renamed a file, which it does when it takes a snapshot.
version: 1
name: snapshot-crash-atomicity
scenario:
  topic: operations
  en: Is it safe if a node is killed while it takes a snapshot?
  zh: 节点在生成快照时被 kill，安全吗？
workload: { rate: 120/s }
steps:
  - let: { F: first(peers(L)) }
  - fault: { crash-at: { target: F, point: [create, rename], side: after, strikes: 3, during: run, limit: none } }
    label: fault
  - snapshot: { node: "L, peers(L)", expect: any }
    optional: true
  - call: await-snapshot
  - wait: 3s
  - heal: fault
    label: healed
matrix:
  - cell: follower
    situation:
      en: While the nodes take snapshots, a follower is killed right after it has created or renamed a file
      zh: 节点生成快照期间，一个 follower 刚创建或重命名文件就被 kill
      role: follower
      size: 2+
