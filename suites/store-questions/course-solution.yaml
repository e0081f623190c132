version: 1
name: course-solution
question:
  group: I
  asked: [S0-134, S0-161, S0-213]
  zh: "课程实验（6.824、Maelstrom）里写的 Raft 怎么测试？"
  en: "How do I test the Raft that I wrote for a course (6.824, Maelstrom)?"
  answer:
    zh: "测试课程作业里写的 Raft，可以把它作为真实进程运行，再检查客户端看到的结果。这个实现在读走日志时通过；leader 直接读本地状态时就会出错。"
    en: "To test the Raft that you wrote for a course, run it as real processes and check the results that clients see. This solution passes when reads go through the log. It fails if the leader reads its local state."
  why:
    zh: |
      Maelstrom 程序不用修改：`raftcheck init --from maelstrom`。6.824 的实现用的是模拟网络，
      需要先加一个使用真实 socket 的主程序，再用 `raftcheck init`。
    en: |
      A Maelstrom program runs unchanged: `raftcheck init --from maelstrom`. A 6.824 solution uses a simulated
      network. Give it a small main program with real sockets, and then run `raftcheck init`.
system: { use: course-raft, nodes: 3 }
workload: { kind: register, clients: 6, rate: 60/s, keys: 1, op-timeout: 300ms }
# Each node is cut off once. So one of the cuts hits the leader.
steps:
  - { label: begun, heal: all }
  - wait: elapsed(begun) >= 2s
  - { label: cut1, partition: [[n1], [n2, n3]] }
  - wait: elapsed(cut1) >= 3s
  - { label: cut2, partition: [[n2], [n1, n3]] }
  - wait: elapsed(cut2) >= 3s
  - { label: cut3, partition: [[n3], [n1, n2]] }
  - wait: elapsed(cut3) >= 3s
matrix:
  - cell: reads-through-the-log
    expect: safe
  - cell: reads-at-the-leader
    rules: { reads: leader }
    expect: { violates: [linearizable] }
