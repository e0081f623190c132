# A value changes silently on n2, and none of its own checks can see that. Then n2 becomes leader.
# What must be seen: only a comparison with the other nodes finds the damage before n2 answers clients.
version: 1
name: bitrot-state
question:
  group: P
  asked: []
  zh: "一个副本的状态悄悄变了，能在它当上 leader 之前发现吗？"
  en: "If a replica's state has silently changed, is that found before it leads?"
  answer:
    zh: "副本的状态悄悄损坏后，只有定期比较各副本在同一 index 上的状态哈希才能发现；否则这个副本当上 leader 后就会回答错误的值。"
    en: "Silent damage to a replica's state is found only if the replicas periodically compare hashes of their states at the same index. Otherwise the damaged replica returns wrong values once it becomes leader."
  why:
    zh: |
      Raft 保证的是日志相同。日志之后的错误（内存或磁盘翻位、应用的缺陷）它看不到，选举也只比较日志。
      发现不一致时应停下少数的一方并从多数重建。
      etcd 只有启动时的检查是这样。它的定期检查会发出 CORRUPT 告警：告警解除之前，所有成员都拒绝写；
      读照常回答，损坏的成员也回答。
    en: |
      Raft keeps the logs equal. It does not see errors that happen after the log, such as flipped bits or
      bugs in applying entries. Elections also compare only logs.
      If the hashes differ, the node in the minority should stop and be rebuilt.
      In etcd, only the check at startup works like this. The periodic check raises a CORRUPT alarm. Every
      member then refuses writes until you disarm the alarm. All members still answer reads, including the
      damaged one.
  sources: ["etcd issues 13766 and 14139"]
system:
  use: raftkv
  nodes: 3
  data: memory
  # A log without checksums stands for any damage after the log: in memory, in a state on disk, or from a bug in applying.
  rules: { preset: paper, election_timer: manual, noop_on_election: false, wal_checksum: false }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 1, expect: ok }
  - wait: applied(n2) = 1 and applied(n3) = 1
  - kill: n2
  - corrupt-record: { node: n2, index: 1 }
  # The damage may be detected, and n2 may stop, before it has answered.
  - start: { node: n2, expect: any }
  - wait: events(n2, boot) = 2
  - put: { at: n1, key: y, value: 1, expect: ok }
  - wait: applied(n2) = 2
    else:
      - wait: exited(n2)
  # Wait for more than twice the interval between comparisons.
  - wait: exited(n2)
    within: 1500ms
    then:
      - assert: role(n1) = leader@1
    else:
      - campaign: n2
      - wait: role(n2) = leader@2
      - put: { at: n2, key: z, value: 1, expect: ok }
      - get: { at: n2, key: x, expect: ok }
checks: [linearizable, vote-once, election-safety]
finish: as-is
matrix:
  - cell: "off"
    rules: { periodic_hash_check: off }
    expect: { violates: [linearizable] }
  - cell: "on"
    rules: { periodic_hash_check: on }
    expect: { behaviour: { never: elected, node: n2 } }
