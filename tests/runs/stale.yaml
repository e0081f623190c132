# n3 is cut off, and answers a read from its own state. The key needs an escape in an annotation of GitHub.
version: 1
name: stale
system: { use: raftkv, nodes: 3, data: memory, rules: { election_timer: manual, read_mode: local } }
within: 60s
op-timeout: 60s
quiesce: 60s
steps:
  - campaign: n1
  - wait: role(n1) = leader
  - isolate: n3
  - put: { at: n1, key: 100%, value: 1, expect: ok }
  - get: { at: n3, key: 100%, expect: ok }
checks: [linearizable, election-safety, { stale-read: { max-age: 1h } }]
expect: safe
