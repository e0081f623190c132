# A cluster of one node acknowledges a write before it is in the WAL.
version: 1
name: etcd-single-node
system: { use: etcd-gateway, nodes: 1 }
steps:
  - put: { key: x, value: 1, expect: ok }
  - wait: 500ms
  - { label: slow, fault: { disk-slow: { target: n1, hold: syncs } } }
  - put: { key: x, value: 2 }
  - power-loss: n1
