# The leader crashes again and again, and a message takes 40 ms. The survivors time out together, or each at a different
# time.
# What must be seen: votes split in term after term if the timeouts are equal, or if their spread is below the message delay.
version: 1
name: split-vote-fixed-timeout
question:
  group: A
  asked: [S0-050, S0-080, S0-083, S0-086, S0-091, S0-181, S0-183, S4-003, S0-019, S0-093, S0-192, S2-010]
  zh: "为什么要随机超时？不随机选举超时会有什么问题"
  en: "Why randomised election timeouts; what goes wrong without them?"
  answer:
    zh: "选举超时相同的节点会一起参选、各投自己，谁也得不到多数，而且下一轮还会这样。随机让通常只有一个先超时。它只影响活性，不影响安全。"
    en: "Nodes with equal election timeouts become candidates together and vote for themselves. No candidate gets a majority, and this repeats again and again. With random timeouts, one node is usually first. This affects only liveness."
  why:
    zh: |
      随机的是选举超时本身，每次重置都重新抽取；心跳则是定期的。
      论文图 16：没有随机时选举总是超过 10 秒；加 5 毫秒的随机，中断时间的中位数是 287 毫秒。
      真实进程自带抖动，所以比较的是与随机情形的倍数，而不是某个固定的秒数。
    en: |
      The election timeout itself is random, and a node picks a new value at each reset. Heartbeats are regular.
      In figure 16 of the paper, elections without randomness consistently took longer than 10 s. With 5 ms of
      randomness, the median downtime was 287 ms.
      Real processes have some jitter of their own. So the test looks at the ratio to the random case, and not
      at a fixed number of seconds.
  sources: ["paper 5.2 and 9.3 (figure 16)"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, heartbeat_interval: 80ms }
steps:
  - fault: { network: { target: all, delay: "${{ delay }}" } }
    label: slow
  - repeat: 3
    do:
      # This may take any number of terms. Constant split votes are a result of the test, not an obstacle to it.
      - wait: leader() != none and converged()
        within: 5s
        else: []
        then:
          - let: { L: leader() }
          - kill: L
          # If the other two nodes need too many terms, the restarted third node breaks the tie.
          - wait: leader() != none
            within: 4s
            else: []
          - start: L
checks: [vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: random-300-600
    rules: { election_timer: "random:300ms..600ms" }
    values: { delay: 40ms }
    expect: safe
  - cell: fixed-300
    rules: { election_timer: "fixed:300ms" }
    values: { delay: 40ms }
    expect: { degrades: { measure: terms.count, at-least: 4x, control: random-300-600 } }
  - cell: random-300-310
    rules: { election_timer: "random:300ms..310ms" }
    values: { delay: 40ms }
    expect: { degrades: { measure: terms.count, at-least: 3x, control: random-300-600 } }
  # The same spread is enough if messages are faster.
  - cell: random-300-310-near
    rules: { election_timer: "random:300ms..310ms" }
    values: { delay: 100us }
    expect: { degrades: { measure: terms.count, at-most: 3x, control: random-300-600 } }
