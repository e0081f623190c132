# Clients write keys with a TTL and renew some of them. None may be gone before its TTL has passed, whatever the leader's clock says.
version: 1
name: ttl-lease-clock
scenario:
  topic: clocks
  en: Does a key with a TTL expire early after a clock jump or a failover?
  zh: 时钟跳变或故障切换后，带 TTL 的键会提前过期吗？
workload: { kind: lease, rate: 60/s, ttl: 4s }
checks: [{ lease-expiry: { clock-faults: judge } }]
procedures:
  # Replaces the shared procedure, whose marker is a register. L gets the chance to grant a lease that no other node has.
  lag-behind:
    takes: [ahead, limit]
    steps:
      - wait: 1ms
        label: fault
      - if: others(ahead) - proxies() != {}
        then:
          - cut: ahead <-> others(ahead) - proxies()
      - begin: { grant-lease: { at: L, key: at-risk, value: 2, ttl: 20s, client: writer }, as: alone }
      - wait: 300ms
        label: lagging
      - wait: not pending(alone) or (elapsed(fault) >= limit and elapsed(lagging) >= Latency)
  # Reads the leases of the steps until the store answers for both, for up to 8 failovers. A lost one shows only while its TTL lasts.
  read-leases:
    steps:
      - wait: 1ms
        label: reading
      - repeat: 100
        until: (acked(older) and acked(newer)) or elapsed(reading) >= 8 failovers
        do:
          - wait: 0.1 failovers
          - get: { key: at-risk, client: reader, as: newer }
          - get: { key: replicated, client: reader, as: older }
matrix:
  - cell: jump
    situation:
      en: The leader's wall clock jumps forward by an hour while clients hold keys with a TTL
      zh: 客户端持有带 TTL 的键时，leader 的墙上时钟向前跳一小时
      role: leader
    steps:
      - fault: { clock: { target: L, change: forward, by: 1h } }
        label: fault
      - call: hold
      - heal: fault
        label: healed
  - cell: failover
    situation:
      en: The leader crashes while clients hold keys with a TTL
      zh: 客户端持有带 TTL 的键时，leader 崩溃
      role: leader
      worst-case:
        with: { en: if they lag, zh: follower 落后时 }
        without: { en: if the followers are up to date, zh: follower 没有落后时 }
      race: true
    workload: { kind: lease, rate: 60/s, ttl: 20s }
    steps:
      - wait: 20s
        worst-case: false
        note: Some leases now live only by their renewals, which a store may fail to replicate.
      - wait: 1ms
        label: timed
      - grant-lease: { key: replicated, value: 1, ttl: 20s, timeout: 5 failovers, expect: ok }
      - let: { Latency: elapsed(timed) }
      - wait: 1s
      # L must lead the shard of that key.
      - for-each: { N: primaries() }
        do:
          - get: { at: N, answered-by: any, key: at-risk, client: writer, as: asked }
          - if: acked(asked)
            then:
              - let: { L: N }
      - kill: L
        label: fault
        worst-case: false
      - call: crash-with-lag
        worst-case: true
      - parallel:
          - - call: hold
          - - call: read-leases
      - heal: all
        worst-case: true
      - start: { node: L, expect: any }
        label: healed
      # A store without failover answers only now. Another must not be asked again, or a stale L could make a lost lease look alive.
      - if: not (acked(older) and acked(newer))
        then:
          - call: read-leases
      - let: { AtRisk: 0 }
      - if: acked(alone)
        worst-case: true
        then:
          - let: { AtRisk: 1 }
      - wait: reply(older) = 1 and (AtRisk = 0 or reply(newer) = 2)
        within: 1ms
        else:
          # A store that does not recover has a verdict of its own.
          - wait: write
            else: []
            then:
              - wait: 1ms
                label: no_effect
                note: The leases from before the crash could not be read while their TTL lasted. For a slow failover, state a longer `ttl` under `limits`.
