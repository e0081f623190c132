# One of two backups is paused or slow.
# What must be seen: a primary that waits for all backups stops, or becomes as slow as that backup.
version: 1
name: sync-all-replication
question:
  group: I
  asked: [S0-034, S3-011]
  en: "What is wrong with replication that waits for all replicas?"
  zh: "同步复制（等待所有副本）有什么问题？"
  answer:
    en: "If writes wait for all replicas, one slow or dead replica stops all writes, so each added replica lowers availability. To continue without it, the others must agree on which nodes are still replicas. That is a consensus problem again."
    zh: "写入要等所有副本确认时，一个副本变慢或宕机，所有写都会停下，所以副本越多可用性越低。要绕过它继续写，其余节点必须就“谁还是副本”达成一致，这又是共识。"
  why:
    en: |
      A write that waits for all replicas is as slow as the slowest one. It also needs all of them to be
      alive.
      Majority replication survives the same failure without losing data, and does not wait for the slowest
      replica.
    zh: |
      等待所有副本的写，速度取决于最慢的副本，而且要求所有副本都活着。
      多数派同样不会因为一次故障丢数据，却不必等最慢的那个。
  sources: ["paper 2"]
system: { use: primary-backup, nodes: 3, data: memory, rules: { election_timer: manual } }
workload: { kind: register, clients: 4, rate: 100/s, keys: 2, mix: { write: 1 }, op-timeout: 2s }
steps:
  - fault: ${{ fault }}
    label: trouble
  - elect: n1
    label: begun
  - put: { at: n1, key: x, value: 1, expect: "${{ outcome }}", timeout: 1500ms }
  - wait: elapsed(begun) >= 1500ms
  - heal: trouble
    label: over
  - put: { at: n1, key: x, value: 2, expect: ok }
  - get: { at: n1, key: x, expect: ok }
op-timeout: 3s
finish: as-is
checks: [linearizable]
matrix:
  - cell: majority-and-a-pause
    rules: { ack: semi_sync_1 }
    values: { fault: { pause: { target: n3 } }, outcome: ok }
    expect: { live: { within: 1s, after: begun, until: over } }
  - cell: all-and-a-pause
    rules: { ack: sync_all }
    values: { fault: { pause: { target: n3 } }, outcome: unknown }
    expect: { stalls: { for: 1s, after: begun, until: over } }
  - cell: majority-and-a-slow-line
    rules: { ack: semi_sync_1 }
    values: { fault: { network: { target: n3, links: nodes, delay: 80ms } }, outcome: ok }
    expect: safe
  - cell: all-and-a-slow-line
    rules: { ack: sync_all }
    values: { fault: { network: { target: n3, links: nodes, delay: 80ms } }, outcome: ok }
    expect: { degrades: { measure: latency.p50, at-least: 3x, control: majority-and-a-slow-line } }
