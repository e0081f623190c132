id: t-how-to-benchmark
asked: [S0-067]
question:
  zh: "怎么测试性能？"
  en: "How should performance be tested?"
answer:
  zh: |
    测性能要用开环负载：按固定速率发请求，从“计划发出的时刻”算延迟。闭环客户端在系统卡住时也停下来，会把最坏的
    延迟漏掉（coordinated omission）。
    先预热；报告 p50、p99、p999 和最大值，而不是平均值；同时给出吞吐和客户端数、值大小、读写比例、节点
    数、磁盘和网络条件。写的基准必须真的等 fsync。
    分阶段报告：正常、故障期间、恢复之后，另外给出最长的不可用时间。比较两个系统时用同样的客户端、同样
    的机器、交替运行多次，给中位数和范围。
    性能数字不回答正确性：同一次运行的历史也要检查；没有 fsync 的快不算快。
  en: |
    A benchmark should use an open-loop load. Schedule requests at a fixed rate, and measure latency from the moment when a
    request was due. A closed-loop client stops when the system stalls, so it misses the worst latencies
    (coordinated omission).
    Warm up first. Report p50, p99, p999 and the maximum, not the mean. Also give the throughput, the number
    of clients, the size of values and the mix of reads and writes. State the number of nodes, the disk and
    the network. A write benchmark must really wait for fsync.
    Report each phase separately: normal operation, during the fault, and after recovery. Report the longest
    outage too. To compare two systems, use the same client and the same machine. Run the systems in turn
    several times, and give the median and the range.
    Performance figures do not show correctness, so check the history of the same run. Speed without fsync
    does not count.
see: [batching-pipelining, cluster-size-cost, read-throughput, unavailability-during-election]
