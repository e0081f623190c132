# Stops each node with SIGTERM and starts it again. The next node follows once this one is ready and a write has been acknowledged.
version: 1
name: rolling-restart
scenario:
  topic: nodes
  en: How many calls fail during a rolling restart?
  zh: 滚动重启期间有多少请求失败？
steps:
  - for-each: { N: "peers(L), L" }
    do:
      - fault: { stop: { target: N, grace: 30s, limit: none } }
        label: fault
      - heal: fault
        label: healed
      - wait: ready(N) or exited(N)
        else: []
      - wait: write
        else: []
      - wait: 1 failover
matrix:
  - cell: sigterm
    situation:
      en: The nodes are stopped with SIGTERM and restarted, one after another
      zh: 各节点依次被 SIGTERM 停止并重启
      hits: all
