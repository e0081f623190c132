# A power failure of all nodes loses commits, although nobody repairs the cluster and each commit is synced.
# n2 and n3 have not synced the files of their state transfers, so they find no position, and copy the state of n1.
version: 1
name: galera-lost-without-repair
system: { use: galera, nodes: 3 }
workload: { kind: register, clients: 3, rate: 10/s, write-once: 50% }
steps:
  # This keeps n1 behind. Under load, it can also be behind by chance.
  - { fault: { disk-slow: { target: n1, sync: 2s, limit: none } }, label: slow }
  - put: { at: n2, key: a, value: 1, expect: ok }
  - put: { at: n2, key: b, value: 1, expect: ok }
  - put: { at: n2, key: k, value: 1, expect: ok }
  # With `kill` in its place, nothing is lost.
  - power-loss: [n1, n2, n3]
  - heal: slow
  - start: { node: [n1, n2, n3], expect: any }
