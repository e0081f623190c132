id: rolling-restart
group: P
question:
  zh: "用 SIGTERM 逐台滚动重启，会有多少请求失败？"
  en: "How many calls fail during a rolling restart with SIGTERM?"
answer:
  zh: |
    滚动重启时，只要每台都重新提供服务之后再停下一台，多数派就一直都在，不会丢数据。
    发往正在停止的节点的请求会失败。停 leader 的代价取决于实现：先移交 leader 的存储只中断很短的时间，否则要等一次完整的故障切换。
  en: |
    A rolling restart loses nothing if each node serves again before the next one stops, because a majority is always left.
    Calls to the node that is stopping fail. The cost of stopping the leader depends on the implementation. A store that
    transfers leadership first has only a short outage, and any other needs a full failover.
see: [leader-transfer, unavailability-during-election, rolling-upgrade-mixed-rules]
