# Faults that wait for moments: a new leader is cut off, a voter restarts, and the members change during a change of leader.
# Every answer must be linearizable, and no node may break a promise.
version: 1
name: moments
system: { use: raftkv, nodes: 5, data: memory, tcp-retry: 20ms }
workload: { kind: register, clients: 10, rate: 300/s, write-once: 20%, op-timeout: 500ms }
duration: 15s
stretch: true
faults:
  every: 200ms..500ms
  mix:
    - partition: { shape: isolate-leader, for: 400ms..800ms, weight: 2 }
    - partition: { when: elected, shape: split, target: pair, for: 400ms..800ms }
    - kill: { when: vote, target: actor, for: 10ms..50ms }
    - kill: { when: restart, target: actor, for: 100ms..300ms }
    - change-members: { when: elected, target: actor }
    - change-members: { target: leader }
quiesce: 10s
checks: [linearizable, lost-commits, election-safety, election-has-quorum, keeps-promises, leader-completeness]
expect: safe
