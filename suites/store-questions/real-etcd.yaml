version: 1
name: real-etcd
question:
  group: I
  asked: [S0-155]
  zh: "follower 落后或 leader 被隔离时，etcd 还能读到最新值吗？"
  en: "Does etcd return the latest value while a follower lags or the leader is cut off?"
  answer:
    zh: "follower 落后或 leader 被隔离时，etcd 默认的线性一致读仍返回最新值，PreVote 开或关都一样。serializable 读可能返回旧值。"
    en: "A default read of etcd returns the latest value while a follower lags or the leader is cut off, with and without PreVote. A serializable read can return a stale value."
  why:
    zh: |
      默认读先向 leader 要 read index，并由多数派确认。serializable 读只看本地状态。
      3.4.23 的这个确认过程有一个罕见的 bug，见 suites/stores/etcd-read-index.yaml。
      没有 fencing 的锁见 `lock-fencing`。
    en: |
      A default read asks the leader for a read index, which a majority confirms. A serializable read asks no
      other node.
      Version 3.4.23 has a rare bug in that confirmation. The suite suites/stores/etcd-read-index.yaml shows it.
      For locks without fencing, see `lock-fencing`.
system: { use: etcd-gateway, nodes: 3 }
workload: { kind: register, clients: 6, rate: 100/s, keys: 3 }
duration: 6s
faults: { every: 2s, mix: [{ network: { target: follower, delay: 100ms, for: 1500ms } }] }
matrix:
  - cell: default-reads
    expect: safe
  - cell: serializable-reads
    rules: { serializable: true }
    expect: { violates: [linearizable] }
  - cell: leader-cut-off
    rules: { pre-vote: true }
    faults: { every: 3s, mix: [{ partition: { shape: isolate-leader, for: 3s } }] }
    expect: safe
  - cell: without-pre-vote
    rules: { pre-vote: false }
    faults: { every: 3s, mix: [{ partition: { shape: isolate-leader, for: 3s } }] }
    expect: safe
