# A deposed leader answers a read with an old value, because `VerifyLeader` counts replies to earlier requests.
version: 1
name: hashicorp-raft-verify-leader
system: { use: hashicorp-raft, nodes: 3 }
within: 10s
op-timeout: 2s
steps:
  - repeat: 8
    do:
      - let: { L: leader(), "F, G": others(L) }
      - put: { at: L, key: x, value: 1 }
      - get: { at: L, key: x }
      # The replies of the followers are still on their way when the next leader acknowledges its first write.
      - fault: { network: { target: L, direction: incoming, delay: 110ms } }
        label: slow
      - wait: 200ms
      - begin: { transfer: { from: L, to: F }, as: handover }
      - wait: role(F) = leader
        within: 1s
        then:
          - put: { at: F, key: x, value: 2 }
          - get: { at: L, key: x }
        else: []
      - heal: slow
      - wait: 1s
checks: [linearizable, stale-read]
