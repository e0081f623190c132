# The usual clients and steps of a scenario, without a fault.
version: 1
name: control
scenario:
  topic: nodes
  en: What does the store do when nothing goes wrong?
  zh: 没有任何故障时，存储表现如何？
steps:
  - wait: 1s
    label: fault
  - wait: 1s
    label: healed
matrix:
  - cell: no-fault
    situation: { en: No fault is injected, zh: 不注入任何故障 }
