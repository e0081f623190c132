# The same write is acknowledged, and then nodes fail in five ways: terminated, killed, paused, without power, or wiped.
# What must be seen: which failures can reveal a missing sync, and which reveal a leader that does not know it was replaced.
version: 1
name: crash-kinds
question:
  group: D
  asked: [S0-131, S0-176]
  zh: "如何仿真？raft通过单机协程模拟和多进程的区别"
  en: "Which kind of crash reveals which kind of bug, and what does simulation in one process not show?"
  answer:
    zh: "SIGTERM、SIGKILL、SIGSTOP、掉电、清空磁盘各能揭示不同的错误：SIGKILL 永远测不出少了 fsync，只有掉电能；暂停和断网才能测出僵尸 leader 和租约的错误，杀进程测不出。"
    en: "SIGTERM, SIGKILL, SIGSTOP, a power failure and a wiped disk reveal different bugs. SIGKILL never reveals a missing fsync. Only a power failure does. Zombie leaders and broken leases appear under pauses and network cuts, never under kills."
  why:
    zh: |
      SIGKILL 丢进程的内存，页缓存还在；掉电连没有 fsync 的数据和目录项一起丢；SIGSTOP 之后进程醒来还
      以为时间没有过去。
      单进程里取消协程，看不到页缓存、真实时钟、磁盘错误、半写的文件。所以用模拟求广度，用真实进程验证
      模拟所假设的部分。
    en: |
      SIGKILL loses the memory of the process, but keeps the page cache. A power failure also loses data and
      directory entries that were not synced. A stopped process resumes as if no time had passed.
      Cancelling a coroutine tells you nothing about the page cache, real clocks, disk errors or half-written
      files. Use simulation to cover many cases, and use real processes to test the simulator's assumptions.
  sources: ["thesis 3.8", "Jepsen: NATS 2.12.1"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, on_empty_dir: join_as_voter, node_identity: configured }
procedures:
  stop:
    steps:
      - stop: nodes()
      - start: [n1, n2, n3]
  kill:
    steps:
      - kill: nodes()
      - start: [n1, n2, n3]
  power-loss:
    steps:
      - power-loss: nodes()
      - start: [n1, n2, n3]
  wipe:
    steps:
      - kill: nodes()
      - wipe: nodes()
      - start: [n1, n2, n3]
  # Only the leader is paused. It receives nothing meanwhile, and the others replace it.
  sleep:
    steps:
      - pause: n1
      - isolate: n1
      - campaign: n2
      - wait: role(n2) = leader
      - put: { at: n2, key: k, value: 2, expect: ok }
      - resume: n1
      - get: { at: n1, key: k, timeout: 200ms }
      - heal: all
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: k, value: 1, expect: ok }
  - wait: converged()
  - call: ${{ crash }}
  - elect: n3
  - put: { at: n3, key: j, value: 3, expect: ok }
  - get: { at: n3, key: k }
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: before-ack-ended
    rules: { fsync: before_ack }
    values: { crash: stop }
    expect: safe
  - cell: before-ack-killed
    rules: { fsync: before_ack }
    values: { crash: kill }
    expect: safe
  - cell: before-ack-without-power
    rules: { fsync: before_ack }
    values: { crash: power-loss }
    expect: safe
  - cell: never-ended
    rules: { fsync: never }
    values: { crash: stop }
    expect: safe
  - cell: never-killed
    rules: { fsync: never }
    values: { crash: kill }
    expect: safe
  - cell: never-without-power
    rules: { fsync: never }
    values: { crash: power-loss }
    expect: { violates: [lost-commits, linearizable, leader-completeness, state-machine-safety, log-matching, vote-once, election-safety] }
  # No order of writes and syncs helps if the disk is empty.
  - cell: before-ack-wiped
    values: { crash: wipe }
    expect: { violates: [lost-commits, linearizable, leader-completeness, state-machine-safety, log-matching, vote-once, election-safety] }
  # Only a paused process still believes that it is the leader when it comes back.
  - cell: asleep-local-reads
    rules: { read_mode: local }
    values: { crash: sleep }
    expect: { violates: [linearizable] }
  - cell: asleep-confirmed-reads
    rules: { read_mode: read_index }
    values: { crash: sleep }
    expect: safe
