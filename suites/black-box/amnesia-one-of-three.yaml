# Restarts a follower under its old name, with an empty data directory.
# In the worst case, that node is the only member of the next majority that had the latest writes.
version: 1
name: amnesia-one-of-three
scenario:
  topic: disks
  en: Is it safe if one node restarts with an empty disk?
  zh: 一个节点带着空磁盘重启，安全吗？
matrix:
  - cell: follower
    situation:
      en: A follower restarts with an empty disk
      zh: 一个 follower 带着空磁盘重启
      role: follower
      brief: true
      fault-model: outside
      size: 2+
    steps:
      - let: { F: first(peers(L)) }
      - kill: F
        label: fault
      - wipe: F
      - call: start-and-read
        with: { node: F }
  - cell: worst-case
    situation:
      en: A follower restarts with an empty disk, and is then the only reachable node that had the latest writes
      zh: 一个 follower 带着空磁盘重启，而它随后是唯一可达的、曾有最新写入的节点
      role: follower
      majority: lost
      fault-model: outside
      size: 3+
    steps:
      - let: { F: first(peers(half(L))) }
      - call: leave-latest-writes-to
        with: { node: F }
      - wipe: F
      - call: go-on-with
        with: { node: F }
  - cell: first-node
    situation:
      en: The first node, which often founds the cluster, restarts with an empty disk
      zh: 第一个节点（集群通常由它创建）带着空磁盘重启
      fault-model: outside
      size: 3+
    steps:
      - let: { F: first(majority(L)) }
      - kill: F
        label: fault
      - wipe: F
      - call: hold
      - call: start-and-read
        with: { node: F }
