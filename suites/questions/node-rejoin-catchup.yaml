# A follower is killed or cut off while the others write, and then it comes back. The leader's log may or may not still
# hold the entries that the follower lacks.
# What must be seen: the follower catches up through entries or a snapshot. A killed node disturbs nobody. A node that
# was cut off does disturb the cluster if there is no PreVote.
version: 1
name: node-rejoin-catchup
question:
  group: B
  asked: [S0-107, S0-201, S0-174, S0-196]
  zh: "宕机节点重新加入集群后发生什么？"
  en: "What happens when a dead node comes back?"
  answer:
    zh: "宕机的节点恢复后以 follower 启动，带着磁盘上的 term、选票和日志；leader 找到日志一致的位置，补上缺的日志，太旧就发快照。"
    en: "A dead node that comes back starts as a follower, with the term, vote and log from its disk. The leader finds where the logs match and sends the missing entries. If the leader no longer has them, it sends a snapshot."
  why:
    zh: |
      重启的节点 term 是旧的，不会干扰集群；被隔离但一直运行的节点 term 已经增大，没有 PreVote 会引发
      选举。
      追赶期间它照常不影响提交，前提是其余节点仍有多数；补数据要限速，否则会抬高延迟。
    en: |
      A restarted node has an old term and does not disturb the cluster. A node that was cut off but kept
      running is different. Without PreVote it has raised its term, and it causes an election.
      While the node catches up, commits continue as long as the other nodes have a majority. You should limit
      the rate of the transfer, or it increases latency.
  sources: ["paper 5.3, 5.5 and 7"]
system:
  use: raftkv
  nodes: 3
  data: memory
  # The timeouts are long enough for a busy machine, so a running node is never late with a heartbeat.
  rules: { preset: paper, election_timeout: 400ms..800ms, heartbeat_interval: 25ms, snapshot: off }
workload: { kind: register, clients: 8, rate: 1000/s, keys: 8, mix: { write: 1 }, op-timeout: 500ms }
procedures:
  killed:
    takes: [leader, node]
    steps:
      - kill: node
      - let: { before: commit(leader) }
      - wait: commit(leader) >= before + 400
      - start: node
  cut-off:
    takes: [leader, node]
    steps:
      - isolate: node
      - let: { before: commit(leader) }
      - wait: commit(leader) >= before + 400
      - wait: role(node) = ${{ stands }}
      - heal: all
steps:
  - wait: leader() != none
  - let: { L: leader() }
  - let: { "F1, F2": others(L) }
  - wait: commit(L) >= 10 and commit(F1) >= 10 and commit(F2) >= 10
    label: begun
  - call: ${{ away }}
    with: { leader: L, node: F2 }
  # The node gets all entries that the others wrote without it. If its term is higher, only a leader of a later term can
  # send them.
  - let: { there: commit(L) }
  - wait: commit(F2) >= there
  - heal: all
    label: over
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  # The node starts as a follower in the term that it knew.
  - cell: killed-entries
    values: { away: killed, stands: follower }
    expect:
      behaviour:
        - { never: follows, after: begun, until: over }
        - { never: installs-snapshot }
  - cell: killed-snapshot
    rules: { snapshot: 100, log_keep: 20 }
    values: { away: killed, stands: follower }
    expect:
      behaviour:
        - { never: follows, after: begun, until: over }
        - { occurs: installs-snapshot, after: begun }
  # The node comes back with a higher term, and the leader has to step down.
  - cell: cut-off
    values: { away: cut-off, stands: candidate }
    expect: { behaviour: { occurs: elected, after: begun, until: over } }
  - cell: cut-off-with-pre-vote
    rules: { pre_vote: full }
    values: { away: cut-off, stands: pre_candidate }
    expect:
      behaviour:
        - { occurs: asks-pre-vote, after: begun }
        - { never: elected, after: begun, until: over }
