# With `--store`, these words decide between questions that match about equally well.

# Words and phrases by their meaning. Case and the endings -s, -ed, -ing and -e do not matter.
words:
  add: add, join, scale out, scale up, grow, expand, new member, new node, 加一, 加个, 加入, 添加, 新增, 增加, 扩容, 新节点, 加节点, 加机器
  all: all, every, whole, entire, everything, 所有, 全部, 整个, 全都, 整体
  away: long time, hours, days, week, month, catch up, rejoin, come back, far behind, 很久, 几天, 一周, 长时间, 追上, 追赶, 重新加入, 回来
  backup: backup, old copy, restore, disk image, vm snapshot, 备份, 旧副本, 旧的副本, 镜像, 还原
  clock: clock, ntp, system time, time jump, leap second, time skew, 时钟, 系统时间, 时间跳, 时间不准, 时间回拨, 时间被调, 时间被改, 闰秒
  clone: clone, twin, same id, same identity, duplicate node, 克隆, 同一个 id, 相同的 id, 相同 id
  corrupt: corrupt, corruption, bit flip, bitflip, bit rot, bitrot, flip, bad sector, bad block, damage, garble, 损坏, 翻转, 坏块, 写坏
  cpu: cpu, throttle, noisy neighbour, noisy neighbor, 处理器
  crash: crash, die, dies, died, dying, dead, down, kill, sigkill, fail, failure, failover, offline, lose, lost, gone, 挂, 宕, 崩, 死, 杀, 故障, 下线, 掉线, 没了, 坏
  descriptors: file descriptor, open files, ulimit, emfile, fd, fds, 文件描述符, 句柄
  disk: disk, drive, ssd, volume, storage, ebs, io, i o, file system, filesystem, 盘, 存储卷, 文件系统
  first-start: first start, first boot, first startup, bootstrap, initialize, initialization, 首次启动, 第一次启动, 初始化
  flapping: flap, flaky, up and down, down and up, intermittent, comes and goes, 时断时, 闪断, 时好时坏, 断断续续, 抖动
  follower: follower, replica, secondary, standby, slave, 从节点, 从库, 备库, 备机, 副本
  fsync: fsync, fdatasync, sync, 刷盘, 落盘
  full: full, fill, out of space, out of disk, no space, enospc, 满, 空间不足, 没空间, 没有空间
  half: half, 2 2, 2 and 2, two and two, even, evenly, 对半, 两半, 偶数, 各两
  half-open: half open, without a reset, no rst, black hole, blackhole, connections hang, 半开, 黑洞, 连接挂起
  hanging: hang, stuck, stall, unresponsive, freeze, frozen, 卡死, 卡住, 挂起, 无响应
  large: large, huge, big, giant, megabyte, mb, mib, 很大, 超大, 大的, 大 value, 大 key, 大值, 巨大
  latency: latency, wan, regions, cross region, far apart, continents, round trip, rtt, slow network, network is slow, 延迟, 跨机房, 跨地域, 跨区, 异地, 网络很慢, 网络慢
  leader: leader, primary, master, 主
  link: link between, connection between, 之间的链路, 之间的连接
  lock: lock, fencing, 锁
  log: log, wal, journal, 日志
  loop: loop, crashloopbackoff, keeps crashing, keeps restarting, keeps dying, over and over, again and again, repeatedly, 反复, 不停, 不断, 一直重启, 循环
  member: membership, reconfiguration, reconfigure, add, remove, 成员变更, 变更成员, 扩容, 缩容
  memory: memory, oom, oomkilled, ram, heap, 内存
  node: node, server, machine, host, member, instance, box, vm, pod, cluster, replica, follower, leader, primary, master, majority, minority, quorum, 节点, 机器, 台, 服务器, 实例, 成员, 集群, 主, 从, 多数
  one-way: one way, asymmetric, one direction, unidirectional, 单向, 单通, 非对称, 只能发, 只能收
  packet-loss: packet loss, packets, lossy, reorder, drops messages, message loss, 丢包, 乱序, 重复包
  partition: partition, split, isolate, cut off, unplug, unreachable, disconnect, netsplit, firewall, loses network, network outage, network failure, network fails, network goes down, 分区, 隔离, 断网, 脑裂, 失联, 网络断, 网络中断, 拔网线, 网线
  pause: pause, gc, garbage collection, freeze, frozen, sigstop, suspend, hang, stop the world, 暂停, 卡顿, 卡住, 卡死, 冻结, 停顿, 假死
  persist: persist, persistent, durable, forget, forgets, forgot, lose, lost, store, 持久化, 丢, 落盘, 忘
  power: power, blackout, plug, ups, pdu, 断电, 掉电, 停电, 电源, 没电
  read: read, 读
  read-only: read only, readonly, erofs, 只读
  remove: remove, decommission, scale in, scale down, shrink, kick out, 移除, 删除节点, 踢, 缩容, 摘除, 摘掉
  replace: replace, swap, 替换, 更换, 换掉
  restart: restart, reboot, bounce, 重启, 重新启动
  retry: retry, retries, retried, resend, 重试, 重发
  rolling: rolling, one by one, one at a time, one after, in turn, sigterm, graceful, gracefully, 滚动, 逐个, 逐台, 依次, 轮流, 挨个, 一台一台, 优雅
  single: single node, standalone, one node cluster, 单机, 单节点
  slow: slow, sluggish, latency, degraded, 慢, 延迟
  snapshot: snapshot, 快照
  stale: stale, old, outdated, lag, behind, up to date, fresh, 旧, 过期, 落后, 最新, 脏
  timeout: timed out, time out, timeout, 超时
  torn: torn, partial write, half written, partially written, 写了一半, 写到一半, 撕裂
  transfer: transfer, hand over, handover, switchover, move leader, step down, 转移, 移交, 切主, 主动切换
  transmission: install, receive, transfer, send, download, 安装, 接收, 传输, 发送
  truncated: truncate, tail, cut short, 截断, 尾部, 末尾
  value: value, payload, write, key, object, blob, request, 值, 写, 请求
  vote: vote, votedfor, voted for, 投票, 选票
  wipe: wipe, erase, empty disk, blank disk, empty data, rm rf, reformat, its data, their data, its disk, their disks, data directory, data dir, 清空, 被删, 删了, 误删, 格式化, 空磁盘, 数据目录
  write: write, put, request, 写, 请求

# A scenario, and the meanings that a question must all have. The first line that fits wins, so specific ones come first.
cues:
  - [voted-for-lost, vote, persist]
  - [wal-torn-tail, torn]
  - [first-start-crash, first-start]
  - [single-node-durability, single, power]
  - [power-loss-whole-rack, power]
  - [read-only-fs, read-only]
  - [disk-full-leader, disk, full]
  - [memory-exhaustion, memory]
  - [fd-and-connection-exhaustion, descriptors]
  - [cpu-starvation, cpu]
  - [lease-read-clock, clock, read]
  - [clock-jump-forward-back, clock]
  - [cloned-node-same-id, clone]
  - [lock-fencing, lock]
  - [snapshot-corrupt, snapshot, corrupt]
  - [restore-one-node-from-old-copy, backup]
  - [snapshot-transfer-interrupted, snapshot, transmission, crash]
  - [snapshot-crash-atomicity, snapshot, crash]
  - [log-tail-truncated, log, truncated]
  - [wal-bitflip-middle, log, corrupt]
  - [wal-bitflip-middle, disk, corrupt]
  - [fsync-eio, fsync, crash]
  - [slow-disk-leader, disk, slow]
  - [leader-disk-dead, disk, hanging]
  - [amnesia-one-of-three, wipe]
  - [leader-disk-dead, disk, crash]
  - [crash-loop, loop, crash]
  - [crash-loop, loop, restart]
  - [rolling-restart, rolling, restart]
  - [config-change-in-partition, member, partition]
  - [replace-node-order, replace, node, crash]
  - [remove-leader-step-down, remove, leader]
  - [removed-server-disrupts, remove, node]
  - [leader-transfer, transfer, leader]
  - [flapping-link, flapping]
  - [asymmetric-link, one-way]
  - [network-half-open, half-open]
  - [message-loss-dup-reorder, packet-loss]
  - [wan-deployment, latency]
  - [partial-three-node-chain, link]
  - [retry-duplicate, retry]
  - [ghost-write, write, timeout]
  - [big-value, large, value]
  - [read-lagging-follower, read, follower]
  - [read-local-deposed-leader, read, stale, leader]
  - [read-local-deposed-leader, read, partition]
  - [reads-after-restart, read, restart]
  - [read-lagging-follower, read, stale]
  - [even-cluster-2-2-split, partition, half]
  - [rejoin-term-inflation, partition, follower]
  - [minority-leader-writes, partition]
  - [zombie-leader-resume, pause, leader]
  - [cascading-gc-pauses, pause]
  - [node-rejoin-catchup, node, away]
  - [add-empty-server, add, node]
  - [restart-all-recovers, all, restart]
  - [unavailability-during-election, leader, crash]
  - [one-of-three-down, node, crash]
  - [rolling-restart, node, restart]
