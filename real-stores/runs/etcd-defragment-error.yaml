# A node whose defragmentation has failed is left without a transaction, and panics at its next write.
version: 1
name: etcd-defragment-error
system: { use: etcd-gateway, nodes: 3 }
# A node may exit within 5 s of a fault of its disk, so the next write has to come later than that.
workload: { kind: register, clients: 1, rate: 0.15/s, mix: { write: 1 } }
duration: 9s
quiesce: 10s
faults:
  steps:
    - crash-at: { target: n1, point: [write db.tmp, "write db.tmp.#"], how: error, for: 500ms }
    - defragment: { target: n1 }
    - wait: 8s
