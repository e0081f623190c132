# Stops nodes gracefully and starts them again. A rolling restart takes the nodes of all roles, and the next one follows once a write has been
# acknowledged. After a stop of all nodes, the followers come back first, so they must have kept all that they acknowledged.
version: 1
name: rolling-restart
scenario:
  topic: nodes
  en: How many calls fail during a rolling restart?
  zh: 滚动重启期间有多少请求失败？
matrix:
  - cell: sigterm
    situation:
      en: The nodes are stopped gracefully and restarted, one after another
      zh: 各节点依次正常停止并重启
      hits: all
    steps:
      - for-each: { N: "others(L) - peers(L), peers(L), L" }
        do:
          - call: restart-gracefully
            with: { node: N }
      - wait: 100ms
        label: healed
  - cell: followers-first
    situation:
      en: All nodes are stopped gracefully at once, and the followers come back first
      zh: 所有节点同时正常停止，follower 先恢复
      hits: all
      majority: lost
      brief: true
      size: 3+
    steps:
      - wait: 1ms
        label: fault
      # The delay keeps the followers from learning that the last write is committed, or from getting it if the leader does not wait.
      - fault: { network: { target: L, direction: outgoing, delay: 300ms } }
        label: lag
      - put: { at: L, key: marker, value: 2, client: writer, timeout: 2s }
      - wait: 1ms
        label: stopping
      - fault: { stop: { target: all, grace: 15s, then: kill } }
        label: fault
      - if: elapsed(stopping) >= 15s
        label: no_effect
        note: A node had not exited 15 s after it was asked to stop, so it was killed. If SIGTERM does not stop it, write `stop` in the store file.
        then: []
      - heal: lag
      - start: { node: others(L), expect: any }
        label: healed
      - call: await-majority
      - start: { node: L, expect: any }
      - heal: fault
