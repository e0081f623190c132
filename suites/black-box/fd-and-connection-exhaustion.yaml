# Keeps one node from opening files and accepting connections. A new client then tries to connect.
version: 1
name: fd-and-connection-exhaustion
scenario:
  topic: nodes
  en: What happens if a node runs out of file descriptors?
  zh: 节点的文件描述符耗尽时会怎样？
steps:
  - fault: { descriptors: { target: L } }
    label: fault
  - begin: { get: { at: L, key: marker } }
    optional: true
  - call: hold
  - heal: fault
    label: healed
matrix:
  - cell: leader
    situation:
      en: The leader cannot open more files or connections
      zh: leader 无法再打开文件或连接
      role: leader
      race: true
  - cell: follower
    situation:
      en: A follower cannot open more files or connections
      zh: 一个 follower 无法再打开文件或连接
      role: follower
      size: 2+
    steps:
      - let: { F: first(peers(L)) }
      - fault: { descriptors: { target: F } }
        label: fault
      - begin: { get: { at: F, key: marker } }
        optional: true
      - call: hold
      - heal: fault
        label: healed
