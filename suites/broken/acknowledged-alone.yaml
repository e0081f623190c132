# The leader acknowledges a write as soon as it is in its own log (`ack_at: local_append`). It is cut off again and again.
# The next leader does not have the writes from that time, so acknowledged writes are lost.
version: 1
name: acknowledged-alone
system: { use: raftkv, nodes: 5, rules: { ack_at: local_append } }
workload: { kind: register, clients: 10, rate: 400/s, keys: 4, mix: { read: 5, write: 5 }, op-timeout: 500ms }
duration: 10s
faults:
  every: 1500ms..2s
  mix:
    - partition: { shape: isolate-leader, for: 1s..1500ms }
quiesce: 5s
checks: [linearizable, election-safety, log-matching]
thresholds: { faults_installed: [count>=2] }
expect: { violates: [linearizable] }
