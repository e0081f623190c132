# The leader of five nodes is killed or stopped gracefully, and another node takes over. The cells use different election
# timeouts.
# What must be seen: the time without a leader grows with the election timeout. A graceful stop with a leadership transfer
# costs far less.
version: 1
name: unavailability-during-election
question:
  group: B
  asked: [S0-101, S0-121, S0-095]
  zh: "leader 崩溃会怎样，服务会中断多久？"
  en: "What if the leader crashes, and how long does the outage last?"
  answer:
    zh: "leader 崩溃后，集群在选出新 leader 之前无法服务，但不会丢失已确认的写。服务中断约一个选举超时加几次往返。论文的 150–300 ms 超时下是几百毫秒；etcd 默认 1–2 秒，TiKV 默认 10 秒以上。计划内的维护先转移 leader，只要约一次往返。"
    en: "When the leader crashes, there is no service until another node is elected, but no acknowledged write is lost. The outage lasts one election timeout plus a few round trips. That is a few hundred milliseconds with the paper's 150 to 300 ms. It is 1 to 2 s with etcd's defaults, and 10 s or more with TiKV's. A planned stop that transfers leadership first costs about one round trip."
  why:
    zh: |
      大部分时间花在“发现”上，所以缩短超时能缩短中断，但太短会引起不必要的选举。
      客户端看到的是延迟变长或结果未知，要用同一个序号重试，不能当作失败。
    en: |
      Most of the outage is the time to detect the failure. Shorter timeouts shorten it, but timeouts that are
      too short cause needless elections.
      Clients see long latencies or unknown outcomes. They must retry with the same sequence number, and must
      not treat the request as failed.
  sources: ["paper 9.3", "thesis 3.10"]
system:
  use: raftkv
  nodes: 5
  data: memory
  rules: { preset: production, heartbeat_interval: 20ms }
procedures:
  kill:
    takes: [node]
    steps:
      - kill: node
  stop:
    takes: [node]
    steps:
      - stop: node
steps:
  - repeat: 3
    do:
      - wait: leader() != none and converged()
        within: 15s
      - let: { L: leader() }
      - call: ${{ end }}
        with: { node: L }
      - wait: leader() != none
        within: 15s
      - start: L
checks: [vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: killed-300-600
    rules: { election_timeout: 300ms..600ms }
    values: { end: kill }
    expect: safe
  - cell: killed-100-200
    rules: { election_timeout: 100ms..200ms }
    values: { end: kill }
    expect: { degrades: { measure: leaderless.total, at-most: 1x, control: killed-300-600 } }
  - cell: killed-1500-3000
    rules: { election_timeout: 1500ms..3000ms }
    values: { end: kill }
    expect: { degrades: { measure: leaderless.total, at-least: 3x, control: killed-300-600 } }
  - cell: handed-over
    rules: { election_timeout: 300ms..600ms, leader_transfer_on_stop: true }
    values: { end: stop }
    expect: safe
  # The same stop, without a leadership transfer.
  - cell: stopped
    rules: { election_timeout: 300ms..600ms, leader_transfer_on_stop: false }
    values: { end: stop }
    expect: { degrades: { measure: leaderless.total, at-least: 3x, control: handed-over } }
