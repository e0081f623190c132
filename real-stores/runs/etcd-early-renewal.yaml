# A leader that has not yet applied the grant of a lease answers its renewal with "lease not found".
version: 1
name: etcd-early-renewal
system: { use: etcd-gateway, nodes: 3 }
workload: { kind: lease, clients: 12, rate: 60/s, ttl: 10s, renewed: 100 }
warm-up: 0s
duration: 8s
faults:
  steps:
    - wait: leader
    # A slow commit of the database holds up the apply loop, but not Raft, so the followers still acknowledge grants.
    - crash-at: { target: actor, point: sync snap/db, how: hold, down: 6s, for: 6s }
    - wait: 1500ms
    # The clients of this follower move to the leader.
    - kill: { target: rest, for: 5s, limit: none }
    - wait: 6s
