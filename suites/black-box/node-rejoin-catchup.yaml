# Keeps a follower down while the clients write. Afterwards a minority is killed, so that the cluster depends on that follower.
version: 1
name: node-rejoin-catchup
scenario:
  topic: nodes
  en: Does a node that was away for a long time catch up?
  zh: 离开很久的节点能追上吗？
workload: { rate: 80/s }
steps:
  - let: { F: first(peers(L)) }
  - kill: F
    label: fault
  - put: { at: L, key: marker, value: 2, client: writer }
    optional: true
  - wait: 4 failovers
  - start: { node: F, expect: any }
  - call: await-nodes
  - wait: 1 failover
  - kill: peers(majority(F))
  - call: hold
  - call: restart-crashed
    label: healed
matrix:
  - cell: follower
    situation:
      en: A follower misses many writes, returns, and is then needed for the majority
      zh: 一个 follower 错过大量写入，回来后被多数派所需要
      role: follower
      size: 3+
