# Makes all further allocations of the leader fail, and writes large values to use up its reserve.
version: 1
name: memory-exhaustion
scenario:
  topic: nodes
  en: What happens if the leader runs out of memory?
  zh: leader 内存耗尽时会怎样？
steps:
  - fault: { memory: { target: L, limit: none } }
    label: fault
  - call: large-writes
  - call: hold
  - heal: fault
    label: healed
matrix:
  - cell: leader
    situation:
      en: The leader cannot allocate more memory
      zh: leader 无法再分配内存
      role: leader
