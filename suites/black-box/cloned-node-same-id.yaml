# Starts a copy of a follower on another host, under the same name, while the original runs.
version: 1
name: cloned-node-same-id
scenario:
  topic: operations
  en: Is it safe if a node is cloned and both copies run?
  zh: 节点被克隆且两份同时运行，安全吗？
system: { spares: 1 }
steps:
  - let: { F: first(peers(L)) }
  - fault: { twin: { target: F, data: copy } }
    label: fault
  - call: hold
  - heal: fault
    label: healed
matrix:
  - cell: follower
    situation:
      en: A copy of a follower runs on a second host
      zh: 一个 follower 的副本在另一台主机上同时运行
      role: follower
      fault-model: outside
      size: 2+
