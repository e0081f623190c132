# Operators restart nodes one by one, remove and add members, and change the rules of a node for a while.
# Meanwhile, failures spread from node to node. No operation may be lost or reordered.
version: 1
name: maintenance
system: { use: raftkv, nodes: 5, rules: { preset: production } }
workload: { kind: register, clients: 10, rate: 400/s, keys: 8, mix: { read: 5, write: 4, cas: 1 }, write-once: 20%, op-timeout: 1s }
duration: 12s
stretch: true
faults:
  every: 500ms..1500ms
  mix:
    - rolling-restart: { target: minority, how: stop, out: 200ms, between: 300ms, weight: 2 }
    - remove-member: { target: any, for: 500ms..2s, weight: 3 }
    - remove-member: { target: leader, for: 500ms..2s }
    - reconfigure: { target: any, rules: [pre_vote=off, read_mode=log], for: 1s..2s, weight: 2 }
    - cascade: { target: minority, how: kill, every: 200ms, for: 500ms..1500ms }
    - cascade: { target: majority, how: pause, every: 200ms, for: 500ms..1500ms }
quiesce: 8s
checks:
  - linearizable
  - lost-commits
  - election-safety
  - vote-once
  - log-matching
  - leader-completeness
  - state-machine-safety
  - commit-monotonic
thresholds: { ops_ok: [count>=1000], faults_installed: [count>=5] }
expect: safe
