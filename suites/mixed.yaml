# All families of faults that Raft must survive, several at a time: links, connections, messages, processes, resources, clocks,
# disks, members and operator commands. Clients add elements to sets. Every acknowledged element must be in its set at the end.
version: 1
name: mixed
system: { use: raftkv, nodes: 5, rules: { preset: production } }
workload: { kind: set, clients: 10, rate: 400/s, keys: 8, op-timeout: 1s }
duration: 30s
stretch: true
faults:
  # Faults last longer than the time between them, so they overlap. At most two nodes are down or paused at a time.
  every: 300ms..1s
  mix:
    - partition: { shape: [majority, isolate-leader, bridge, ring, one-way], for: 1s..3s, weight: 3 }
    - network: { target: any, delay: 20ms, jitter: 15ms, loss: 5%, links: all, for: 1s..3s }
    - flap: { target: any, down: 150ms, up: 250ms, for: 500ms..2s }
    - connections: { target: any, how: [reset, stall], links: all, for: 500ms..2s }
    - messages: { target: minority, kinds: [append-entries, append-reply, vote-reply], how: delay, by: 60ms, share: 50%, for: 1s..2s }
    - kill: { target: leader, for: 500ms..2s }
    - kill: { target: any, for: 500ms..2s }
    - kill: { when: vote, target: actor, for: 10ms..200ms }
    - partition: { when: elected, shape: isolate, target: actor, for: 500ms..1s }
    - stop: { target: any, for: 1s..3s }
    - pause: { target: leader, for: 500ms..2s }
    - pause: { target: any, for: 500ms..2s }
    - starve: { target: any, share: 20%, period: 100ms, for: 1s..2s }
    - memory: { target: any, for: 1s..3s }
    - clock: { target: any, change: [fast, slow, forward], drift: 20%, by: 1s, clocks: both, for: 1s..3s }
    - power-failure: { target: any, unsynced: [lost, some], for: 500ms..2s }
    - power-failure: { target: minority, unsynced: [lost, some], for: 500ms..2s }
    - disk-slow: { target: any, sync: 10ms, for: 1s..2s }
    - disk-error: { target: any, on: sync, errors: 1, for: 500ms..2s }
    - disk-full: { target: any, as: [full, read-only], for: 500ms..1s }
    - remove-member: { target: any, for: 500ms..2s }
    - reconfigure: { target: any, rules: [pre_vote=off], for: 1s..2s }
    - campaign: { target: any }
    - transfer-leader: { target: any }
    - take-snapshot: { target: any }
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
thresholds: { ops_ok: [count>=1000], faults_installed: [count>=8] }
expect: safe
