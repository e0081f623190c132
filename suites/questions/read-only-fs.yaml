# The file system of the leader, or of a follower, becomes read-only while clients write.
# What must be seen: a node that cannot write its log exits, and the others continue. If one node too many exits, writes
# stop.
version: 1
name: read-only-fs
question:
  group: P
  asked: []
  zh: "leader 的文件系统变成只读会怎样？"
  en: "What if the leader's file system becomes read-only?"
  answer:
    zh: "文件系统变成只读后，写不了日志的 leader 应当退出或下台，集群换一个 leader 继续。若它继续发心跳，就没有人能代替它，写一直停住。"
    en: "A leader that cannot write its log should exit or step down. The cluster then continues with another leader. If the old leader keeps sending heartbeats, no node can replace it, and writes stop."
  why:
    zh: |
      Linux 遇到错误时会把文件系统重新挂成只读，进程还活着，心跳也还在。
      它也不能再投票：term 和选票写不下去。
    en: |
      Linux remounts a file system read-only after errors. The process keeps running and keeps sending
      heartbeats.
      The node cannot vote either, because it cannot write its term and vote.
  sources: ["derived from thesis 3.8"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper }
workload: { kind: register, clients: 4, rate: 60/s, keys: 3, mix: { write: 1 }, op-timeout: 200ms }
steps:
  - wait: leader() != none
  - let: { L: leader() }
  - wait: commit(L) >= 5
  - fault: { disk-full: { target: "${{ who }}", as: read-only, limit: none } }
    label: locked
  - wait: ${{ then }}
  - wait: elapsed(locked) >= 2500ms
  - heal: locked
    label: over
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: leader
    values: { who: leader, then: exited(L) }
    expect:
      live: { within: 2s, after: locked, until: over }
      behaviour: { occurs: elected, after: locked, until: over }
  - cell: follower
    values: { who: follower, then: running(L) }
    expect: { live: { within: 1s, after: locked, until: over } }
  - cell: majority
    values: { who: majority, then: exited(n1) and exited(n2) or exited(n1) and exited(n3) or exited(n2) and exited(n3) }
    expect: { stalls: { for: 1500ms, after: locked, until: over } }
