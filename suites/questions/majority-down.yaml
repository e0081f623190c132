# More than half of the nodes are killed, with or without the leader, and come back.
# What must be seen: meanwhile no write and no confirmed read succeeds, but a local read is answered. Nothing is lost,
# and the cluster works again afterwards.
version: 1
name: majority-down
question:
  group: B
  asked: [S0-106, S0-116, S0-094, S0-187, S0-101]
  zh: "如果 Raft 集群超过半数节点挂了会怎么样"
  en: "What if more than half of the nodes are down?"
  answer:
    zh: "超过半数的节点宕机时，集群不能写，也不能做线性一致的读；但不丢数据，多数节点回来后继续。允许旧值的本地读还能回答。前提是等多数派确认；异步复制的主节点可以独自继续。"
    en: "While more than half of its nodes are down, a cluster serves no writes and no linearizable reads. But nothing is lost, and it continues when a majority is back. Local reads still get answers, which may be stale. This depends on waiting for a majority. A primary that replicates asynchronously can go on alone."
  why:
    zh: |
      这就是 CAP 里的 C 而不是 A：没有多数派就无法保证决定不被别的节点推翻。
      前提是节点的磁盘还在。多数节点的磁盘永久丢失是另一个问题：那时只能人工强制恢复，可能丢失已确认的
      写。
    en: |
      In CAP terms, Raft chooses C and not A. Without a majority, it cannot make sure that other nodes will
      not overturn a decision.
      This assumes that the disks survive. If a majority has lost its disks permanently, the only option is a
      forced recovery by an operator. That recovery may lose acknowledged writes.
  sources: ["paper 5.2 and 5.5"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual }
procedures:
  write:
    takes: [node]
    steps:
      - put: { at: node, key: k, value: 2, timeout: 100ms }
  read:
    takes: [node]
    steps:
      - get: { at: node, key: k, timeout: 100ms }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: k, value: 1, expect: ok }
  - wait: converged()
  - kill: ${{ down }}
    label: killed
  # The remaining node may campaign too.
  - campaign: { node: "${{ left }}", expect: any }
  - repeat: 100000
    until: elapsed(killed) >= 1500ms
    do:
      - call: ${{ ask }}
        with: { node: "${{ left }}" }
  - start: ${{ down }}
    label: back
  - elect: ${{ left }}
  - put: { at: "${{ left }}", key: k, value: 3, expect: ok }
  - get: { at: "${{ left }}", key: k, expect: ok, sees: 3 }
    label: over
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: writes-of-3-with-leader
    values: { down: [n1, n2], left: n3, ask: write }
    expect:
      stalls: { for: 350ms, after: killed, until: back }
      live: { within: 2s, after: back, until: over }
  - cell: writes-of-3-without-leader
    values: { down: [n2, n3], left: n1, ask: write }
    expect:
      stalls: { for: 350ms, after: killed, until: back }
      live: { within: 2s, after: back, until: over }
  - cell: writes-of-5
    nodes: 5
    values: { down: [n1, n2, n3], left: n4, ask: write }
    expect:
      stalls: { for: 350ms, after: killed, until: back }
      live: { within: 2s, after: back, until: over }
  - cell: confirmed-reads
    rules: { read_mode: read_index }
    values: { down: [n2, n3], left: n1, ask: read }
    expect: { stalls: { for: 350ms, of: reads, after: killed, until: back } }
  # A leader that reaches no other node answers the reads. Such reads may be stale, but here no node can have written a
  # newer value.
  - cell: local-reads
    rules: { read_mode: local }
    values: { down: [n2, n3], left: n1, ask: read }
    expect: { live: { within: 300ms, of: reads, after: killed, until: back } }
