# Clients write keys with a TTL and renew some of them. None may be gone before its TTL has passed, whatever the leader's clock says.
version: 1
name: ttl-lease-clock
scenario:
  topic: clocks
  en: Does a key with a TTL expire early after a clock jump or a failover?
  zh: 时钟跳变或故障切换后，带 TTL 的键会提前过期吗？
workload: { kind: lease, rate: 60/s, ttl: 4s }
checks: [{ lease-expiry: { clock-faults: judge } }]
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
    # A key that the failover has lost shows only while its TTL lasts.
    workload: { kind: lease, rate: 60/s, ttl: 20s }
    steps:
      - kill: L
        label: fault
        worst-case: false
      # This is `crash-with-lag`, which can write no marker beside leases. Only a client can put a lease at risk, so it gets more time.
      - call: lag-behind
        with: { ahead: L, limit: 1s }
        worst-case: true
      - if: others(L) != {}
        worst-case: true
        then:
          - wait: write
            within: 1s
            else: []
          - fault: { connections: { target: L, how: reset, links: all } }
            label: discarded
      - kill: L
        worst-case: true
      - call: hold
      - heal: all
        worst-case: true
      - start: { node: L, expect: any }
        label: healed
