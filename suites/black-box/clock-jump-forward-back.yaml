# Moves the wall clock of one node by an hour. It jumps the other way when the fault ends.
# A key is overwritten after each jump, which a store loses if it orders writes by their timestamps.
version: 1
name: clock-jump-forward-back
scenario:
  topic: clocks
  en: Is it safe if a clock jumps?
  zh: 时钟跳变时，安全吗？
steps:
  - let: { Skewed: "${{ node }}" }
  - fault: { clock: { target: Skewed, change: "${{ change }}", by: 1h } }
    label: fault
  - put: { at: Skewed, key: marker, value: 2, client: writer }
    optional: true
  - call: hold
  # The next write would hide the loss of this one.
  - call: read-everywhere
  - heal: fault
    label: healed
  - put: { at: Skewed, key: marker, value: 3, client: writer }
    optional: true
matrix:
  - cell: forward
    situation:
      en: The leader's wall clock jumps forward by an hour
      zh: leader 的墙上时钟向前跳一小时
      role: leader
    values: { node: L, change: forward }
  - cell: back
    situation:
      en: The leader's wall clock jumps back by an hour
      zh: leader 的墙上时钟向后跳一小时
      role: leader
    values: { node: L, change: back }
  - cell: follower-forward
    situation:
      en: A follower's wall clock jumps forward by an hour
      zh: 一个 follower 的墙上时钟向前跳一小时
      role: follower
      size: 2+
    values: { node: first(peers(L)), change: forward }
  - cell: follower-back
    situation:
      en: A follower's wall clock jumps back by an hour
      zh: 一个 follower 的墙上时钟向后跳一小时
      role: follower
      size: 2+
    values: { node: first(peers(L)), change: back }
