# Kills the leader, and starts it again after the others have had time to replace it.
version: 1
name: unavailability-during-election
scenario:
  topic: nodes
  en: How long are writes unavailable when the leader crashes?
  zh: leader 崩溃后，多久不能写？
steps:
  - kill: L
    label: fault
  - call: hold
  - start: { node: L, expect: any }
    label: healed
matrix:
  - cell: leader
    situation:
      en: The leader crashes
      zh: leader 崩溃
      role: leader
