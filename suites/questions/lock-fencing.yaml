# A client takes a lock that expires, pauses for longer than the lock lasts, and then sends its write. Meanwhile another
# client has taken the lock and written.
# What must be seen: the late write takes effect, unless the store compares its token with the lock.
version: 1
name: lock-fencing
question:
  group: P
  asked: []
  zh: "分布式锁带超时：持有者停顿过久，锁已经给了别人，它醒来后再写，安全吗？"
  en: "A lock expires after a while. Its holder pauses for longer than that, another client takes the lock, and then the first one writes. Is that safe?"
  answer:
    zh: "带过期时间的锁不配合 fencing 就不安全，停顿过的旧持有者会盖掉新持有者的写。写的时候带上取锁时得到的令牌，由存储在写入的那一刻比较，才安全；写之前先查一次锁没有用。"
    en: "A lock that expires is unsafe without fencing, because a holder that was paused can overwrite the write of the new holder. To be safe, each write must carry the token that came with the lock. The store must compare that token at the point where the write takes effect. Checking the lock before the write does not help."
  why:
    zh: |
      持有者无法知道锁还在不在：看完时钟或查完锁，到写请求到达之间，进程可能停顿任意久（垃圾回收、换页、虚拟
      机迁移），请求也可能在网络里滞留。共识只保证锁服务里的顺序，管不到锁外面的写。
      令牌随每个新持有者变大。这里锁和数据在同一个日志里，写入时直接核对锁还是不是这一把；数据在别处时，那边
      要记住见过的最大令牌，拒绝更小的。时钟走快的 leader 会让锁提前结束，持有者不停顿也会晚到。
      没有超时的锁不会有两个持有者，但持有者死了就没人能再拿到。
    en: |
      A holder cannot know whether it still has the lock. It can check the clock or the lock, but any amount
      of time can pass before its write arrives. Possible causes are garbage collection, paging, migration of
      a virtual machine, or a request that is delayed in the network. Consensus orders the operations on the
      lock, but not the writes that go elsewhere.
      Each new holder gets a larger token. Here the lock and the data are in one log, so a write is compared
      with the lock at the write's own position in the log. A store without locks must remember the largest
      token that it has seen, and refuse smaller ones.
      A leader whose clock runs ahead makes locks expire early. Then a holder can be late even though it never
      paused.
      A lock that never expires has one holder at a time. But if that holder dies, nobody can get the lock
      again.
  sources: ["Kleppmann, How to do distributed locking", "Jepsen: etcd 3.4.3", "Burrows, Chubby, 2.4"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, heartbeat_interval: 20ms }
procedures:
  # These procedures say what client a does until its lock expires, if it expires.
  stands-still:
    steps:
      - wait: elapsed(locked) >= 400ms
  looks-and-stands-still:
    steps:
      - get: { at: n1, key: l, client: a, sees: reply(first) }
      - wait: elapsed(locked) >= 400ms
  # Client a does not pause. The lock expires early by the leader's clock, and so also by the time in the log.
  goes-on-while-the-clock-jumps:
    steps:
      - fault: { clock: { target: n1, change: forward, by: 1m, clocks: wall } }
        label: ahead
  works-and-gives-back:
    steps:
      - put: { at: n1, key: x, value: 1, client: a, expect: ok }
      - unlock: { at: n1, key: l, client: a, expect: ok }
  # These procedures say what client b does.
  gets-it:
    steps:
      - lock: { at: n1, key: l, client: b, ttl: 60s, as: second, expect: ok }
      - assert: reply(second) > reply(first)
      - put: { at: n1, key: x, value: 2, client: b, token: second, expect: ok }
  does-not-get-it:
    steps:
      - lock: { at: n1, key: l, client: b, ttl: 60s, expect: failed }
  # These procedures say what client a does afterwards.
  writes:
    steps:
      - put: { at: n1, key: x, value: 3, client: a }
  writes-with-its-token:
    steps:
      - put: { at: n1, key: x, value: 3, client: a, token: first }
  is-done:
    steps:
      - get: { at: n1, key: x, client: a, sees: 2 }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 0, expect: ok }
  - lock: { at: n1, key: l, client: a, ttl: "${{ ttl }}", as: first, expect: ok }
    label: locked
  - call: ${{ holder }}
  - call: ${{ other }}
  - call: ${{ then }}
checks: [mutual-exclusion, lost-commits, stale-read, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: no-token
    values: { ttl: 200ms, holder: stands-still, other: gets-it, then: writes }
    expect: { violates: [mutual-exclusion] }
  - cell: token
    values: { ttl: 200ms, holder: stands-still, other: gets-it, then: writes-with-its-token }
    expect: safe
  # Client a still had the lock when it checked.
  - cell: a-look-before-the-write
    values: { ttl: 200ms, holder: looks-and-stands-still, other: gets-it, then: writes }
    expect: { violates: [mutual-exclusion] }
  - cell: clock-ahead-no-token
    values: { ttl: 30s, holder: goes-on-while-the-clock-jumps, other: gets-it, then: writes }
    expect: { violates: [mutual-exclusion] }
  - cell: clock-ahead-token
    values: { ttl: 30s, holder: goes-on-while-the-clock-jumps, other: gets-it, then: writes-with-its-token }
    expect: safe
  # The pause ends before the lock expires, so no other client has the lock.
  - cell: lasts-longer-than-the-pause
    values: { ttl: 60s, holder: stands-still, other: does-not-get-it, then: writes }
    expect: safe
  - cell: in-time
    values: { ttl: 60s, holder: works-and-gives-back, other: gets-it, then: is-done }
    expect: safe
