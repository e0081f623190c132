# etcd 3.4.23 answers a linearizable read with an old value (github.com/etcd-io/etcd/issues/20418). One slow link and a cut are enough.
# A follower repeats its ReadIndex request under the same id, so old heartbeat replies confirm a new read at a deposed leader.
version: 1
name: etcd-read-index
system: { use: etcd-gateway, nodes: 3, rules: { election-ms: 500 } }
within: 15s
steps:
  - let: { L: leader(), "F, G": others(L) }
  - put: { at: L, key: x, value: 1, expect: ok }
  # The delay from F to L grows to 2.5 s. It grows slowly, so that TCP keeps the heartbeats flowing.
  - { label: slow1, fault: { network: { target: F, peer: L, direction: outgoing, delay: 200ms } } }
  - wait: elapsed(slow1) >= 2s
  - { label: slow2, fault: { network: { target: F, peer: L, direction: outgoing, delay: 300ms } } }
  - wait: elapsed(slow2) >= 2s
  - { label: slow3, fault: { network: { target: F, peer: L, direction: outgoing, delay: 400ms } } }
  - wait: elapsed(slow3) >= 2s
  - { label: slow4, fault: { network: { target: F, peer: L, direction: outgoing, delay: 500ms } } }
  - wait: elapsed(slow4) >= 2s
  - { label: slow5, fault: { network: { target: F, peer: L, direction: outgoing, delay: 500ms } } }
  - wait: elapsed(slow5) >= 2s
  - { label: slow6, fault: { network: { target: F, peer: L, direction: outgoing, delay: 600ms } } }
  - wait: elapsed(slow6) >= 8s
  - assert: role(L) = leader
  - { label: alone, cut: L <-> G }
  # F asks L for a read index, and asks again every 500 ms. After 2.5 s, it also confirms the heartbeats that carry this request.
  - begin: { get: { at: F, key: x, mode: "${{ follower-read }}", timeout: 8s }, as: r }
  - wait: elapsed(alone) >= 3300ms
  # Those requests and confirmations are still on their way when L is replaced.
  - cut: L -> F
  - wait: role(F) = leader or role(G) = leader
  - put: { at: G, key: x, value: 2, expect: ok }
  - assert: role(L) = leader
  - get: { at: L, key: x, timeout: 3s }
checks: [linearizable]
matrix:
  - cell: repeated-request
    values: { follower-read: read-index }
    expect: { violates: [linearizable] }
  # The same faults, but F asks for no read index. The old leader then does not answer.
  - cell: no-request
    values: { follower-read: local }
    expect: safe
