# The words of the search. Chinese text is cut at these words, the longest first; the rest goes by pairs of characters.

# Words that tell no question from another.
silent: >-
  a after an and are as at be because been before but by can could did do does explain for from get go goes got had happen has have how i
  if in is it its me my need now of ok on or our should so still than that the their them then there they this to us was we were what when
  where which while who why will with would you your
  的 了 吗 呢 吧 啊 是 在 和 与 或 有 要 会 能 还 就 都 被 把 给 我 你 它 时 里 什么 怎么 怎样 怎么办 如何 为什么 哪些 可以 是否 会不会 能不能
  一下 一个 一条 一块 这个 那个 如果 出现 情况 问题 东西 干什么 有什么用 说说 讲讲 介绍 请问 影响 注意 合适 选不出主 没有主

# Words that can turn an answer around, like any number. A clear match has the same ones as the question, in the same order.
decisive: >-
  not no never without nobody none only all before after fewer less more one two three four five six seven eight nine
  leader follower candidate learner client majority minority old new read write
  不 没 无 未 非 只 全 少 前 后 一 二 两 三 四 五 六 七 八 九 选不出主 没有主

# Words that any question may add without a change of its meaning.
implied: raft node cluster

# A question with one of these words is about the subject of the catalogue.
subject: >-
  raft paxos consensus distributed node cluster computer database data follower majority backup snapshot log disk fsync network 台

# Each line has words of one meaning. Endings of English words do not matter.
same:
  - leader, leadership, master, 领导者, 领导人, 领导, 主节点, 主
  - follower, replica, slave, secondary, 跟随者, 从节点, 备节点, 副本
  - candidate, 候选人, 候选者
  - node, server, machine, 节点, 服务器, 机器
  - cluster, 集群
  - client, 客户端
  - member, 成员
  - learner, non voting, non voter, observer, 学习者
  - witness, arbiter, tiebreaker, 见证者, 见证, 仲裁
  - term, epoch, currentterm, 任期
  - vote, votedfor, 投票, 选票, 票数, 投给, 票
  - election, elect, campaign, 选举, 选主, 竞选, 参选, 当选
  - prevote, pre vote, 预投票, 预选举, 预选
  - checkquorum, check quorum
  - readindex, read index
  - commitindex, commit index
  - noop, no op, empty entry, blank entry, 空日志, 空条目, 空操作
  - split brain, splitbrain, brain split, 脑裂, 双主
  - split vote, tie, same number of votes, 平票, 分票, 瓜分, 票数一样, 票数相同
  - figure8, figure 8, fig 8, 图8, 图 8, 图八
  - figure7, figure 7, fig 7, 图7, 图 7, 图七
  - lose, lost, loss, forget, forgot, forgotten, not persisted, 丢失, 丢掉, 丢, 忘记, 忘
  - amnesia, wipe, new disk, empty disk, swap the disk, replace the disk, 失忆, 清空, 新盘, 换盘
  - persist, persistent, durable, durability, 持久化
  - fsync, sync, flush, fdatasync, 刷盘, 落盘
  - log, 日志
  - entry, entries, record, 条目, 记录
  - wal, write ahead log, 预写日志
  - snapshot, 快照
  - compact, compaction, 压缩
  - commit, committed, 提交
  - apply, applied, 应用
  - read, 读取, 读
  - write, written, 写入, 写
  - stale, outdated, 旧数据, 旧值, 过时
  - old, deposed, former, 旧
  - new, 新
  - lag, behind, 落后
  - lease, 租约
  - clock, ntp, 时钟
  - jump, step, drift, skew, 跳变, 回拨, 漂移
  - back, backward
  - timeout, timer, timed out, time out, 超时
  - heartbeat, 心跳
  - partition, netsplit, 网络分区, 分区
  - network, 网络
  - isolate, cut off, 隔离
  - down, crash, die, dead, 宕机, 崩溃, 挂掉, 挂
  - restart, reboot, 重启
  - rejoin, come back, bring back, bring it back, 重新加入, 加回来, 回来
  - recover, recovery, 恢复
  - repair, fix, 修复
  - conflict, diverge, inconsistent, 冲突, 不一致
  - majority, quorum, half, 多数派, 大多数, 多数, 过半, 半数, 一半
  - permanent, permanently, for good, 永久
  - odd, 奇数, 单数
  - even, 偶数, 双数
  - membership, reconfiguration, scale out, scale in, scale up, resize, 成员变更, 集群变更, 配置变更, 扩容, 缩容, 扩缩容
  - joint, joint consensus, 联合共识, 联合一致
  - remove, removal, kick, evict, decommission, 移除, 踢掉, 踢出, 下线
  - disrupt, disturb, 干扰, 打扰
  - dedup, deduplication, deduplicate, duplicate, exactly once, idempotent, executed twice, 去重, 幂等, 重复执行, 重复
  - retry, retries, resend, 重试, 重发
  - disk, ssd, drive, 磁盘, 硬盘
  - full, enospc, space, fills up, 写满, 满
  - slow, hang, freeze, 卡住, 卡顿, 变慢, 慢
  - corrupt, corruption, damage, bitflip, bit flip, bit rot, 损坏, 翻位
  - power, blackout, 掉电, 断电, 停电
  - rack, 机架, 机柜
  - wan, region, continent, geo, data centre, data center, datacenter, 机房, 数据中心, 异地, 地域
  - deploy, deployment, 部署
  - pause, stop the world, 暂停, 停顿
  - gc, garbage collection, 垃圾回收
  - memory, oom, ram, 内存
  - transfer, handover, hand over, move, 转移, 转让, 禅让
  - byzantine, malicious, lying, traitor, 拜占庭, 作恶, 恶意, 说谎
  - 2pc, two phase commit, 两阶段提交, 二阶段提交
  - transaction, tx, 事务
  - differ, difference, versus, vs, 区别, 对比, 异同
  - shortcoming, drawback, disadvantage, weakness, downside, 缺点, 不足, 局限
  - strength, advantage, benefit, 优点, 优势
  - lock, mutex, 锁
  - livelock, 活锁
  - expire, expiry, ttl, 过期
  - clone, 克隆
  - linearizable, linearizability, 线性一致性, 线性一致
  - consensus, 共识
  - consistency, 一致性
  - safe, safety, 安全
  - choice, choose, tune, 设置, 设多少, 调优
  - content, contain, 包含, 内容
  - shard, 分片
  - zookeeper, zk
  - distributed, 分布式
  - data, 数据
  - backup, 备份
  - upgrade, 升级
  - paper, 论文

# People in trouble tell a symptom. A query with one of these texts also looks for the words of its usual cause.
symptoms:
  slow: [stall, stuck]
  majority down: [no leader, 选不出, 没有主]
  fewer elections: [keeps changing, flap, 频繁]
  lagging: [stale, 旧数据]
  unknown outcome ghost: [write timed out, request timed out, 写入超时, 请求超时]
  snapshot compaction: [grow, too big, 越来越大, 无限增长, 太大]
