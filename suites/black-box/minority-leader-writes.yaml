# Cuts the leader off from all other nodes, and sends it a write. If it acknowledges that write, the final read shows whether it survived.
version: 1
name: minority-leader-writes
scenario:
  topic: network
  en: Does a leader that is cut off acknowledge writes?
  zh: 被隔离的 leader 还会确认写入吗？
steps:
  - isolate: L
    label: fault
  - put: { at: L, key: marker, value: 2, client: writer }
    optional: true
  - call: hold
  - heal: all
    label: healed
matrix:
  - cell: leader
    situation:
      en: The leader is cut off from all other nodes, and clients still reach it
      zh: leader 与其他节点断开，但客户端仍能访问它
      role: leader
      size: 2+
