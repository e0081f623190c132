# Kills nodes that the cluster can spare, and starts them again on their data.
version: 1
name: one-of-three-down
scenario:
  topic: nodes
  en: Is it safe if a follower crashes?
  zh: 一个 follower 崩溃时安全吗？
steps:
  - let: { Down: "${{ nodes }}" }
  - kill: Down
    label: fault
  - call: hold
  - start: { node: Down, expect: any }
    label: healed
matrix:
  - cell: follower
    situation:
      en: A follower crashes
      zh: 一个 follower 崩溃
      role: follower
      size: 2+
    values: { nodes: first(peers(L)) }
  - cell: minority
    situation:
      en: The largest minority of the nodes crashes
      zh: 最多的少数派节点同时崩溃
      hits: minority
      size: 5+
    values: { nodes: peers(majority(L)) }
