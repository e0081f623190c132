# Pauses the leader until another node has taken over and overwritten a key. A read and a write wait in its sockets when it resumes.
# The messages of its peers arrive 300 ms later, or else chance would decide which of them it sees first.
version: 1
name: zombie-leader-resume
scenario:
  topic: nodes
  en: Is it safe if the leader freezes and resumes after it was replaced?
  zh: leader 卡住，被替换后又恢复运行，安全吗？
steps:
  - assert: role(L) = leader
    note: The fault must hit the leader.
  - get: { at: L, key: marker, client: reader }
  - pause: L
    label: fault
  - isolate: L
  - parallel:
      - - call: hold
      - - call: overwrite
          with: { node: L }
  - call: require-successor
  - wait: 0.5 failovers
  - call: queue-calls
    with: { node: L, value: 1 }
  - resume: L
    label: healed
  - wait: 300ms
  - heal: all
matrix:
  - cell: leader
    situation:
      en: The leader is paused, and resumes after the others have moved on
      zh: leader 被暂停，在其他节点继续工作之后才恢复
      role: leader
      size: 2+
