# Links go down and up, and connections are reset or stall silently, or deliver late. This hits the nodes and their clients.
# A new connection must not lose, repeat or reorder any operation that was acknowledged.
version: 1
name: connections
system: { use: raftkv, nodes: 3, rules: { preset: production } }
workload: { kind: register, clients: 10, rate: 400/s, keys: 8, mix: { read: 5, write: 4, cas: 1 }, write-once: 20%, op-timeout: 1s }
duration: 10s
stretch: true
faults:
  every: 400ms..1s
  mix:
    - flap: { target: any, down: 150ms, up: 250ms, for: 500ms..2s, weight: 2 }
    - flap: { target: leader, links: clients, down: 50ms, up: 50ms, for: 500ms..1s }
    - connections: { target: any, how: [reset, stall], links: all, for: 500ms..2s, weight: 3 }
    - connections: { target: all, how: reset, links: clients, for: 200ms..500ms }
    - hold-traffic: { target: leader, direction: [outgoing, incoming], for: 500ms..1s }
quiesce: 5s
checks:
  - linearizable
  - lost-commits
  - election-safety
  - vote-once
  - log-matching
  - leader-completeness
  - state-machine-safety
  - commit-monotonic
thresholds: { ops_ok: [count>=1000], faults_installed: [count>=6] }
expect: safe
