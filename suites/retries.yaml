# Loses the answers to the clients, and then the leader. Its successor has updates whose clients do not know their outcome.
# If the calls have ids, the clients send those updates again, and the store must not carry them out twice.
version: 1
name: retries
system: { use: raftkv, nodes: 3, resend-after: 200ms, rules: { preset: production } }
workload: { kind: append, clients: 6, rate: 100/s, op-timeout: 1s }
duration: 30s
stretch: true
needs-answered-retry: true
faults:
  steps:
    - wait: write
    - wait: leader
    - network: { target: all, links: clients, direction: outgoing, loss: 100%, for: 400ms }
    - wait: 300ms
    # The kernel of a dead node would still deliver its answers.
    - connections: { target: all, how: reset, links: clients, for: 2s }
    - kill: { target: actor, limit: none, for: 2s }
    - wait: 3s
  repeat: 8
quiesce: 5s
expect: safe
