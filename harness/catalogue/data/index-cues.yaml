# These words tell which fault a question is about, which nodes it hits, and whether it reports a symptom.

# Words and phrases by their meaning. Case and the endings -s, -ed, -ing and -e do not matter.
# Within a phrase that begins with `!`, the other phrases of that meaning do not count.
# The program itself reads `leader`, `follower`, `all-followers`, `node` and `filler`.
words:
  add: add, join, scale out, scale up, grow, expand, new member, new node, 加一, 加个, 加入, 添加, 新增, 增加, 扩容, 新节点, 加节点, 加机器, extra node, another node, fourth, 加台, 加到, 扩到, !参加
  address: ip, address, hostname, dns name, 地址, 域名, 主机名
  all: all, every, whole, entire, everything, 所有, 全部, 整个, 全都, 整体
  all-followers: all followers, both followers, all the followers, all its followers, every follower, all replicas, both replicas, all standbys, both standbys, all secondaries, both secondaries, all slaves, both slaves, 从节点都, 从节点全, 从库都, 从库全, 备机都, 备库都, follower 都, follower 全, 所有从, 所有的从, 全部从, 所有 follower
  away: long time, hours, days, week, month, catch up, rejoin, come back, far behind, 很久, 几天, 一周, 星期, 长时间, 追上, 追赶, 重新加入, 回来, weekend, overnight, 天后, 三天, 两天, 几个小时, 几小时, 一个月, 落后太多
  backup: backup, old copy, restore, disk image, vm snapshot, roll back the vm, revert, last week s, yesterday s, night s snapshot, stale copy, outdated copy, 备份, 旧副本, 旧的副本, 镜像, 还原, 回档, 昨天的快照, 旧快照, 旧的数据目录
  client: client, app, application, 客户端, 应用
  clock: clock, ntp, system time, time jump, leap second, time skew, chrony, the time on, wrong time, time is wrong, time is off, 时钟, 系统时间, 时间跳, 时间不准, 时间回拨, 时间被调, 时间被改, 闰秒, 时间漂移, 时间不同步, 时间快, 时间慢, 改时间, 调时间, 时间错, 时间不对
  clone: clone, twin, same id, same identity, duplicate node, copied the vm, same name twice, 克隆, 同一个 id, 相同的 id, 相同 id, 一样的 id, id 重复, id 相同, 复制了一份
  cluster: cluster, 集群
  condition: if, when, after, during, while, because, without, unless, 如果, 要是, 假如, 后, 期间, 时
  correct: linearizable, linearizability, linearisable, linearisability, consistent, consistency, strongly, strong consistency, correct, correctly, correctness, 线性一致, 线性化, 强一致, 一致, 一致性, 正确, 正确性, !eventually consistent, !eventual consistency, !consistent hashing, !consistency check, !一致性检查, !最终一致性, !一致性哈希
  corrupt: corrupt, corruption, bit flip, bitflip, bit rot, bitrot, flip, bad sector, bad block, damage, garble, 损坏, 翻转, 坏块, 写坏, checksum, crc, 坏道, 校验
  cpu: cpu, throttle, noisy neighbour, noisy neighbor, 处理器
  crash: crash, die, dies, died, dying, dead, down, kill, sigkill, fail, failure, offline, lose, lost, gone, 挂, 宕, 崩, 死, 杀, 故障, 下线, 掉线, 没了, 坏, panic, segfault, terminate, shut down, goes away, broke, broken, 宕机, 崩溃, 关机, 停机, 停了, 停掉, !slow down, !slows us down, !step down, !scale down, !lose data, !lose any, !lose write, !lose acknowledged, !lose committed, !data lost, !data be lost, !data is lost, !writes lost, !writes be lost, !fail over, !requests fail, !calls fail, !writes fail, !故障切换, !故障转移, !挂起, !挂载, !卡死, !假死
  cut: cut, severed, down, drop, break, broke, broken, fail, lost, lose, outage, goes dark, 断, 不通, 挂, 故障, !断电, !不断
  data: data, write, record, update, commit, transaction, anything, key, message, 数据, 写, 提交, 记录
  definition: what is, what s, what does, define, definition, explain, model, 什么是, 是什么, 什么叫, 意思, 定义, 解释, 模型
  delay: latency, 延迟, 时延, !disk latency, !fsync latency, !io latency, !network latency, !盘延迟, !网络延迟
  deploy: deploy, deployment, rollout, roll out, upgrade, release, new build, new binary, 发布, 部署, 升级, 上线
  descriptors: file descriptor, open files, ulimit, emfile, fd, fds, 文件描述符, 句柄, too many connections, connection limit, 连接数
  disk: disk, drive, ssd, volume, storage, ebs, io, i o, file system, filesystem, 盘, 存储卷, 文件系统, hdd, nvme, pvc, raid, 存储设备
  durable: durable, durability, data safe, writes safe, rpo, 持久性, 数据安全, 数据可靠, 可靠性
  duration: how long, how fast, how quickly, how quick, how soon, how many seconds, how much, time, duration, downtime, outage, unavailable, speed, fast, seconds, 多久, 多长, 多快, 几秒, 多少秒, 时间, 耗时, 快, 中断, 不可用
  election: election, elect, new leader, 选举, 选主, 选出, 新主, 新 leader
  failover: failover, fail over, leader change, takeover, 故障切换, 故障转移, 主从切换, 主备切换, 切换
  filler: a, an, the, this, that, it, its, s, t, i, we, my, our, you, me, us, there, is, are, be, been, was, were, get, got, do, does, did, have, has, can, could, will, would, may, might, ever, never, always, not, any, some, of, to, for, from, with, in, on, and, or, how, what, which, when does, when do, when can, when will, when is, when are, under, possible, possibly, chance, risk, way, really, actually, still, already, just, sometimes, usually, typical, expect, happen, take, last, cost, need, see, return, serve, give, guarantee, sure, test, check, tell, whether, store, database, db, system, cluster, client, user, value, result, data, write, acknowledged, acked, confirmed, committed, successful, condition, circumstance, case, situation, 会, 不, 吗, 呢, 么, 啊, 的, 了, 是, 否, 有, 没, 能, 可, 这, 个, 它, 我, 们, 在, 下, 要, 到, 被, 过, 得, 一次, 一定, 总, 需, 大概, 一般, 到底, 什么, 哪些, 情况, 场景, 什么时候, 怎么样, 如何, 风险, 保证, 满足, 存在, 出现, 发生, 存储, 数据库, 系统, 集群, 客户端, 数据, 值, 写入, 已经, 已, 确认, 提交, 成功, 返回, 请问
  first-start: first start, first boot, first startup, bootstrap, initialize, initialization, 首次启动, 第一次启动, 初始化
  flapping: flap, flaky, up and down, down and up, intermittent, comes and goes, 时断时, 闪断, 时好时坏, 断断续续, 抖动, keeps dropping, on and off, unstable, 时通时断, 不稳定, 一会断
  follower: follower, replica, secondary, standby, slave, 从节点, 从库, 备库, 备机, secondaries, backup node, non leader, 备节点, 从机, 从副本, 从服务器, 从实例, 跟随者, 备用节点, 个从, 台从, 从挂, 从宕
  fresh: latest, newest, up to date, fresh, linearizable, linearizability, consistent, consistency, strongly, own writes, 最新, 一致, 强一致, 线性一致, 一致性
  fsync: fsync, fdatasync, sync, flush, 刷盘, 落盘
  full: full, fill, out of space, out of disk, no space, enospc, 满, 空间不足, 没空间, 没有空间, 100%, no room, disk space, quota, 空间不够, 空间耗尽, 空间用完
  graceful: graceful, gracefully, sigterm, cleanly, clean shutdown, orderly, 优雅, 正常关闭, 正常关机, 正常退出, 正常停
  half: half, 2 2, 2 and 2, two and two, even, evenly, equal, two on each, two against two, 2 vs 2, 对半, 两半, 偶数, 各两, 两两, 二比二, 一半, 平分, !even if, !even when, !even after, !half open, !到一半, !了一半
  half-open: half open, without a reset, no rst, black hole, blackhole, connections hang, 半开, 黑洞, 连接挂起, silently drops, conntrack, nat, 静默丢
  hanging: hang, stuck, stall, unresponsive, freeze, frozen, hung, d state, blocked, froze, 卡死, 卡住, 挂起, 无响应, hang 住, 夯
  io-error: eio, io error, i o error, input output error, write error, io 错误, io 报错, i o 错误, 读写错误
  isolation: isolation level, which isolation, what isolation, snapshot isolation, transaction isolation, isolation guarantee, isolation hold, isolation kept, serializable, serializability, serialisable, serialisability, repeatable read, read committed, read uncommitted, write skew, read skew, lost update, dirty read, phantom read, long fork, acid, 隔离级别, 隔离性, 快照隔离, 事务隔离, 串行化, 可重复读, 读已提交, 写偏斜, 丢失更新, 幻读, !serializable read, !read committed data
  large: large, huge, big, giant, megabyte, mb, mib, 很大, 超大, 大的, 大 value, 大 key, 大值, 巨大, blob, 几兆, 大对象
  latency: latency, wan, regions, cross region, far apart, continents, round trip, rtt, slow network, network is slow, 延迟, 跨机房, 跨地域, 跨区, 异地, 网络很慢, 网络慢, ping, 时延, 城市, 跨城, 跨国
  leader: leader, primary, master, 主, primaries, 领导者, !non leader, !new leader, !主动, !主机, !主从, !主备, !主要, !选主, !宿主, !新主, !一主
  lease: lease, 租约
  link: link between, connection between, 之间的链路, 之间的连接, one link, 条链路, 之间不通, 之间断
  lock: lock, fencing, 锁
  log: log, wal, journal, records, entries, 日志
  loop: loop, crashloopbackoff, keeps crashing, keeps restarting, keeps dying, over and over, again and again, repeatedly, 反复, 不停, 不断, 一直重启, 循环
  loss: lose, lost, loss, disappear, vanish, go missing, missing, gone, roll back, dropped, forget, 丢, 丢失, 丢掉, 消失, 回滚, 不见
  member: membership, reconfiguration, reconfigure, add, remove, config change, 成员变更, 变更成员, 扩容, 缩容, 加机器, 加节点, 变更
  memory: memory, oom, oomkilled, ram, heap, 内存
  network: network, link, connection, connectivity, line, fibre, fiber, cable, vpn, wan, uplink, switch, router, nic, interconnect, 网络, 网, 链路, 连接, 专线, 光纤, 光缆, 交换机, 路由器, 线路, 通信, !switch off, !switch over
  new: new, fresh, blank, empty, spare, another, 新, 空的, 空盘, !重新, !最新, !new leader
  node: node, server, machine, host, member, instance, box, vm, pod, majority, minority, quorum, 节点, 机器, 台, 服务器, 实例, 成员, 集群, 多数, replica, follower, leader, primary, master, standby, secondary, slave, process, 主, 从节点, 从库, 备机, 备库, 副本, 进程, 虚拟机
  one-node: one node, one server, one machine, one member, one host, a node, a server, a machine, a member, 一台, 一个节点, 某个节点, 某台
  one-way: one way, asymmetric, one direction, unidirectional, but not receive, but cannot receive, but can t receive, but not send, but cannot send, but can t send, only send, only receive, inbound, outbound, incoming, outgoing, not the other way, not vice versa, 单向, 单通, 非对称, 只能发, 只能收, 能发不能收, 能收不能发, 收不到但, 单方向, 一个方向, 但收不到, 但发不出
  oom-kill: oom kill, oom killer, oomkill, oomkilled, killed by the oom, killed for memory, oom 杀, 被 oom
  other-subject: upgrade, compaction, compact, defrag, migration, shard, paxos, 升级, 压缩, 迁移, 分片
  outcome: take effect, took effect, taken effect, go through, gone through, went through, applied, committed, succeed, 生效, 成功, 写进
  packet-loss: packet loss, lossy, reorder, drops messages, message loss, 丢包, 乱序, 重复包, lose packets, drop packets, packets are lost, packets get lost, packets are dropped, packets get dropped, packet drop, dropped packets, duplicate packets, of packets, of the packets, out of order
  no-links: 互相都不通, 彼此都不通, 全都不通, 都连不上, no node can reach, none can reach, all links, every link, datacenter loses network, cluster loses network
  partial: but both, everything else, other links, all other connections, 但都能, 其他都通, 其他链路, 其余链路, 互相不通
  own-backup: my backup, our backup, backup work, backup and restore, backup complete, backup is complete, backup under load, online backup, hot backup, 我的备份, 我们的备份, 备份能, 备份可以, 备份是否, 备份完整, 在线备份, 热备份
  partition: partition, split, isolate, cut off, unplug, unreachable, disconnect, netsplit, firewall, loses network, network outage, network failure, network fails, network goes down, 分区, 隔离, 断网, 脑裂, 失联, 网络断, 网络中断, 拔网线, 网线, cannot talk, can t talk, cannot reach, can t reach, cannot see, can t see, cannot communicate, lose contact, lost contact, lose connectivity, lost connectivity, iptables, 不通, 连不上, 断开, 无法通信, 不能通信, 防火墙, !隔离级别, !隔离性, !快照隔离, !事务隔离
  pause: pause, gc, garbage collection, freeze, frozen, sigstop, suspend, hang, stop the world, hung, stw, live migration, froze, 暂停, 卡顿, 卡住, 卡死, 冻结, 停顿, 假死, 挂起
  pre-vote: prevote, pre vote, 预投票, 预选
  persist: persist, persistent, durable, forget, forgets, forgot, lose, lost, store, 持久化, 丢, 落盘, 忘
  power: power, blackout, plug, pdu, 断电, 掉电, 停电, 电源, 没电, 跳闸, 拔电, !powered off, !power off, !power on, !power it on, !power up, !power back on, !plug in
  rate: runs fast, runs slow, run too fast, run too slow, ticks, drift, 走得快, 走得慢, 走快, 走慢, 漂移
  read: read, query, queries, lookup, old value, stale value, old data, 读, 查询, 查到, !只读
  read-only: read only, readonly, erofs, 只读
  remove: remove, decommission, scale in, scale down, shrink, kick out, 移除, 删除节点, 踢, 缩容, 摘除, 摘掉, evict, take out, 删掉节点, 剔除
  replace: replace, swap, 替换, 更换, 换掉, replacement, in its place, exchange, 换, !切换, !转换, !交换
  restart: restart, reboot, bounce, 重启, 重新启动
  retry: retry, retries, retried, resend, 重试, 重发
  rolling: rolling, one by one, one at a time, one after, in turn, sigterm, graceful, gracefully, 滚动, 逐个, 逐台, 依次, 轮流, 挨个, 一台一台, 优雅
  rto: rto, recovery time, 恢复时间
  shortage: out of, short of, low on, leak, pressure, exhaust, limit, full, oom, oomkilled, kill, not enough, allocate, 不足, 不够, 耗尽, 用完, 用光, 满, 爆, 泄漏, 溢出, 紧张
  single: single node, standalone, one node cluster, 单机, 单节点, only node, just one node, only one instance, without replicas, 单实例
  site: site, datacenter, datacentre, data center, data centre, dc, dcs, zone, az, azs, region, rack, office, building, cities, 机房, 数据中心, 可用区, 站点, 地域, 机架, 两地, 城市
  slow: slow, sluggish, latency, degraded, 慢, 延迟, iops, takes seconds
  snapshot: snapshot, checkpoint, 快照
  split-brain: split brain, 脑裂
  stale: stale, old, outdated, lag, behind, up to date, fresh, 旧, 过期, 落后, 最新, 脏, out of date, behind, 陈旧, 过时, 老数据
  timeout: timed out, time out, timeout, 超时
  torn: torn, partial write, half written, partially written, 写了一半, 写到一半, 撕裂
  transfer: transfer, hand over, handover, switchover, move leader, step down, 转移, 移交, 切主, 主动切换, hand leadership, move leadership, planned failover, manual failover, 手动切换, 计划内切换
  transmission: install, receive, transfer, send, download, 安装, 接收, 传输, 发送
  truncated: truncate, tail, cut short, last few, last entries, last records, 截断, 尾部, 末尾, 最后几条
  ttl: ttl, expire, expiry, expiration, 过期时间, 提前过期
  upgrade: upgrade, downgrade, new version, old version, older version, previous version, next version, new release, old release, previous release, mixed versions, version skew, new build, new binary, 升级, 降级, 新版本, 旧版本, 老版本, 回退版本, 版本回退, !kernel upgrade, !os upgrade, !内核升级, !系统升级
  value: value, payload, write, key, object, blob, request, 值, 写, 请求
  versions: version, mixed, old and new, different, differ, incompatible, semantics, logic, rule, format, old node, new code, new command, behaviour, behavior, 版本, 新旧, 不同, 不一样, 不兼容, 逻辑, 规则, 格式, 新命令
  vote: vote, votedfor, voted for, 投票, 选票
  wipe: wipe, erase, empty disk, blank disk, empty data, rm rf, reformat, its data, their data, its disk, their disks, data directory, data dir, 清空, 被删, 删了, 误删, 格式化, 空磁盘, 数据目录, reinstall, reimage, reprovision, comes back empty, came back empty, comes up empty, starts empty, restarts empty, empty volume, its volume, lost its state, ephemeral, emptydir, no data, 重装, 数据没了, 数据全没, 数据丢光, 空盘, 新盘, 换盘, 空数据, !wipe out, !wipe it out
  write: write, put, request, 写, 请求

# The meanings that say what happens to a node. The role that stands nearest to one of them is `leader-hit` or `follower-hit`.
faults: [backup, clock, clone, corrupt, cpu, crash, cut, descriptors, flapping, full, hanging, io-error, memory, one-way, partition, pause,
  power, read-only, remove, replace, restart, slow, torn, truncated, wipe]
# In a clause that asks, as in "does the leader hang if a follower dies", these are no fault.
effects: [hanging, pause, slow]
# What clients may see after any fault. A cue that needs one of these gives way to the cue of a fault that the
# question names: "does a pause cause stale reads" is about the pause.
symptoms: [read, stale, timeout, delay, split-brain]
# A property gives way to a named fault too: "is it linearizable if the leader is paused" is about the pause.
properties: [correct]
# These words for faults outweigh no symptom, because they also describe calls, as in "the read failed".
ambiguous: fail, failure, lose, lost, gone, drop, break, broke, broken, hang, hung, stuck, 没了, 坏, 卡住, 卡死, !leader fail, !leader failure, !leader hang, !hung leader, !primary fail, !primary hang, !node fail, !node failure, !node hang, !network fail, !leader 卡住, !leader 卡死, !节点卡住, !节点卡死

# A fault that a question denies is taken out of it, and the questions about that fault do not compete.
negation:
  # A lack of memory or of a backup is itself the trouble, so those meanings are not here.
  deniable: [clock, corrupt, crash, cut, flapping, full, hanging, io-error, oom-kill, packet-loss, partition, pause, power, restart, slow, wipe]
  # These deny the fault that follows in the same clause.
  denials: no, zero, not a single, nothing, none, nobody, neither, never, without, has not, hasn t, have not, haven t, had not, did not, didn t, is not, isn t, are not, aren t, was not, wasn t, were not, weren t, there s not, 没, 没有, 无, 未, 不存在, !有没有, !有无, !has no power, !have no power
  # Only these words, and those of `subjects`, may stand between a denial and its fault.
  between: has, have, had, is, are, was, were, s, been, being, got, gets, went, goes, a, any, one, single, of, the, my, our, them, ever, even, actually, really, 任何, 一, 个, 发生, 出现, 做, 过, 被, 人
  subjects: [disk, network, node]
  # A denial goes on after one of these, as in "no crashes or partitions".
  joints: or, nor, 或, 或者, 和
  # These deny a fault only before one of `contrasts`, as in "not full but slow".
  weak: not, doesn t, 不是, 不, !是不是, !会不会
  contrasts: but, just, only, still, yet, 而是, 只是, 但, 却, 就是, 还是

# The symptoms of `symptoms/` have the same words as the questions about their causes. These phrases tell who asks.
# A text with none of them is a plain statement, which is more likely a report.
mood:
  # Somebody reports what has happened.
  reports: my, mine, why does, why do, why did, why is, why are, why am, why can t, debug, bug, keeps, does not, doesn t, won t, fails to, test fails, I see, I get, I got, yet, still, although, even though, is that normal, is this normal, 我的, 我写, 为什么, 为啥, 排查, 明明, 居然, 竟然, 却, 一直, 老是, 总是, 结果, 发现, 不了, 报错, 测试, 咋回事, 怎么回事, 什么原因, 正常吗
  # Somebody wonders what could happen, or what to do.
  hypotheses: what if, what happens, what would, what will, would, could, should, must, may, is it safe, is that safe, safe to, is it ok, is that ok, ok to, okay to, is it fine, can I, can a, can the, can we, can my, can our, will my, will we, will it, will that, does my, is my, are my, do we, do I, is it possible, good enough, worth, necessary, any reason, how does, how do I avoid, what is, !why does my, !why is my, !why are my, !why do we, !why do I, !how do I debug, !how do I find, !what could, !what is wrong, !what is going on, !should be, !could not, 如果, 假如, 要是, 会怎样, 会怎么样, 会发生什么, 会出什么, 后果, 会不会, 能不能, 可不可以, 行不行, 要不要, 用不用, 该不该, 是不是, 对不对, 够不够, 有没有问题, 是什么, 什么是, 吗, 必须, 必要, 避免, 风险, 安全, 多少, 多久, 哪些, !正常吗, !bug 吗, !是什么原因, !是什么问题
  # These ask the same, but only as the first words of a text.
  openings: what, which, when do, when does, when is, when can, when must, how, is, are, can, do, does, will, !what could, !what is wrong, !what is going on, !how come, !how could, !how do I debug, !how do I find, !is it a bug, !is it normal, !can t
# A text with only these meanings, such as "all nodes restart", also asks what would happen.
situations: [add, all, away, clock, cluster, corrupt, crash, cut, disk, follower, full, leader, network, node, one-node, partition, power,
  remove, replace, restart, wipe]

# Situations that have no scenario, although one has similar words. No scenario is run for such a question.
unanswered:
  - [pause, all, node, no rolling, no leader-hit, no follower-hit, no one-node]

# Questions that assume something, and the meaning that says it. Without that meaning, a text does not get their answer:
# "is a rolling deploy safe" must not get the answer for versions whose rules differ.
premises:
  prevote-mixed-upgrade: pre-vote
  rolling-upgrade-mixed-rules: versions

# A broad question, and the meanings that a text must all have. Apart from `filler`, the text may have no other meaning.
broad:
  - [lost-writes, loss, data, no isolation]
  - [lost-writes, durable]
  - [stale-reads, read, stale]
  - [stale-reads, read, fresh]
  - [stale-reads, read, correct]
  - [stale-reads, stale, data]
  - [linearizable, correct, no definition]
  - [failover-time, failover, duration]
  - [failover-time, election, duration]
  - [failover-time, rto]

# A scenario, and the meanings that a question must all have, or with `no` must not have.
# The first line that fits wins, so specific ones come first.
cues:
  - [rolling-upgrade, upgrade, no pre-vote]
  - [isolation-in-failover, isolation, failover]
  - [isolation-in-failover, isolation, leader-hit]
  - [isolation-in-failover, isolation, election]
  - [isolation-in-failover, isolation, partition]
  - [isolation-levels, isolation]
  - [voted-for-lost, vote, persist]
  - [wal-torn-tail, torn]
  - [first-start-crash, first-start]
  - [single-node-durability, single, power]
  - [power-loss-whole-rack, power]
  - [read-only-fs, read-only]
  - [disk-full-leader, disk, full]
  # The OOM killer sends SIGKILL, and no allocation fails.
  - [unavailability-during-election, oom-kill, leader]
  - [one-of-three-down, oom-kill]
  - [memory-exhaustion, memory, shortage, no slow]
  - [fd-and-connection-exhaustion, descriptors]
  - [cpu-starvation, cpu]
  - [ttl-lease-clock, ttl, no read, no lock]
  - [lease-read-clock, clock, read]
  - [lease-read-clock, lease, pause, no lock]
  - [lease-read-clock, clock, rate, leader]
  - [clock-jump-forward-back, clock]
  - [cloned-node-same-id, clone]
  - [lock-fencing, lock]
  - [snapshot-corrupt, snapshot, corrupt]
  - [restore-own-backup, backup, own-backup, no one-node, no follower-hit]
  - [restore-one-node-from-old-copy, backup]
  - [snapshot-transfer-interrupted, snapshot, transmission, crash]
  - [snapshot-crash-atomicity, snapshot, crash]
  - [snapshot-lagging-follower, snapshot, away]
  - [log-tail-truncated, log, truncated]
  - [wal-bitflip-middle, log, corrupt]
  - [amnesia-one-of-three, disk, replace]
  - [amnesia-one-of-three, disk, new, no add, no slow]
  - [amnesia-one-of-three, disk, new, crash]
  - [wal-bitflip-middle, disk, corrupt]
  - [slow-disk-leader, fsync, slow]
  - [fsync-eio, fsync, crash]
  - [fsync-eio, fsync, io-error]
  - [slow-disk-leader, disk, slow]
  - [leader-disk-dead, disk, hanging]
  - [leader-disk-dead, io-error]
  - [amnesia-one-of-three, wipe]
  - [amnesia-one-of-three, disk, crash, follower-hit]
  - [leader-disk-dead, disk, crash]
  - [crash-loop, loop, crash]
  - [crash-loop, loop, restart]
  - [rolling-restart, rolling, restart]
  - [rolling-restart, rolling, deploy, no versions, no pre-vote]
  - [rolling-restart, graceful, crash]
  - [new-address, address, no clone, no partition]
  - [config-change-in-partition, member, partition]
  - [replace-node-order, replace, node, crash, no read]
  - [remove-leader-step-down, remove, leader-hit]
  - [replace-node-order, remove, node, crash]
  - [removed-server-disrupts, remove, node]
  - [leader-transfer, transfer, no snapshot, no partition]
  - [flapping-link, flapping]
  - [asymmetric-link, one-way]
  - [network-half-open, half-open]
  - [message-loss-dup-reorder, packet-loss]
  - [even-cluster-2-2-split, partition, half]
  - [even-cluster-2-2-split, no-links, no leader, no follower, no one-node]
  - [even-cluster-2-2-split, all, partition, no leader, no follower, no all-followers, no one-node]
  - [even-cluster-2-2-split, network, cut, half]
  - [minority-leader-writes, site, partition]
  - [minority-leader-writes, site, network, cut]
  - [wan-deployment, latency, no read, no cut]
  - [wan-deployment, network, slow]
  - [partial-three-node-chain, link, no site, no client, no all-followers]
  - [partial-three-node-chain, partition, partial]
  - [retry-duplicate, retry]
  # Whether a write took effect after its timeout is the same question after any fault.
  - [ghost-write, write, timeout, outcome, partition]
  - [ghost-write, write, timeout, outcome, pause]
  - [ghost-write, write, timeout, outcome, crash]
  - [ghost-write, write, timeout, pause, follower-hit]
  - [ghost-write, write, timeout]
  - [big-value, large, value]
  - [read-local-deposed-leader, read, leader-hit, partition]
  - [read-local-deposed-leader, read, leader-hit, network, cut]
  - [read-lagging-follower, read, follower, partition]
  - [read-lagging-follower, read, follower, network, cut]
  - [read-local-deposed-leader, read, partition]
  - [read-lagging-follower, read, follower, no leader-hit]
  - [read-local-deposed-leader, read, stale, leader]
  - [reads-after-restart, read, restart]
  - [read-lagging-follower, read, stale]
  - [minority-leader-writes, partition, all-followers]
  - [rejoin-term-inflation, partition, follower-hit]
  - [rejoin-term-inflation, partition, away, no leader-hit]
  - [rejoin-term-inflation, partition, one-node, no leader]
  - [minority-leader-writes, partition]
  - [rejoin-term-inflation, network, cut, follower-hit]
  - [rejoin-term-inflation, network, cut, one-node, no leader, no client]
  - [minority-leader-writes, network, cut, no client]
  - [zombie-leader-resume, pause, leader-hit]
  - [cascading-gc-pauses, pause]
  - [node-rejoin-catchup, node, away, no leader-hit, no remove]
  - [add-empty-server, add, node]
  - [restart-all-recovers, all, restart]
  - [unavailability-during-election, leader-hit, crash]
  - [unavailability-during-election, election, crash, no follower, no all]
  - [one-of-three-down, node, crash]
  - [restart-all-recovers, all, cluster, crash]
  - [unavailability-during-election, failover]
  - [unavailability-during-election, restart, leader-hit]
  - [one-of-three-down, restart, follower-hit]
  - [one-of-three-down, restart, one-node]
  - [rolling-restart, node, restart]
