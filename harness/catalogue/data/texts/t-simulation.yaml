id: t-simulation
asked: [S0-131, S0-176]
question:
  zh: "如何仿真？单机协程模拟和多进程有什么区别？"
  en: "How does one simulate Raft, and how do coroutines in one process differ from several processes?"
answer:
  zh: |
    在单进程的确定性模拟中，网络、时钟、磁盘、随机数都由模拟器提供，一个种子就能重现一次运行；几小时的场景
    几秒跑完，能试很多种顺序。前提是协议代码不自己碰 IO、时钟和随机数。
    它看不到模拟器没有建模的东西：页缓存与 fsync、目录项、半写的文件、真实时钟的快慢、进程暂停、连接的
    半开、文件描述符耗尽、内核和库的行为。停掉一个协程也不同于 kill -9，更不同于掉电。
    多进程测试的是真实的程序：SIGKILL 丢内存但不丢页缓存，掉电才丢没有 fsync 的数据；SIGSTOP 造出“以为
    自己仍是 leader”的节点。代价是慢，而且种子只能固定计划，固定不了内核调度。
    两种都要：模拟求广度，真实进程验证模拟器所假设的东西。
  en: |
    A deterministic simulation runs in one process. A simulator provides the network, the clock, the disk and
    random numbers, so a seed reproduces a run exactly. Simulated hours pass in seconds, so you can try very
    many orders of events. The protocol code must not do IO, read a clock or draw random numbers by itself.
    A simulation cannot show effects that it does not model. Examples are the page cache and fsync, directory
    entries, half-written files and real clock speeds. Others are paused processes, half-open connections,
    exhausted file descriptors, and the behaviour of the kernel and libraries. Stopping a coroutine is not the
    same as kill -9, and it is even less like a power failure.
    With several processes, you test the real program. SIGKILL loses memory but not the page cache. Only a
    power failure loses unsynced data. SIGSTOP gives you a node that still believes that it is the leader.
    These tests are slower. A seed fixes the plan, but not the kernel's scheduling.
    Do both. Simulate to cover many cases, and run real processes to check the simulator's assumptions.
see: [crash-kinds, fsync-matrix, lease-read-clock, invariants-soak]
