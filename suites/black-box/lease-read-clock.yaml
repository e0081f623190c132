# Cuts the leader off and slows its clocks down, so that it trusts its lease long after the others have replaced it.
version: 1
name: lease-read-clock
scenario:
  topic: clocks
  en: Are reads safe if the leader's clock is slow while it is cut off?
  zh: leader 被隔离且时钟变慢时，读还安全吗？
steps:
  - assert: role(L) = leader
    note: The fault must hit the leader.
  - get: { at: L, key: marker, client: reader }
  - isolate: L
    label: fault
  - fault: { clock: { target: L, change: slow, clocks: both, drift: 95% } }
    label: slow
  - call: hold-and-compare
    with: { node: L }
  - call: require-successor
  - heal: slow
  - heal: all
    label: healed
matrix:
  - cell: leader
    situation:
      en: The leader is cut off, and its clocks run at a twentieth of their speed
      zh: leader 被隔离，且其时钟只有正常速度的二十分之一
      role: leader
      size: 2+
