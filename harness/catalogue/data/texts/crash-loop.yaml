id: crash-loop
group: P
question:
  zh: "一个节点反复崩溃又重启，会怎样？"
  en: "What if a node crashes and restarts in a loop?"
answer:
  zh: |
    一个节点反复崩溃重启时，其余节点仍是多数派，所以集群继续服务。重启的节点从 follower 做起，要等一个选举超时才会发起选举，所以通常不会干扰 leader。
    风险在恢复代码里：节点可能在恢复到一半时再次崩溃，所以恢复过程本身也必须经得起崩溃。在此期间，集群能容忍的故障少了一个。
  en: |
    A cluster keeps serving while one node crashes in a loop, because the other nodes are a majority. A restarted node begins as a follower and waits for an
    election timeout, so it seldom disturbs the leader.
    The risk is in the recovery code: the node may crash again halfway through it, so recovery must itself be crash-safe. Meanwhile
    the cluster tolerates one failure less.
see: [node-rejoin-catchup, restart-role, poison-entry]
