# Lets one node run for only 10 ms in every 200 ms, like a container that has used up its CPU quota.
version: 1
name: cpu-starvation
scenario:
  topic: nodes
  en: What happens if a node is short of CPU?
  zh: 节点的 CPU 不足时会怎样？
steps:
  # The answer compares the calls during the fault with those before it.
  - wait: 1s
  - fault: { starve: { target: L, share: 5%, period: 200ms } }
    label: fault
  - call: hold
  - heal: fault
    label: healed
matrix:
  - cell: leader
    situation:
      en: The leader runs for only 5 % of the time
      zh: leader 只有 5% 的时间能运行
      role: leader
      slowness: true
  - cell: follower
    situation:
      en: A follower runs for only 5 % of the time
      zh: follower 只有 5% 的时间在运行
      role: follower
      size: 2+
      slowness: true
    steps:
      - let: { F: first(peers(L)) }
      - wait: 1s
      - fault: { starve: { target: F, share: 5%, period: 200ms } }
        label: fault
      - call: hold
      - heal: fault
        label: healed
