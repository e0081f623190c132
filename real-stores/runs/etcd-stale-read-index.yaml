# A linearizable read at a deposed leader returns an old value.
version: 1
name: etcd-stale-read-index
system: { use: etcd-gateway, nodes: 3 }
within: 15s
steps:
  - let: { L: leader(), "F, G": others(L) }
  - put: { at: L, key: x, value: 1, expect: ok }
  # The delay from F to L grows to 2.5 s. It grows slowly, so that TCP keeps the heartbeats flowing.
  - { label: slow1, fault: { network: { target: F, peer: L, direction: outgoing, delay: 200ms } } }
  - wait: 2s
  - { label: slow2, fault: { network: { target: F, peer: L, direction: outgoing, delay: 300ms } } }
  - wait: 2s
  - { label: slow3, fault: { network: { target: F, peer: L, direction: outgoing, delay: 400ms } } }
  - wait: 2s
  - { label: slow4, fault: { network: { target: F, peer: L, direction: outgoing, delay: 500ms } } }
  - wait: 2s
  - { label: slow5, fault: { network: { target: F, peer: L, direction: outgoing, delay: 500ms } } }
  - wait: 2s
  - { label: slow6, fault: { network: { target: F, peer: L, direction: outgoing, delay: 600ms } } }
  - wait: 8s
  - { label: alone, cut: L <-> G }
  # F asks L for a read index, and repeats that every 500 ms under the same id. After 2.5 s, it also confirms the heartbeats that carry this id.
  - begin: { get: { at: F, key: x, timeout: 10s }, as: r }
  - wait: elapsed(alone) >= 3700ms
  # Those requests and confirmations are still on their way when L is replaced.
  - cut: L -> F
  - wait: role(F) = leader or role(G) = leader
  - put: { at: G, key: x, value: 2, expect: ok }
  - get: { at: L, key: x, timeout: 3s }
