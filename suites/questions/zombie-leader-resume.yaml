# The leader's process is paused, and another node is elected. Requests for the old leader wait in its sockets. Then it
# resumes.
# What must be seen: it answers the reads that it can answer alone, but nothing that needs a majority.
version: 1
name: zombie-leader-resume
question:
  group: P
  asked: []
  zh: "leader 进程停顿 10 秒后继续运行，排队的请求会怎样？"
  en: "A leader is stopped for 10 s and goes on: what becomes of the requests in its queue?"
  answer:
    zh: "长时间停顿的 leader 醒来后还以为自己是 leader。写凑不齐多数，不会确认；读若经过确认就不会答错，本地读会给出旧值。"
    en: "A leader that resumes after a long pause still believes that it leads. Its writes reach no majority, so they are not acknowledged. Reads that it confirms first do not return wrong values. Local reads are stale."
  why:
    zh: |
      停顿对进程是看不见的：检查过的条件在醒来后可能早已过期，所以租约要在读到达之后、对每次读检查。
      垃圾回收、虚拟机迁移、磁盘卡住都会造成同样的停顿。
    en: |
      A process cannot tell that it was paused. A check from before the pause may be long out of date. So the
      leader must check its lease for each read, after the read has arrived.
      Garbage collection, the migration of a virtual machine and a hanging disk cause the same kind of pause.
  sources: ["thesis 6.4", "Jepsen on pauses"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: thesis, election_timer: manual }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 1, expect: ok }
  - wait: converged()
  - pause: n1
    label: asleep
  # When n1 wakes up, its clients reach it before its peers do.
  - isolate: n1
  - wait: elapsed(asleep) >= 400ms
  - elect: n2
  - put: { at: n2, key: x, value: 2, expect: ok }
  # These requests wait in n1's queue.
  - begin: { get: { at: n1, key: x, timeout: 500ms }, as: r }
  - begin: { put: { at: n1, key: y, value: 3, timeout: 500ms }, as: w }
  - resume: n1
  - wait: not pending(r)
  - wait: not pending(w)
  - assert: not acked(w)
  - heal: all
  - wait: role(n1) = follower and term(n1) = term(n2)
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: local
    rules: { read_mode: local }
    expect: { violates: [linearizable] }
  - cell: read-index
    rules: { read_mode: read_index }
    expect: safe
  - cell: log
    rules: { read_mode: log }
    expect: safe
  # The process checks the lease when it runs again, and the lease has expired.
  - cell: lease
    rules: { read_mode: lease }
    expect: safe
