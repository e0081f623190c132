# Takes the links of one node down and up. They stay down just long enough for an election to begin.
version: 1
name: flapping-link
scenario:
  topic: network
  en: What happens if the network of a node keeps going down and up?
  zh: 一个节点的网络时断时续，会怎样？
steps:
  - fault: { flap: { target: L, down: 1 failover, up: 0.5 failovers } }
    label: fault
  - call: keep-writing
  - call: hold
  - heal: fault
    label: healed
matrix:
  - cell: leader
    situation:
      en: The leader's links keep going down and up
      zh: leader 的链路时断时续
      role: leader
      size: 2+
      race: true
  - cell: follower
    situation:
      en: A follower's links keep going down and up
      zh: 一个 follower 的链路时断时续
      role: follower
      size: 2+
    steps:
      - let: { F: first(peers(L)) }
      - fault: { flap: { target: F, down: 1 failover, up: 0.5 failovers } }
        label: fault
      - call: hold
      - heal: fault
        label: healed
