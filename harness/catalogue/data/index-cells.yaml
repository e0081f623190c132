# The situation of each cell in a few words, by question and cell. `ask` and the answer book print them.
ack-before-commit:
  commit: { en: "acknowledged after the commit", zh: "提交后才确认" }
  local-append: { en: "acknowledged after the local write", zh: "本地写入后就确认" }
  commit-with-a-follower: { en: "acknowledged after the commit, one follower has it", zh: "一个 follower 已有，提交后才确认" }
  first-ack: { en: "acknowledged after one follower's answer", zh: "一个 follower 回复后就确认" }
add-empty-server:
  learner-first: { en: "added as a learner first", zh: "先作为 learner 加入" }
  voter-at-once: { en: "added as a voter at once", zh: "直接作为投票成员加入" }
  promoted-at-once: { en: "promoted before it has caught up", zh: "没追上就提升" }
amnesia-majority:
  survivor-first: { en: "the survivor campaigns first", zh: "幸存者先参选" }
  forgetful-first: { en: "the wiped nodes campaign first", zh: "被清空的节点先参选" }
  forgetful-first-with-terms: { en: "nodes that kept only their terms campaign first", zh: "只剩 term 的节点先参选" }
amnesia-one-of-three:
  join-as-voter: { en: "the wiped node votes at once", zh: "被清空的节点直接投票" }
  join-as-voter-identified: { en: "the others notice its new data directory", zh: "其他节点认出它换了数据目录" }
  refuse: { en: "it refuses to start", zh: "它拒绝启动" }
  rejoin-as-learner: { en: "it rejoins as a learner", zh: "它作为 learner 重新加入" }
append-truncate-always:
  on-conflict: { en: "truncates only at a conflict", zh: "只在冲突处截断" }
  always: { en: "truncates at every message", zh: "每条消息都截断" }
applied-index-durability:
  volatile: { en: "state in memory", zh: "状态在内存" }
  volatile-commit-index-kept: { en: "state in memory, commitIndex on disk", zh: "状态在内存，commitIndex 落盘" }
  atomic: { en: "state on disk, index written with it", zh: "状态落盘，index 原子写入" }
  behind: { en: "state on disk, index behind it", zh: "状态落盘，index 落后" }
  ahead: { en: "state on disk, index ahead of it", zh: "状态落盘，index 超前" }
  none: { en: "state on disk, no index", zh: "状态落盘，不存 index" }
apply-before-commit:
  commit: { en: "applied after the commit", zh: "提交后才应用" }
  append: { en: "applied when appended", zh: "追加时就应用" }
asymmetric-link:
  leader-deaf: { en: "the leader gets no replies", zh: "leader 收不到回复" }
  leader-deaf-check-quorum: { en: "the leader gets no replies, with CheckQuorum", zh: "leader 收不到回复，有 CheckQuorum" }
  leader-mute: { en: "the leader cannot send", zh: "leader 发不出消息" }
  follower-deaf: { en: "a follower cannot receive", zh: "follower 收不到消息" }
  follower-deaf-pre-vote: { en: "a follower cannot receive, with PreVote", zh: "follower 收不到消息，有 PreVote" }
  leader-deaf-to-frames: { en: "the leader gets no packets at all", zh: "leader 收不到任何包" }
backup-from-minority:
  lagging-follower: { en: "backup of a lagging follower", zh: "从落后的 follower 备份" }
  deposed-leader: { en: "backup of a deposed leader", zh: "从被取代的 leader 备份" }
  confirmed-leader: { en: "backup of a confirmed leader", zh: "从确认过的 leader 备份" }
  confirmed-leader-and-a-later-write: { en: "a write follows the backup", zh: "备份之后又有写入" }
batching-pipelining:
  both: { en: "batching and pipelining", zh: "批量加流水线" }
  neither: { en: "neither batching nor pipelining", zh: "两者都没有" }
  batching-alone: { en: "batching alone", zh: "只有批量" }
  pipelining-alone: { en: "pipelining alone", zh: "只有流水线" }
  one-is-lost: { en: "one message is lost", zh: "丢了一条消息" }
  one-is-lost-and-counted: { en: "a lost message counts as replicated", zh: "丢失的消息被算作已复制" }
big-value:
  all-at-once: { en: "large entries, all sent at once", zh: "大日志一次全发" }
  one-at-a-time: { en: "large entries, one at a time", zh: "大日志逐条发送" }
  limited: { en: "the size of entries is limited", zh: "限制日志大小" }
  small: { en: "small entries", zh: "小日志" }
bitrot-state:
  "off": { en: "states are not compared", zh: "不比较状态" }
  "on": { en: "hashes of states are compared", zh: "比较状态哈希" }
byzantine-minority:
  honest-vote: { en: "an honest voter", zh: "诚实的投票者" }
  double-vote: { en: "one of three votes twice", zh: "三个里有一个投两票" }
  double-vote-of-4: { en: "one of four votes twice", zh: "四个里有一个投两票" }
  honest-ack: { en: "an honest follower", zh: "诚实的 follower" }
  false-ack: { en: "a follower acknowledges entries that it drops", zh: "follower 确认了自己没保存的日志" }
  honest-term: { en: "a follower refuses the old leader", zh: "follower 拒绝旧 leader" }
  old-term: { en: "a follower answers the old leader in the old term", zh: "follower 用旧 term 回应旧 leader" }
  forged-entry: { en: "a member invents an entry, with a valid MAC", zh: "成员伪造日志，MAC 有效" }
  forged-entry-of-4: { en: "one of four members invents an entry", zh: "四个成员里有一个伪造日志" }
  outsider-and-mac: { en: "an outsider invents an entry; MACs are checked", zh: "外人伪造日志，校验 MAC" }
  outsider: { en: "an outsider invents an entry; no MAC", zh: "外人伪造日志，不校验 MAC" }
  flipped-bit-and-chain: { en: "a bit flips at the leader; hash chain", zh: "leader 上一位翻转，有哈希链" }
  flipped-bit: { en: "a bit flips at the leader; no hash chain", zh: "leader 上一位翻转，没有哈希链" }
cas-unknown:
  unknown-and-takes-effect-later: { en: "reported as unknown, takes effect later", zh: "报告未知，稍后生效" }
  unknown-and-never-takes-effect: { en: "reported as unknown, never takes effect", zh: "报告未知，从未生效" }
  unknown-and-takes-effect-at-the-end: { en: "reported as unknown, takes effect at the end", zh: "报告未知，最后才生效" }
  failed-and-takes-effect-later: { en: "reported as failed, takes effect later", zh: "报告失败，稍后生效" }
  failed-and-never-takes-effect: { en: "reported as failed, never takes effect", zh: "报告失败，从未生效" }
cascading-gc-pauses:
  patient: { en: "long election timeouts", zh: "选举超时长" }
  impatient: { en: "short election timeouts", zh: "选举超时短" }
  impatient-without-pre-vote: { en: "short timeouts without PreVote", zh: "超时短且没有 PreVote" }
client-network-fault:
  told-unknown: { en: "the client is told \"unknown\"", zh: "告诉客户端“未知”" }
  told-failed: { en: "the client is told \"failed\"", zh: "告诉客户端“失败”" }
  repeats-elsewhere: { en: "retry at another node, with deduplication", zh: "换节点重试，有去重" }
  repeats-elsewhere-and-is-not-recognised: { en: "retry at another node, without deduplication", zh: "换节点重试，无去重" }
  same-number: { en: "retry under the same number", zh: "用同一序号重试" }
  new-number: { en: "retry under a new number", zh: "用新序号重试" }
clock-jump-forward-back:
  day-forward: { en: "the wall clock jumps forward", zh: "墙上时钟前跳" }
  day-back: { en: "the wall clock jumps back", zh: "墙上时钟回拨" }
  day-back-and-a-failure: { en: "the wall clock jumps back, and the leader fails", zh: "墙上时钟回拨且 leader 故障" }
  timers-forward: { en: "the clock of the timers jumps forward", zh: "定时器的时钟前跳" }
  timers-back-and-a-failure: { en: "the clock of the timers falls behind, and the leader fails", zh: "定时器的时钟落后且 leader 故障" }
  lease-by-day: { en: "lease by the wall clock", zh: "租约用墙上时钟" }
  lease-by-boottime: { en: "lease by the time since boot", zh: "租约用 boottime" }
cloned-node-same-id:
  by-name-and-an-older-clone-answers: { en: "known by name, an older clone gets the vote", zh: "按名字识别，旧克隆收到选票" }
  by-directory-and-an-older-clone-answers: { en: "known by directory, an older clone gets the vote", zh: "按目录识别，旧克隆收到选票" }
  by-name-and-beside: { en: "known by name, both run", zh: "按名字识别，两个同时运行" }
  by-directory-and-beside: { en: "known by directory, both run", zh: "按目录识别，两个同时运行" }
  in-the-same-directory: { en: "both use one directory", zh: "两个共用一个目录" }
cluster-size-cost:
  one-of-three-far: { en: "one of three nodes is far away", zh: "三个节点中一个很远" }
  three-of-five-far: { en: "three of five are far away", zh: "五个中三个很远" }
  two-of-three-gone: { en: "two of three are down", zh: "三个中两个宕机" }
  two-of-five-gone: { en: "two of five are down", zh: "五个中两个宕机" }
commit-quorum-arithmetic:
  majority-of-4: { en: "3 of 4 commit", zh: "4 个中 3 个提交" }
  half-of-4: { en: "2 of 4 commit", zh: "4 个中 2 个提交" }
  majority-of-5: { en: "3 of 5 commit", zh: "5 个中 3 个提交" }
  two-of-5: { en: "2 of 5 commit", zh: "5 个中 2 个提交" }
  majority-of-4-two-halves: { en: "3 of 4, split in halves", zh: "4 个中 3 个，对半分区" }
  half-of-4-two-halves: { en: "2 of 4, split in halves", zh: "4 个中 2 个，对半分区" }
compact-before-durable:
  after-and-one: { en: "one node fails, the log goes after the snapshot is durable", zh: "一个节点故障，快照落盘后才删日志" }
  before-and-one: { en: "one node fails, the log goes first", zh: "一个节点故障，先删日志" }
  after-and-all: { en: "all nodes fail, the log goes after the snapshot is durable", zh: "全部节点故障，快照落盘后才删日志" }
  before-and-all: { en: "all nodes fail, the log goes first", zh: "全部节点故障，先删日志" }
config-change-in-partition:
  single: { en: "the configuration goes with its entry", zh: "配置随日志回滚" }
  no-rollback: { en: "the configuration stays", zh: "配置不回滚" }
config-effective-when:
  on-append: { en: "counts when appended", zh: "追加时生效" }
  on-apply-and-guard: { en: "counts when applied, with a guard before campaigns", zh: "应用时生效，参选前检查" }
  on-apply-without-guard: { en: "counts when applied, without the guard", zh: "应用时生效，不检查" }
  two-to-one-on-append: { en: "two members become one, counts when appended", zh: "两个成员减为一个，追加时生效" }
  two-to-one-on-apply: { en: "two members become one, counts when applied", zh: "两个成员减为一个，应用时生效" }
consistency-check-off:
  checked: { en: "the entry before is compared", zh: "检查前一条日志" }
  unchecked: { en: "the entry before is not compared", zh: "不检查前一条日志" }
correlated-failure-3-of-5:
  two-and-three-lose-three: { en: "2+3, the larger site is lost", zh: "2+3，失去大机房" }
  two-and-three-lose-two: { en: "2+3, the smaller site is lost", zh: "2+3，失去小机房" }
  two-two-one-lose-the-second: { en: "2+2+1, the second site is lost", zh: "2+2+1，失去第二个机房" }
  two-two-one-lose-the-third: { en: "2+2+1, the third site is lost", zh: "2+2+1，失去第三个机房" }
  two-two-and-a-witness: { en: "2+2 and a witness", zh: "2+2 加 witness" }
course-solution:
  reads-through-the-log: { en: "reads through the log", zh: "读走日志" }
  reads-at-the-leader: { en: "the leader reads its own state", zh: "leader 读本地状态" }
cpu-starvation:
  short-timeouts: { en: "short timeouts", zh: "超时短" }
  short-timeouts-and-pre-vote: { en: "short timeouts with PreVote", zh: "超时短，有 PreVote" }
  long-timeouts: { en: "long timeouts", zh: "超时长" }
crash-kinds:
  before-ack-ended: { en: "with fsync, SIGTERM", zh: "有 fsync，SIGTERM" }
  before-ack-killed: { en: "with fsync, SIGKILL", zh: "有 fsync，SIGKILL" }
  before-ack-without-power: { en: "with fsync, power failure", zh: "有 fsync，掉电" }
  never-ended: { en: "without fsync, SIGTERM", zh: "无 fsync，SIGTERM" }
  never-killed: { en: "without fsync, SIGKILL", zh: "无 fsync，SIGKILL" }
  never-without-power: { en: "without fsync, power failure", zh: "无 fsync，掉电" }
  before-ack-wiped: { en: "with fsync, wiped disk", zh: "有 fsync，磁盘被清空" }
  asleep-local-reads: { en: "paused leader, local reads", zh: "leader 暂停，本地读" }
  asleep-confirmed-reads: { en: "paused leader, confirmed reads", zh: "leader 暂停，确认后读" }
current-term-lost:
  deposed-leader-durable: { en: "an old leader returns, term on disk", zh: "旧 leader 回来，term 落盘" }
  deposed-leader-memory: { en: "an old leader returns, term in memory only", zh: "旧 leader 回来，term 只在内存" }
  deposed-leader-memory-term-of-log: { en: "an old leader returns, term taken from the log", zh: "旧 leader 回来，term 取自日志" }
  vote-only-durable: { en: "the term has a vote and no entry, term on disk", zh: "该 term 只有选票没有日志，term 落盘" }
  vote-only-memory-term-of-log: { en: "the term has a vote and no entry, term taken from the log", zh: "该 term 只有选票没有日志，term 取自日志" }
dedup-table-durability:
  replicated-and-leader-change: { en: "replicated table, the leader changes", zh: "去重表被复制，换 leader" }
  leader-memory-and-leader-change: { en: "table in the leader's memory, the leader changes", zh: "去重表在 leader 内存，换 leader" }
  full-snapshot: { en: "the snapshot has the table", zh: "快照含去重表" }
  snapshot-without-sessions: { en: "the snapshot lacks the table", zh: "快照不含去重表" }
delayed-vote-reply:
  late-checked: { en: "a late vote, its term is checked", zh: "迟到的选票，检查 term" }
  late-unchecked: { en: "a late vote, its term is not checked", zh: "迟到的选票，不检查 term" }
  twice-as-a-set: { en: "a vote arrives twice, voters are a set", zh: "选票到达两次，按集合记" }
  twice-as-a-number: { en: "a vote arrives twice, votes are counted", zh: "选票到达两次，按次数记" }
dirsync-rename:
  synced: { en: "the directory is synced", zh: "fsync 目录" }
  not-synced: { en: "the directory is not synced", zh: "不 fsync 目录" }
  not-synced-with-a-journal: { en: "not synced, on a file system with a journal", zh: "不 fsync 目录，文件系统有 journal" }
disk-full-leader:
  copy-stop-accepting: { en: "a needed copy has no room, the node stops accepting", zh: "必需的副本没有空间，节点停止接受" }
  copy-crash: { en: "a needed copy has no room, the node exits", zh: "必需的副本没有空间，节点退出" }
  copy-ignore: { en: "a needed copy has no room, the error is ignored", zh: "必需的副本没有空间，忽略错误" }
  follower-stop-accepting: { en: "a full follower stops accepting", zh: "写满的 follower 停止接受" }
  leader-stop-accepting: { en: "a full leader stops accepting", zh: "写满的 leader 停止接受" }
  leader-crash: { en: "a full leader exits", zh: "写满的 leader 退出" }
  all-stop-accepting: { en: "all are full and stop accepting", zh: "全部写满并停止接受" }
double-bootstrap:
  joined-without-a-check: { en: "joined without a check", zh: "不检查就合并" }
  refused: { en: "the cluster id is checked", zh: "检查集群 id" }
  one-list: { en: "one list of members from the start", zh: "一开始就用同一份成员表" }
dual-leader-service:
  log: { en: "reads through the log", zh: "读走日志" }
  read-index: { en: "ReadIndex", zh: "ReadIndex" }
  lease: { en: "lease reads", zh: "租约读" }
  local: { en: "local reads", zh: "本地读" }
dueling-proposers:
  random-backoff: { en: "a proposer waits for a random time; a write succeeds", zh: "proposer 随机退避，写成功" }
  no-backoff: { en: "a proposer tries again at once", zh: "proposer 立即重试" }
duplicate-request-proxy:
  two-ways-recognised: { en: "sent on two ways, with deduplication", zh: "从两条路径发出，有去重" }
  two-ways-not-recognised: { en: "sent on two ways, without deduplication", zh: "从两条路径发出，无去重" }
  same-number: { en: "retry under the same number", zh: "用同一序号重试" }
  new-number: { en: "retry under a new number", zh: "用新序号重试" }
election-restriction:
  restricted: { en: "voters compare logs", zh: "投票时比较日志" }
  unrestricted: { en: "voters do not compare logs", zh: "投票时不比较日志" }
election-timeout-choice:
  calm-ten-round-trips: { en: "no fault, timeout of ten round trips", zh: "无故障，超时为十次往返" }
  calm-one-round-trip: { en: "no fault, timeout of one round trip", zh: "无故障，超时为一次往返" }
  calm-rare-heartbeats: { en: "no fault, rare heartbeats", zh: "无故障，心跳稀少" }
  failover-ten-round-trips: { en: "the leader fails, timeout of ten round trips", zh: "leader 故障，超时为十次往返" }
  failover-forty-round-trips: { en: "the leader fails, timeout of forty round trips", zh: "leader 故障，超时为四十次往返" }
even-cluster-2-2-split:
  halves-of-4: { en: "4 nodes split 2-2", zh: "4 个节点分成 2-2" }
  two-and-one-of-3: { en: "3 nodes split 2-1", zh: "3 个节点分成 2-1" }
  three-and-one-of-4: { en: "4 nodes split 3-1", zh: "4 个节点分成 3-1" }
even-vs-odd-cost:
  three-less-1: { en: "3 nodes, 1 down", zh: "3 个节点，1 个宕机" }
  three-less-2: { en: "3 nodes, 2 down", zh: "3 个节点，2 个宕机" }
  four-less-1: { en: "4 nodes, 1 down", zh: "4 个节点，1 个宕机" }
  four-less-2: { en: "4 nodes, 2 down", zh: "4 个节点，2 个宕机" }
  five-less-2: { en: "5 nodes, 2 down", zh: "5 个节点，2 个宕机" }
  five-less-3: { en: "5 nodes, 3 down", zh: "5 个节点，3 个宕机" }
  six-less-2: { en: "6 nodes, 2 down", zh: "6 个节点，2 个宕机" }
  six-less-3: { en: "6 nodes, 3 down", zh: "6 个节点，3 个宕机" }
fd-and-connection-exhaustion:
  a-thousand-clients: { en: "a thousand clients", zh: "一千个客户端" }
fewer-elections:
  pre-vote: { en: "with PreVote", zh: "有 PreVote" }
  paper: { en: "plain Raft", zh: "原始 Raft" }
  stickiness: { en: "with leader stickiness", zh: "有 leader 粘性" }
  patience: { en: "longer timeouts", zh: "更长的超时" }
figure7-who-can-win:
  a: { en: "a campaigns", zh: "a 参选" }
  b: { en: "b campaigns", zh: "b 参选" }
  c: { en: "c campaigns", zh: "c 参选" }
  d: { en: "d campaigns", zh: "d 参选" }
  e: { en: "e campaigns", zh: "e 参选" }
  f: { en: "f campaigns", zh: "f 参选" }
figure8-old-term-commit:
  "off": { en: "old entries are committed by counting", zh: "旧 term 的日志靠数副本提交" }
  "on": { en: "only entries of the current term are counted", zh: "只数当前 term 的日志" }
flexible-quorums:
  split-first-3-3: { en: "split before the election, E=3 R=3", zh: "选举前分区，E=3 R=3" }
  split-first-3-2: { en: "split before the election, E=3 R=2", zh: "选举前分区，E=3 R=2" }
  split-first-4-1: { en: "split before the election, E=4 R=1", zh: "选举前分区，E=4 R=1" }
  split-first-2-2: { en: "split before the election, E=2 R=2", zh: "选举前分区，E=2 R=2" }
  split-first-2-3: { en: "split before the election, E=2 R=3", zh: "选举前分区，E=2 R=3" }
  leader-first-3-3: { en: "split after the election, E=3 R=3", zh: "选举后分区，E=3 R=3" }
  leader-first-3-2: { en: "split after the election, E=3 R=2", zh: "选举后分区，E=3 R=2" }
  leader-first-4-1: { en: "split after the election, E=4 R=1", zh: "选举后分区，E=4 R=1" }
  leader-first-2-2: { en: "split after the election, E=2 R=2", zh: "选举后分区，E=2 R=2" }
follower-commit-cap:
  heartbeat-min-match: { en: "heartbeats commit up to matchIndex", zh: "心跳只提交到 matchIndex" }
  heartbeat-raw: { en: "heartbeats carry the leader's commit index", zh: "心跳带 leader 的 commitIndex" }
  append-last-new: { en: "commits up to the last new entry", zh: "提交到最后一条新日志" }
  append-own-last: { en: "commits up to the end of its own log", zh: "提交到自己日志的末尾" }
follower-read:
  read-index-behind-a-late-entry: { en: "an entry is late, ReadIndex", zh: "日志迟到，ReadIndex" }
  local-behind-a-late-entry: { en: "an entry is late, local reads", zh: "日志迟到，本地读" }
  read-index-without-a-leader: { en: "no leader, ReadIndex", zh: "没有 leader，ReadIndex" }
  local-without-a-leader: { en: "no leader, local reads", zh: "没有 leader，本地读" }
  read-index-of-a-deposed-leader: { en: "a deposed leader must confirm its index", zh: "被取代的 leader 必须先确认" }
  unconfirmed-read-index-of-a-deposed-leader: { en: "a deposed leader gives an unconfirmed index", zh: "被取代的 leader 不确认就给出 index" }
follower-read-after-partition-heal:
  the-same-read: { en: "the index answers its own read", zh: "read index 用于它自己的读" }
  a-later-read: { en: "a later read asks again", zh: "之后的读重新询问" }
  a-later-read-by-old-answers: { en: "a later read uses old answers", zh: "之后的读用旧的回复" }
  an-answer-comes-twice: { en: "an answer arrives twice", zh: "回复到达两次" }
force-new-cluster:
  survivors-have-everything: { en: "the survivors have everything", zh: "幸存者数据完整" }
  survivors-lack-the-tail: { en: "the survivors lack the last writes", zh: "幸存者缺最后的写" }
  the-lost-return: { en: "the lost nodes return", zh: "丢失的节点又回来" }
fsync-eio:
  crash: { en: "the node exits", zh: "节点退出" }
  retry: { en: "fsync is retried, then the power fails", zh: "重试 fsync 后掉电" }
  ignore: { en: "the error is ignored", zh: "忽略错误" }
  retry-and-killed: { en: "fsync is retried, then the node is killed", zh: "重试 fsync 后被 kill" }
fsync-matrix:
  before-ack-one-killed: { en: "fsync before the answer, one node is killed", zh: "回复前 fsync，kill 一个节点" }
  before-ack-one-without-power: { en: "fsync before the answer, one node loses power", zh: "回复前 fsync，一个节点掉电" }
  before-ack-all-killed: { en: "fsync before the answer, all are killed", zh: "回复前 fsync，kill 全部节点" }
  before-ack-all-without-power: { en: "fsync before the answer, all lose power", zh: "回复前 fsync，全部掉电" }
  interval-one-killed: { en: "fsync at intervals, one node is killed", zh: "定期 fsync，kill 一个节点" }
  interval-one-without-power: { en: "fsync at intervals, one node loses power", zh: "定期 fsync，一个节点掉电" }
  interval-all-killed: { en: "fsync at intervals, all are killed", zh: "定期 fsync，kill 全部节点" }
  interval-all-without-power: { en: "fsync at intervals, all lose power", zh: "定期 fsync，全部掉电" }
  never-one-killed: { en: "no fsync, one node is killed", zh: "从不 fsync，kill 一个节点" }
  never-one-without-power: { en: "no fsync, one node loses power", zh: "从不 fsync，一个节点掉电" }
  never-all-killed: { en: "no fsync, all are killed", zh: "从不 fsync，kill 全部节点" }
  never-all-without-power: { en: "no fsync, all lose power", zh: "从不 fsync，全部掉电" }
ghost-write:
  told-unknown: { en: "the client is told \"unknown\"", zh: "告诉客户端“未知”" }
  told-failed: { en: "the client is told \"failed\"", zh: "告诉客户端“失败”" }
  no-op: { en: "the new leader commits a no-op", zh: "新 leader 提交 no-op" }
  protected-reads: { en: "reads are protected", zh: "读有保护" }
hard-state-torn:
  atomic: { en: "written atomically", zh: "原子写入" }
  in-place: { en: "overwritten in place, torn inside the term", zh: "原地覆盖，term 写了一半" }
  in-place-and-the-term-is-whole: { en: "overwritten in place, the term is whole", zh: "原地覆盖，term 完整" }
herd-of-elections:
  random: { en: "random timeouts", zh: "随机超时" }
  fixed: { en: "fixed timeouts", zh: "固定超时" }
initial-role-candidate:
  cold-followers: { en: "first start, as followers", zh: "首次启动，作为 follower" }
  cold-candidates: { en: "first start, as candidates", zh: "首次启动，作为 candidate" }
  restarted-followers: { en: "restart, as followers", zh: "重启，作为 follower" }
  restarted-candidates: { en: "restart, as candidates", zh: "重启，作为 candidate" }
  restarted-candidates-with-pre-vote: { en: "restart as candidates, with PreVote", zh: "作为 candidate 重启，有 PreVote" }
invariants-soak:
  production: { en: "the default rules", zh: "默认规则" }
  production-three: { en: "the default rules on three nodes", zh: "默认规则，三个节点" }
  naive: { en: "a course solution", zh: "课程作业式的实现" }
  sets: { en: "clients add to sets", zh: "客户端写集合" }
  local-reads: { en: "local reads", zh: "本地读" }
  acknowledged-alone: { en: "the leader acknowledges alone", zh: "leader 独自确认" }
  applied-on-append: { en: "applied when appended", zh: "追加时就应用" }
  any-log-wins: { en: "voters do not compare logs", zh: "投票时不比较日志" }
  log-in-memory: { en: "log in memory only", zh: "日志只在内存" }
ip-reuse:
  known-by-address: { en: "nodes are known by address", zh: "按地址识别节点" }
  known-by-directory: { en: "nodes are known by data directory", zh: "按数据目录识别节点" }
jitter-election-equal-logs:
  paper-equal-logs: { en: "plain Raft, equal logs", zh: "原始 Raft，日志相同" }
  paper-behind: { en: "plain Raft, the candidate lags", zh: "原始 Raft，候选人落后" }
  pre-vote-equal-logs: { en: "PreVote, equal logs", zh: "PreVote，日志相同" }
  stickiness-equal-logs: { en: "stickiness, equal logs", zh: "leader 粘性，日志相同" }
joint-crash-middle:
  first-appended: { en: "crash at C-old,new, appended", zh: "在 C-old,new 崩溃，已追加" }
  first-committed: { en: "crash at C-old,new, committed", zh: "在 C-old,new 崩溃，已提交" }
  first-applied: { en: "crash at C-old,new, applied", zh: "在 C-old,new 崩溃，已应用" }
  second-appended: { en: "crash at C-new, appended", zh: "在 C-new 崩溃，已追加" }
  second-committed: { en: "crash at C-new, committed", zh: "在 C-new 崩溃，已提交" }
  second-applied: { en: "crash at C-new, applied", zh: "在 C-new 崩溃，已应用" }
  half-of-it: { en: "only the new members have the change, joint", zh: "只有新成员收到变更，联合共识" }
  half-of-it-direct: { en: "only the new members have the change, direct", zh: "只有新成员收到变更，直接切换" }
leader-change-instant:
  keep-of-3: { en: "3 nodes keep open entries", zh: "3 个节点，保留未决日志" }
  keep-of-5: { en: "5 nodes keep open entries", zh: "5 个节点，保留未决日志" }
  discard: { en: "the new leader discards open entries", zh: "新 leader 丢弃未决日志" }
leader-crash-points:
  before-append: { en: "crash before the append", zh: "追加前崩溃" }
  on-its-disk: { en: "the entry is on its own disk only", zh: "日志只在它自己的盘上" }
  on-its-disk-and-again: { en: "on its own disk only, and it leads again", zh: "只在它自己的盘上，它再次当选" }
  on-one-follower-that-wins: { en: "on one follower, which wins", zh: "在一个 follower 上，该节点当选" }
  on-one-follower-that-loses: { en: "on one follower, which loses", zh: "在一个 follower 上，该节点落选" }
  on-a-majority: { en: "the entry is on a majority", zh: "日志已在多数派" }
  committed: { en: "crash after the commit", zh: "提交后崩溃" }
  half-applied: { en: "crash while applying", zh: "应用到一半崩溃" }
  applied: { en: "crash before the answer", zh: "回复前崩溃" }
  answered: { en: "crash after the answer", zh: "回复后崩溃" }
leader-disk-dead:
  gone-after-fsync: { en: "the leader stays away, it counted itself after fsync", zh: "leader 不再回来，fsync 后才算自己" }
  gone-immediately: { en: "the leader stays away, it counted itself at once", zh: "leader 不再回来，立即算上自己" }
  back-after-fsync: { en: "the leader returns, it counted itself after fsync", zh: "leader 回来，fsync 后才算自己" }
  back-immediately: { en: "the leader returns, it counted itself at once", zh: "leader 回来，立即算上自己" }
leader-loses-majority:
  paper: { en: "plain Raft", zh: "原始 Raft" }
  check-quorum: { en: "with CheckQuorum", zh: "有 CheckQuorum" }
leader-parallel-disk-write:
  parallel: { en: "writes while it sends", zh: "边写边发" }
  before-send: { en: "writes before it sends", zh: "先写后发" }
  shared: { en: "writes share a sync", zh: "多个写共用 fsync" }
  serial: { en: "one sync for each write", zh: "每个写一次 fsync" }
leader-priority:
  all-alike: { en: "no priorities", zh: "没有优先级" }
  others-wait-longer: { en: "the others wait longer", zh: "其他节点多等一会" }
  others-wait-for-ever: { en: "the others wait for ever", zh: "其他节点一直等" }
leader-transfer:
  up-to-date: { en: "the target is up to date", zh: "目标已追上" }
  brought-up-to-date: { en: "the target catches up first", zh: "目标先追上" }
  lagging: { en: "the target lags", zh: "目标落后" }
  lagging-and-blind: { en: "the target lags, and nobody checks", zh: "目标落后且不检查" }
  unreachable: { en: "the target is cut off", zh: "目标不可达" }
  dead: { en: "the target is down", zh: "目标已宕机" }
  removed: { en: "a member is removed", zh: "成员被移除" }
  during-a-lease: { en: "the lease is given up first", zh: "先放弃租约" }
  during-a-lease-that-is-kept: { en: "the lease is kept", zh: "保留租约" }
learner-promote-behind:
  when-it-has-caught-up: { en: "promoted after it has caught up", zh: "追上后提升" }
  by-force: { en: "promoted by force", zh: "强行提升" }
lease-read-clock:
  alike: { en: "equal clocks", zh: "时钟一致" }
  within-the-bound: { en: "drift within the bound", zh: "漂移在界限内" }
  leader-at-half-speed: { en: "the leader's clock at half speed", zh: "leader 时钟半速" }
  followers-at-double-speed: { en: "the followers' clocks at double speed", zh: "follower 时钟两倍速" }
  followers-at-double-speed-and-allowed-for: { en: "double speed, and the bound allows for it", zh: "两倍速，界限已考虑" }
  wall-set-back: { en: "lease by a wall clock that is set back", zh: "租约用墙上时钟且被回拨" }
  monotonic-and-wall-set-back: { en: "monotonic lease, the wall clock is set back", zh: "租约用单调时钟，墙上时钟回拨" }
  paused: { en: "the leader is paused", zh: "leader 被暂停" }
lease-without-stickiness:
  sticky: { en: "with leader stickiness", zh: "有 leader 粘性" }
  not-sticky: { en: "without stickiness", zh: "无 leader 粘性" }
  restart-and-wait: { en: "a restarted voter waits", zh: "重启的节点先等待" }
  restart-and-vote: { en: "a restarted voter votes at once", zh: "重启的节点立即投票" }
  handover-and-revoke: { en: "the lease is given up before a handover", zh: "转移前放弃租约" }
  handover-and-keep: { en: "the lease outlasts a handover", zh: "转移时保留租约" }
lock-fencing:
  no-token: { en: "no fencing token", zh: "没有 fencing token" }
  token: { en: "with a fencing token", zh: "有 fencing token" }
  a-look-before-the-write: { en: "the holder checks the lock before it writes", zh: "写之前看一眼锁" }
  clock-ahead-no-token: { en: "a clock runs ahead, no token", zh: "时钟超前，没有 token" }
  clock-ahead-token: { en: "a clock runs ahead, with a token", zh: "时钟超前，有 token" }
  lasts-longer-than-the-pause: { en: "the lock outlasts the pause", zh: "锁比暂停更长" }
  in-time: { en: "the holder writes in time", zh: "持有者按时写入" }
log-1-2-vs-1-3:
  committed-with-its-own: { en: "committed with an entry of the new term", zh: "随新 term 的日志一起提交" }
  copied-and-crash: { en: "the old entry is only copied, n1 crashes", zh: "旧日志只被复制，n1 崩溃" }
  copied-and-rival: { en: "the old entry is only copied, n3 campaigns", zh: "旧日志只被复制，n3 参选" }
  counted-and-crash: { en: "the old entry is committed by counting, n1 crashes", zh: "旧日志靠数副本提交，n1 崩溃" }
  counted-and-rival: { en: "the old entry is committed by counting, n3 campaigns", zh: "旧日志靠数副本提交，n3 参选" }
log-not-persisted:
  one-lost: { en: "one node restarts, log in memory", zh: "一个节点重启，日志在内存" }
  needed-one-kept: { en: "a needed copy restarts, log on disk", zh: "必需的副本重启，日志落盘" }
  needed-one-lost: { en: "a needed copy restarts, log in memory", zh: "必需的副本重启，日志在内存" }
  rolling-lost: { en: "rolling restart, log in memory", zh: "滚动重启，日志在内存" }
  two-kept: { en: "two nodes restart, log on disk", zh: "两个节点重启，日志落盘" }
  two-lost: { en: "two nodes restart, log in memory", zh: "两个节点重启，日志在内存" }
  all-kept: { en: "all restart, log on disk", zh: "全部重启，日志落盘" }
  all-lost: { en: "all restart, log in memory", zh: "全部重启，日志在内存" }
log-repair-figure7:
  term-hint: { en: "goes back a term at a time", zh: "按 term 回退" }
  one: { en: "goes back an entry at a time", zh: "逐条回退" }
  binary: { en: "binary search", zh: "二分查找" }
log-tail-truncated:
  needed-copy: { en: "a needed copy is lost", zh: "丢了必需的副本" }
  over-replicated: { en: "a spare copy is lost", zh: "丢了多余的副本" }
  never-acknowledged: { en: "the lost entries were never acknowledged", zh: "丢的日志从未确认" }
  needed-copy-refuse: { en: "a needed copy is lost, and no leader can tell the node", zh: "丢了必需的副本，没有 leader 能告诉它" }
  needed-copy-refuse-own-commit: { en: "the node notices by its own commit index", zh: "节点靠自己的 commitIndex 发现" }
  leader-lives: { en: "the leader lives and sends them again", zh: "leader 还在并重发" }
  leader-lives-refuse: { en: "the leader lives, and the node refuses to go on", zh: "leader 还在，节点拒绝继续" }
majority-down:
  writes-of-3-with-leader: { en: "writes, when only the leader is left of 3 nodes", zh: "3 个节点只剩 leader 时写入" }
  writes-of-3-without-leader: { en: "writes, when only a follower is left of 3 nodes", zh: "3 个节点只剩一个 follower 时写入" }
  writes-of-5: { en: "writes, when 3 of 5 nodes are down", zh: "5 个节点挂了 3 个时写入" }
  confirmed-reads: { en: "reads that a majority must confirm", zh: "需要多数派确认的读" }
  local-reads: { en: "local reads", zh: "本地读" }
membership-direct-vs-joint:
  direct-3-to-5: { en: "from 3 to 5, direct", zh: "从 3 到 5，直接切换" }
  joint-3-to-5: { en: "from 3 to 5, joint", zh: "从 3 到 5，联合共识" }
  direct-5-to-3: { en: "from 5 to 3, direct", zh: "从 5 到 3，直接切换" }
  joint-5-to-3: { en: "from 5 to 3, joint", zh: "从 5 到 3，联合共识" }
  joint-and-the-leader-dies: { en: "joint, and the leader dies", zh: "联合共识中 leader 宕机" }
message-loss-dup-reorder:
  sound: { en: "a sound network", zh: "网络正常" }
  bad: { en: "a bad network", zh: "网络很差" }
min-cluster-size:
  one-of-1-killed: { en: "the only node is killed", zh: "唯一的节点被 kill" }
  one-of-1-without-power: { en: "the only node loses power", zh: "唯一的节点掉电" }
  follower-of-2: { en: "2 nodes, a follower dies", zh: "2 个节点，follower 宕机" }
  leader-of-2: { en: "2 nodes, the leader dies", zh: "2 个节点，leader 宕机" }
  follower-of-3: { en: "3 nodes, a follower dies", zh: "3 个节点，follower 宕机" }
  leader-of-3: { en: "3 nodes, the leader dies", zh: "3 个节点，leader 宕机" }
minority-leader-writes:
  paper: { en: "plain Raft", zh: "原始 Raft" }
  production: { en: "with PreVote and CheckQuorum", zh: "有 PreVote 和 CheckQuorum" }
mixed-fsync-minority:
  all-sync: { en: "all nodes sync", zh: "所有节点都 fsync" }
  one-does-not: { en: "one node never syncs", zh: "一个节点从不 fsync" }
multi-raft-scaling:
  eight-groups: { en: "8 groups, by hash", zh: "8 个组，按哈希" }
  one-group: { en: "one group", zh: "一个组" }
  hot-range: { en: "8 groups, by range; the keys share a prefix", zh: "8 个组，按范围，key 前缀相同" }
  balanced: { en: "64 groups with a balancer; the restarted node leads again", zh: "64 个组，有均衡，重启的节点重新当 leader" }
  unbalanced: { en: "64 groups without a balancer; the restarted node leads nothing", zh: "64 个组，没有均衡，重启的节点不再当 leader" }
network-half-open:
  leader: { en: "the leader's connections stall", zh: "leader 的连接卡住" }
  follower: { en: "a follower's connections stall", zh: "follower 的连接卡住" }
  all: { en: "all connections stall", zh: "所有连接卡住" }
next-index-corrupted:
  every-value: { en: "any value of nextIndex", zh: "任意的 nextIndex" }
  too-low: { en: "nextIndex too low", zh: "nextIndex 过小" }
  too-low-and-truncate-always: { en: "too low, and followers always truncate", zh: "过小，且 follower 总是截断" }
  too-high: { en: "nextIndex too high", zh: "nextIndex 过大" }
  too-high-and-match-from-next-index: { en: "too high, and matchIndex is taken from it", zh: "过大，且 matchIndex 取自它" }
  match-index: { en: "matchIndex is corrupted", zh: "matchIndex 被破坏" }
node-rejoin-catchup:
  killed-entries: { en: "killed, catches up by entries", zh: "被 kill，靠日志追上" }
  killed-snapshot: { en: "killed, catches up by a snapshot", zh: "被 kill，靠快照追上" }
  cut-off: { en: "cut off, without PreVote", zh: "被隔离，没有 PreVote" }
  cut-off-with-pre-vote: { en: "cut off, with PreVote", zh: "被隔离，有 PreVote" }
nondeterministic-apply:
  log-alone: { en: "only the log decides", zh: "只由日志决定" }
  local-time: { en: "applying uses the local time", zh: "应用时用本地时间" }
  random-numbers: { en: "applying uses random numbers", zh: "应用时用随机数" }
  order-of-a-map: { en: "applying uses the order of a map", zh: "应用时依赖 map 的顺序" }
noop-commit-lag:
  no-op: { en: "with a no-op", zh: "有 no-op" }
  none: { en: "without a no-op", zh: "没有 no-op" }
nwr-quorum:
  write-back: { en: "an unfinished write; readers write back (ABD)", zh: "写未完成，读者回写（ABD）" }
  newest-version: { en: "an unfinished write; readers take the newest version", zh: "写未完成，读者只取最新版本" }
  w2-r2: { en: "a finished write with W=2, R=2", zh: "已完成的写，W=2，R=2" }
  w3-r1: { en: "a finished write with W=3, R=1", zh: "已完成的写，W=3，R=1" }
  w1-r1: { en: "a finished write with W=1, R=1", zh: "已完成的写，W=1，R=1" }
  logical-versions: { en: "a fast clock; versions are counters", zh: "时钟偏快，版本是计数器" }
  wall-clock-versions: { en: "a fast clock; versions are times", zh: "时钟偏快，版本是时间戳" }
  compare-and-set: { en: "two compare-and-sets at once, with write-back", zh: "两个并发的 CAS，有回写" }
nwr-with-leader:
  confirmed-reads: { en: "the leader shows only values that a majority has", zh: "leader 只返回多数派已有的值" }
  own-copy: { en: "the leader reads its own copy", zh: "leader 直接读自己的副本" }
  recovery: { en: "a new leader asks a majority first", zh: "新 leader 先询问多数派" }
  no-recovery: { en: "a new leader keeps its own copies", zh: "新 leader 只用自己的副本" }
  epochs: { en: "replicas refuse the old leader", zh: "副本拒绝旧 leader" }
  no-fencing: { en: "replicas obey both leaders", zh: "副本对两个 leader 都服从" }
old-leader-commits-old-entry:
  no-op: { en: "the new leader commits a no-op", zh: "新 leader 提交 no-op" }
  reads-wait: { en: "reads wait for its first commit", zh: "读等待它的第一次提交" }
  reads-do-not-wait: { en: "reads do not wait", zh: "读不等待" }
  late-reply: { en: "an acknowledgement arrives late", zh: "确认迟到" }
  control: { en: "the new leader lacks the entry", zh: "新 leader 没有该日志" }
omni-constrained-election:
  paper: { en: "plain Raft", zh: "原始 Raft" }
  pre-vote-and-check-quorum: { en: "with PreVote and CheckQuorum", zh: "有 PreVote 和 CheckQuorum" }
  hub-has-the-entry: { en: "the connected node has the entry", zh: "连通的节点有该日志" }
omni-quorum-loss:
  paper: { en: "plain Raft", zh: "原始 Raft" }
  pre-vote: { en: "with PreVote", zh: "有 PreVote" }
  pre-vote-and-check-quorum: { en: "with PreVote and CheckQuorum", zh: "有 PreVote 和 CheckQuorum" }
one-leader-per-term:
  durable-of-5: { en: "5 nodes, votes on disk", zh: "5 个节点，选票落盘" }
  durable-of-3: { en: "3 nodes, votes on disk", zh: "3 个节点，选票落盘" }
  partitions: { en: "under partitions", zh: "网络分区" }
  forgotten: { en: "votes are forgotten", zh: "选票被忘记" }
one-of-three-down:
  follower: { en: "a follower dies", zh: "follower 宕机" }
  leader: { en: "the leader dies", zh: "leader 宕机" }
  paused-leader: { en: "the leader is paused", zh: "leader 被暂停" }
  two-of-3: { en: "two of three die", zh: "三个中两个宕机" }
overlapping-config-changes:
  one-at-a-time: { en: "one change at a time", zh: "一次一个变更" }
  overlapping: { en: "two changes overlap", zh: "两个变更重叠" }
packet-corruption:
  checked: { en: "with checksums", zh: "有校验和" }
  not-checked: { en: "without checksums", zh: "没有校验和" }
partial-five-pendants:
  paper: { en: "plain Raft", zh: "原始 Raft" }
  pre-vote: { en: "with PreVote", zh: "有 PreVote" }
  stickiness: { en: "with leader stickiness", zh: "有 leader 粘性" }
partial-three-node-chain:
  pre-vote-idle: { en: "idle, with PreVote", zh: "空闲，有 PreVote" }
  paper-idle: { en: "idle, plain Raft", zh: "空闲，原始 Raft" }
  paper-with-writes: { en: "with writes, plain Raft", zh: "有写入，原始 Raft" }
  pre-vote-with-writes: { en: "with writes, with PreVote", zh: "有写入，有 PreVote" }
  paper-other-link: { en: "the link between the followers is cut", zh: "断的是 follower 之间的链路" }
partition-matrix:
  halves: { en: "majority and minority", zh: "多数派与少数派" }
  majority-ring: { en: "a ring", zh: "环形" }
  bridge: { en: "a bridge", zh: "桥形" }
  isolated-leader: { en: "the leader is isolated", zh: "leader 被隔离" }
  isolated-follower: { en: "a follower is isolated", zh: "follower 被隔离" }
  one-way-out: { en: "a node cannot send", zh: "节点发不出" }
  one-way-in: { en: "a node cannot receive", zh: "节点收不到" }
  cut-clients: { en: "clients are cut off", zh: "客户端被断开" }
  loss: { en: "packets are lost", zh: "丢包" }
  delay: { en: "packets are late", zh: "延迟" }
paxos-chosen-not-read:
  one-acceptor: { en: "a chosen value; the reader looks at one acceptor", zh: "值已选定，读者只看一个 acceptor" }
  agreeing-majority: { en: "a chosen value; the reader wants a majority that agrees", zh: "值已选定，读者要求多数派一致" }
  latest-of-a-majority: { en: "an unfinished write; the reader takes the latest value", zh: "写未完成，读者取编号最大的值" }
  full-round: { en: "a chosen value; the reader runs both phases", zh: "值已选定，读者走完两个阶段" }
  full-round-unfinished: { en: "an unfinished write; the reader runs both phases", zh: "写未完成，读者走完两个阶段" }
poison-entry:
  everywhere-and-stops: { en: "it panics everywhere, the node stops", zh: "所有节点 panic，节点停止" }
  everywhere-and-is-left-out: { en: "it panics everywhere, the entry is skipped", zh: "所有节点 panic，跳过该日志" }
  on-one-and-stops: { en: "it panics on one node, the node stops", zh: "一个节点 panic，节点停止" }
  on-one-and-is-left-out: { en: "it panics on one node, the entry is skipped", zh: "一个节点 panic，跳过该日志" }
power-loss-whole-rack:
  rack-synced: { en: "one rack, fsync before the answer", zh: "一个机架，回复前 fsync" }
  rack-unsynced: { en: "one rack, fsync at intervals", zh: "一个机架，定期 fsync" }
  rack-never: { en: "one rack, no fsync", zh: "一个机架，从不 fsync" }
  all-synced: { en: "all nodes, fsync before the answer", zh: "全部节点，回复前 fsync" }
  all-unsynced: { en: "all nodes, fsync at intervals", zh: "全部节点，定期 fsync" }
  all-never: { en: "all nodes, no fsync", zh: "全部节点，从不 fsync" }
pre-vote-conditions:
  idle-log-only: { en: "an idle cluster, only logs are compared", zh: "空闲的集群，只比较日志" }
  idle-full: { en: "an idle cluster, all conditions", zh: "空闲的集群，全部条件" }
  removal-log-only: { en: "a removed node, only logs are compared", zh: "被移除的节点，只比较日志" }
  removal-full: { en: "a removed node, all conditions", zh: "被移除的节点，全部条件" }
  leader-dies-full: { en: "the leader dies, all conditions", zh: "leader 宕机，全部条件" }
  leader-dies-strict-gt: { en: "the leader dies, the log must be strictly newer", zh: "leader 宕机，要求日志严格更新" }
pre-vote-liveness-hole:
  pre-vote: { en: "with PreVote", zh: "有 PreVote" }
  pre-vote-and-check-quorum: { en: "with PreVote and CheckQuorum", zh: "有 PreVote 和 CheckQuorum" }
  paper: { en: "plain Raft", zh: "原始 Raft" }
  stickiness: { en: "with leader stickiness", zh: "有 leader 粘性" }
prevote-leader-self:
  the-old-leader: { en: "the old leader campaigns", zh: "旧 leader 参选" }
  its-follower: { en: "its follower campaigns", zh: "它的 follower 参选" }
prevote-lower-term-stuck:
  refusals-carry-the-term: { en: "refusals carry the term", zh: "拒绝时带上 term" }
  unanswered: { en: "requests get no answer", zh: "请求得不到回复" }
prevote-mixed-upgrade:
  both-upgraded: { en: "both have PreVote", zh: "两个都有 PreVote" }
  n2-upgraded: { en: "only n2 has PreVote", zh: "只有 n2 有 PreVote" }
  n3-upgraded: { en: "only n3 has PreVote", zh: "只有 n3 有 PreVote" }
  unanswered: { en: "requests get no answer", zh: "请求得不到回复" }
primary-backup-failover:
  async: { en: "asynchronous; both backups lag", zh: "异步复制，两个副本都落后" }
  semi-sync: { en: "semi-synchronous; both backups lag", zh: "半同步，两个副本都落后" }
  promote-any: { en: "semi-synchronous; any backup is promoted", zh: "半同步，任选一个副本提升" }
  promote-the-best: { en: "semi-synchronous; the most advanced log wins", zh: "半同步，以最新的日志为准" }
  no-fencing: { en: "the old primary is not fenced", zh: "旧主没有被隔离" }
  fencing: { en: "the old primary is fenced", zh: "旧主已被隔离" }
  raft: { en: "Raft; one follower lags", zh: "Raft，一个 follower 落后" }
read-index-new-leader-noop:
  required-and-no-op: { en: "reads wait for a commit, with a no-op", zh: "读等待提交，有 no-op" }
  required-without-no-op: { en: "reads wait for a commit, without a no-op", zh: "读等待提交，没有 no-op" }
  not-required-without-no-op: { en: "reads do not wait, without a no-op", zh: "读不等待，没有 no-op" }
  not-required-and-no-op: { en: "reads do not wait, with a no-op", zh: "读不等待，有 no-op" }
read-index-unconfirmed:
  fresh-round: { en: "a fresh round of heartbeats", zh: "新的一轮心跳" }
  stale-acks: { en: "answers from before the read", zh: "读之前的回复" }
  none: { en: "no confirmation", zh: "不确认" }
read-lagging-follower:
  waits: { en: "the read waits", zh: "读等待" }
  sends-away: { en: "the client is sent to the leader", zh: "让客户端去找 leader" }
  gives-up: { en: "the read gives up", zh: "读超时放弃" }
  local: { en: "local reads", zh: "本地读" }
read-local-deposed-leader:
  local: { en: "local reads", zh: "本地读" }
  read-index: { en: "ReadIndex", zh: "ReadIndex" }
  log: { en: "reads through the log", zh: "读走日志" }
read-mode-matrix:
  log-at-a-deposed-leader: { en: "at a deposed leader, reads through the log", zh: "在被取代的 leader 上，读走日志" }
  read-index-at-a-deposed-leader: { en: "at a deposed leader, ReadIndex", zh: "在被取代的 leader 上，ReadIndex" }
  lease-at-a-deposed-leader: { en: "at a deposed leader, lease reads", zh: "在被取代的 leader 上，租约读" }
  local-at-a-deposed-leader: { en: "at a deposed leader, local reads", zh: "在被取代的 leader 上，本地读" }
  follower-read-index-at-a-deposed-leader: { en: "at a deposed leader, ReadIndex for followers", zh: "在被取代的 leader 上，follower ReadIndex" }
  follower-local-at-a-deposed-leader: { en: "at a deposed leader, local reads for followers", zh: "在被取代的 leader 上，follower 本地读" }
  log-at-a-follower: { en: "at a follower, reads through the log", zh: "在 follower 上，读走日志" }
  read-index-at-a-follower: { en: "at a follower, ReadIndex", zh: "在 follower 上，ReadIndex" }
  lease-at-a-follower: { en: "at a follower, lease reads", zh: "在 follower 上，租约读" }
  local-at-a-follower: { en: "at a follower, local reads", zh: "在 follower 上，本地读" }
  follower-read-index-at-a-follower: { en: "at a follower, ReadIndex for followers", zh: "在 follower 上，follower ReadIndex" }
  follower-local-at-a-follower: { en: "at a follower, local reads for followers", zh: "在 follower 上，follower 本地读" }
read-only-fs:
  leader: { en: "the leader's disk", zh: "leader 的盘" }
  follower: { en: "a follower's disk", zh: "follower 的盘" }
  majority: { en: "the disks of a majority", zh: "多数节点的盘" }
read-throughput:
  read-index: { en: "ReadIndex", zh: "ReadIndex" }
  log: { en: "reads through the log", zh: "读走日志" }
  lease: { en: "lease reads", zh: "租约读" }
read-without-wait-apply:
  waits: { en: "the read waits for the apply", zh: "读等待应用" }
  does-not-wait: { en: "the read does not wait", zh: "读不等待" }
reads-after-restart:
  waits: { en: "a leader, reads wait", zh: "leader，读等待" }
  does-not-wait: { en: "a leader, reads do not wait", zh: "leader，读不等待" }
  snapshot-and-waits: { en: "after a snapshot, reads wait", zh: "有快照，读等待" }
  snapshot-and-does-not-wait: { en: "after a snapshot, reads do not wait", zh: "有快照，读不等待" }
  follower-waits: { en: "a follower, reads wait", zh: "follower，读等待" }
  follower-does-not-wait: { en: "a follower, reads do not wait", zh: "follower，读不等待" }
  single-node-waits: { en: "a single node, reads wait", zh: "单节点，读等待" }
  single-node-does-not-wait: { en: "a single node, reads do not wait", zh: "单节点，读不等待" }
real-ceph-mon:
  partitions: { en: "under partitions", zh: "网络分区" }
  kills: { en: "under kills", zh: "节点被 kill" }
real-etcd:
  default-reads: { en: "default reads", zh: "默认读" }
  serializable-reads: { en: "serializable reads", zh: "serializable 读" }
  leader-cut-off: { en: "the leader is cut off", zh: "leader 被隔离" }
  without-pre-vote: { en: "without PreVote", zh: "没有 PreVote" }
real-mariadb:
  asynchronous-replica: { en: "reads at an asynchronous replica", zh: "读异步副本" }
  semi-synchronous-replica: { en: "reads at a semi-synchronous replica", zh: "读半同步副本" }
  power-synced: { en: "power failure, logs synced", zh: "掉电，日志有 fsync" }
  power-not-synced: { en: "power failure, logs not synced", zh: "掉电，日志无 fsync" }
real-raft-stores:
  nats-leader-reads: { en: "NATS, reads at the leader", zh: "NATS，在 leader 读" }
  nats-direct-reads: { en: "NATS, direct reads", zh: "NATS，direct 读" }
  rabbitmq-quorum-queue: { en: "RabbitMQ, a quorum queue", zh: "RabbitMQ，quorum 队列" }
real-redis:
  failover: { en: "a failover", zh: "故障转移" }
  failover-with-wait: { en: "a failover, with WAIT", zh: "故障转移，用 WAIT" }
  power-everysec: { en: "power failure, appendfsync everysec", zh: "掉电，appendfsync everysec" }
  power-always: { en: "power failure, appendfsync always", zh: "掉电，appendfsync always" }
real-zookeeper:
  plain-reads: { en: "plain reads", zh: "普通读" }
  after-sync: { en: "reads after sync", zh: "sync 之后读" }
  after-write-leader-killed: { en: "reads after a write, the leader is killed", zh: "写之后读，leader 被 kill" }
rejoin-term-inflation:
  paper-with-writes: { en: "plain Raft, with writes", zh: "原始 Raft，有写入" }
  paper-idle: { en: "plain Raft, idle", zh: "原始 Raft，空闲" }
  stickiness: { en: "with leader stickiness", zh: "有 leader 粘性" }
  pre-vote-with-writes: { en: "with PreVote, with writes", zh: "有 PreVote，有写入" }
  pre-vote-idle: { en: "with PreVote, idle", zh: "有 PreVote，空闲" }
remove-leader-step-down:
  on-commit: { en: "steps down at the commit", zh: "提交时下台" }
  on-append: { en: "steps down at the append", zh: "追加时下台" }
  on-append-strict: { en: "steps down at the append, and whenever it wins", zh: "追加时下台，每次当选也下台" }
  may-not-campaign: { en: "it may not campaign any more", zh: "不许它再参选" }
removed-node-still-acks:
  removed: { en: "only a removed node answers", zh: "只有被移除的节点回复" }
  learner: { en: "only a learner answers", zh: "只有 learner 回复" }
removed-server-disrupts:
  plain: { en: "plain Raft", zh: "原始 Raft" }
  stickiness: { en: "with leader stickiness", zh: "有 leader 粘性" }
  pre-vote: { en: "with PreVote", zh: "有 PreVote" }
  log-only: { en: "PreVote by logs alone", zh: "PreVote 只比较日志" }
  log-only-at-the-leader-alone: { en: "only the leader has C-new, PreVote by logs alone", zh: "只有 leader 有 C-new，PreVote 只比较日志" }
  pre-vote-at-the-leader-alone: { en: "only the leader has C-new, with PreVote", zh: "只有 leader 有 C-new，有 PreVote" }
  stickiness-at-the-leader-alone: { en: "only the leader has C-new, with leader stickiness", zh: "只有 leader 有 C-new，有 leader 粘性" }
replace-node-order:
  add-first: { en: "add first, the new node is unreachable", zh: "先加，新节点不可达" }
  add-first-and-it-is-there: { en: "add first, the new node is there", zh: "先加，新节点正常" }
  remove-first: { en: "remove first", zh: "先移除" }
  learner-first: { en: "add as a learner first", zh: "先加为 learner" }
restart-all-recovers:
  killed: { en: "all are killed", zh: "全部被 kill" }
  without-power: { en: "all lose power", zh: "全部掉电" }
  killed-without-snapshots: { en: "all are killed, no snapshots", zh: "全部被 kill，没有快照" }
restart-role:
  follower: { en: "restarts as a follower", zh: "重启为 follower" }
  candidate: { en: "restarts as a candidate", zh: "重启为 candidate" }
  leader: { en: "goes on as the leader", zh: "继续当 leader" }
  leader-before-send: { en: "goes on as the leader, and writes before it sends", zh: "继续当 leader，先写后发" }
restore-from-backup-all:
  all: { en: "all nodes are restored", zh: "全部节点恢复备份" }
  one-survivor: { en: "one old node survives", zh: "一个旧节点还在" }
restore-one-node-from-old-copy:
  configured: { en: "nodes are known by name", zh: "按名字识别节点" }
  identified: { en: "a peer notices the old copy", zh: "有节点认出旧副本" }
  identified-by-nobody-there: { en: "no peer that could notice it is there", zh: "能认出它的节点都不在" }
retry-duplicate:
  append-recognised: { en: "an append is retried, with deduplication", zh: "重试 append，有去重" }
  append-not-recognised: { en: "an append is retried, without deduplication", zh: "重试 append，无去重" }
  cas-recognised: { en: "a CAS is retried, with deduplication", zh: "重试 CAS，有去重" }
  cas-not-recognised: { en: "a CAS is retried, without deduplication", zh: "重试 CAS，无去重" }
retry-put-aba:
  recognised: { en: "with deduplication", zh: "有去重" }
  not-recognised: { en: "without deduplication", zh: "无去重" }
  not-recognised-and-not-read: { en: "without deduplication, and nobody read the first value", zh: "无去重，且没人读过第一个值" }
rolling-upgrade-mixed-rules:
  all-old: { en: "all nodes are old and lack deduplication", zh: "全是没有去重的旧版本" }
  one-of-three-new: { en: "one of three is new", zh: "三个中一个是新版本" }
  two-of-three-new: { en: "two of three are new", zh: "三个中两个是新版本" }
  all-new: { en: "all are new", zh: "全是新版本" }
session-expiry:
  kept-for-long-enough: { en: "the session lasts long enough", zh: "会话保留得够久" }
  kept-for-ever: { en: "sessions never expire", zh: "会话永不过期" }
  ended-by-the-time-in-the-log: { en: "it expires by the time in the log", zh: "按日志里的时间过期" }
  first-command-of-one-that-ended: { en: "the first command of an expired session is retried", zh: "重试已过期会话的第一条命令" }
  ended-by-local-clocks: { en: "it expires by local clocks", zh: "按本地时钟过期" }
session-monotonic-reads:
  own-write-without-index: { en: "after its own write, without an index", zh: "自己写过之后，不带 index" }
  own-write-with-index: { en: "after its own write, with the index", zh: "自己写过之后，带 index" }
  read-before-without-index: { en: "after its own read, without an index", zh: "自己读过之后，不带 index" }
  read-before-with-index: { en: "after its own read, with the index", zh: "自己读过之后，带 index" }
  another-client-with-index: { en: "another client reads", zh: "另一个客户端来读" }
shard-migration:
  table-moves: { en: "the table moves with the frozen shard", zh: "去重表随冻结的分片一起迁移" }
  table-stays: { en: "only the data moves", zh: "只迁移数据" }
  served-early: { en: "the new group serves before the old one has stopped", zh: "旧组还没停，新组就开始服务" }
shrink-5-to-3-with-2-down:
  dead-first: { en: "the dead nodes go first", zh: "先移除宕机的节点" }
  joint: { en: "one joint change", zh: "一次联合变更" }
  live-first: { en: "a live node goes first", zh: "先移除存活的节点" }
  joint-keeps-one-dead: { en: "joint, one dead node stays", zh: "联合变更，留下一个宕机节点" }
  joint-keeps-two-dead: { en: "joint, both dead nodes stay", zh: "联合变更，留下两个宕机节点" }
simultaneous-candidates:
  three-of-5: { en: "one candidate gets three of five votes", zh: "一个候选人得到五票中的三票" }
  two-each-of-4: { en: "two candidates get two of four each", zh: "两个候选人各得四票中的两票" }
single-leader-bottleneck:
  at-all-nodes: { en: "reads at all nodes", zh: "在所有节点读" }
  at-the-leader: { en: "reads at the leader", zh: "只在 leader 读" }
  writes-in-eight-groups: { en: "writes in 8 groups", zh: "写分到 8 个组" }
  writes-in-one-group: { en: "writes in one group", zh: "写都在一个组" }
single-node-durability:
  after-fsync: { en: "acknowledged after fsync", zh: "fsync 后确认" }
  immediately: { en: "acknowledged at once", zh: "立即确认" }
single-node-isolated:
  follower-with-pre-vote: { en: "a follower, with PreVote", zh: "follower，有 PreVote" }
  follower-without: { en: "a follower, without PreVote", zh: "follower，没有 PreVote" }
  leader: { en: "the leader is isolated", zh: "leader 被隔离" }
single-server-change:
  follower-dies: { en: "a follower dies during the changes", zh: "变更期间 follower 宕机" }
single-server-change-bug:
  guarded: { en: "a leader first commits in its term", zh: "leader 先在本 term 提交" }
  unguarded: { en: "a new leader changes members at once", zh: "新 leader 立即变更成员" }
  unguarded-with-no-op: { en: "it appends a no-op and does not wait", zh: "追加 no-op 但不等待" }
  three-unguarded: { en: "at once, from three members", zh: "立即变更，原有三个成员" }
slow-disk-leader:
  fast: { en: "all disks are fast", zh: "磁盘都快" }
  follower: { en: "a follower's disk is slow", zh: "follower 的盘慢" }
  leader-parallel: { en: "the leader's disk is slow, it writes while it sends", zh: "leader 的盘慢，边写边发" }
  leader-before-send: { en: "the leader's disk is slow, it writes first", zh: "leader 的盘慢，先写后发" }
  leader-steps-down: { en: "the leader's disk is slow, it steps down", zh: "leader 的盘慢，主动下台" }
slow-follower-memory:
  well: { en: "all followers are well", zh: "follower 都正常" }
  stands-still-bounded: { en: "a follower stands still, with flow control", zh: "follower 停住，有流控" }
  stands-still-unbounded: { en: "a follower stands still, without flow control", zh: "follower 停住，无流控" }
  slow-bounded: { en: "a follower is slow, with flow control", zh: "follower 很慢，有流控" }
  slow-unbounded: { en: "a follower is slow, without flow control", zh: "follower 很慢，无流控" }
snapshot-blocking:
  background-copy: { en: "written in the background", zh: "后台写快照" }
  blocking: { en: "written on the main thread", zh: "主线程写快照" }
snapshot-contents:
  full-members: { en: "with the members", zh: "含成员配置" }
  no-config: { en: "without the members", zh: "不含成员配置" }
  full-sessions: { en: "with the sessions", zh: "含会话" }
  no-sessions: { en: "without the sessions", zh: "不含会话" }
  full-term: { en: "with the term", zh: "含 term" }
  no-term: { en: "without the term", zh: "不含 term" }
snapshot-corrupt:
  checked: { en: "with checksums", zh: "有校验和" }
  unchecked: { en: "without checksums", zh: "没有校验和" }
snapshot-crash-atomicity:
  whole-sequence-half-written: { en: "temporary file and syncs, crash while writing", zh: "临时文件加 fsync，写到一半崩溃" }
  whole-sequence-not-synced: { en: "temporary file and syncs, crash before the sync", zh: "临时文件加 fsync，fsync 前崩溃" }
  whole-sequence-not-renamed: { en: "temporary file and syncs, crash before the rename", zh: "临时文件加 fsync，改名前崩溃" }
  whole-sequence-log-not-shortened: { en: "temporary file and syncs, crash before the log goes", zh: "临时文件加 fsync，删日志前崩溃" }
  whole-sequence-and-power-loss: { en: "temporary file and syncs, power failure", zh: "临时文件加 fsync，掉电" }
  no-syncs-and-crash: { en: "no syncs, crash", zh: "不 fsync，崩溃" }
  no-syncs-and-power-loss: { en: "no syncs, power failure", zh: "不 fsync，掉电" }
  in-place-half-written: { en: "overwritten in place, crash while writing", zh: "原地覆盖，写到一半崩溃" }
snapshot-during-config-change:
  installed-with-members: { en: "installed with the members", zh: "安装的快照含成员配置" }
  installed-without-members: { en: "installed without the members", zh: "安装的快照不含成员配置" }
  taken-of-what-is-applied: { en: "taken of the applied entries", zh: "对已应用的日志做快照" }
  taken-of-the-whole-log: { en: "taken of the whole log", zh: "对整个日志做快照" }
snapshot-interval:
  every-150: { en: "every 150 entries", zh: "每 150 条" }
  every-5: { en: "every 5 entries", zh: "每 5 条" }
  never: { en: "no snapshots", zh: "不做快照" }
snapshot-lagging-follower:
  every-100: { en: "a snapshot every 100 entries", zh: "每 100 条做快照" }
  long-log: { en: "a long log is kept", zh: "保留很长的日志" }
  none: { en: "no snapshots", zh: "不做快照" }
snapshot-of-uncommitted:
  applied: { en: "taken of the applied entries", zh: "对已应用的日志做快照" }
  last-log: { en: "taken of the whole log", zh: "对整个日志做快照" }
snapshot-transfer-interrupted:
  verified-and-part-lost: { en: "verified parts, a part is lost", zh: "分块有校验，丢了一块" }
  verified-and-leader-changes: { en: "verified parts, the leader changes", zh: "分块有校验，换 leader" }
  verified-and-receiver-dies: { en: "verified parts, the receiver dies", zh: "分块有校验，接收方宕机" }
  naive-and-part-lost: { en: "unverified parts, a part is lost", zh: "分块无校验，丢了一块" }
snapshot-treadmill:
  kept-while-it-is-sent: { en: "the log is kept during the transfer", zh: "传输期间保留日志" }
  not-kept: { en: "the log is not kept", zh: "不保留日志" }
  a-part-is-always-kept: { en: "some log is always kept", zh: "总是保留一段日志" }
split-vote-fixed-timeout:
  random-300-600: { en: "300 to 600 ms", zh: "300 到 600 ms" }
  fixed-300: { en: "always 300 ms", zh: "固定 300 ms" }
  random-300-310: { en: "300 to 310 ms", zh: "300 到 310 ms" }
  random-300-310-near: { en: "300 to 310 ms on a fast network", zh: "300 到 310 ms，网络很快" }
stale-append-reply:
  checked: { en: "the term of a reply is checked", zh: "检查回复的 term" }
  unchecked: { en: "the term of a reply is not checked", zh: "不检查回复的 term" }
stale-snapshot-install:
  guarded: { en: "an old snapshot is ignored", zh: "忽略旧快照" }
  unguarded: { en: "an old snapshot is installed", zh: "安装旧快照" }
  suffix-kept: { en: "entries behind the snapshot stay", zh: "保留快照之后的日志" }
  suffix-dropped: { en: "entries behind the snapshot go", zh: "丢弃快照之后的日志" }
stranded-higher-term:
  answered: { en: "it answers with its term", zh: "它带着自己的 term 回复" }
  unanswered: { en: "it does not answer", zh: "它不回复" }
  pre-vote: { en: "with PreVote", zh: "有 PreVote" }
sync-all-replication:
  majority-and-a-pause: { en: "two of three must confirm, one is paused", zh: "三个里两个确认即可，一个暂停" }
  all-and-a-pause: { en: "all must confirm, one is paused", zh: "必须全部确认，一个暂停" }
  majority-and-a-slow-line: { en: "two of three must confirm, one is slow", zh: "三个里两个确认即可，一个很慢" }
  all-and-a-slow-line: { en: "all must confirm, one is slow", zh: "必须全部确认，一个很慢" }
term-check-off:
  checked: { en: "old terms are refused", zh: "拒绝旧 term" }
  unchecked: { en: "old terms are accepted", zh: "接受旧 term" }
term-jump:
  term-of-2-to-the-62: { en: "the term is 2^62", zh: "term 为 2^62" }
  last-signed-term: { en: "the term passes 2^63-1", zh: "term 越过 2^63-1" }
ttl-lease-clock:
  log-time: { en: "time in the log, a clock jumps", zh: "按日志里的时间，一个时钟跳变" }
  log-time-replayed: { en: "time in the log, a node replays its log", zh: "按日志里的时间，节点重放日志" }
  log-time-and-the-leader-is-fast: { en: "time in the log, the leader's clock is ahead", zh: "按日志里的时间，leader 的时钟超前" }
  local-clocks: { en: "local clocks, a clock jumps", zh: "按本地时钟，一个时钟跳变" }
  local-clocks-replayed: { en: "local clocks, a node replays its log", zh: "按本地时钟，节点重放日志" }
two-clusters-one-id:
  not-checked: { en: "the cluster id is not checked", zh: "不检查集群 id" }
  checked: { en: "the cluster id is checked", zh: "检查集群 id" }
two-phase-commit-blocks:
  wait: { en: "the participant waits for the coordinator", zh: "参与者等待协调者" }
  ask-and-one-knows: { en: "it asks another participant, which has the decision", zh: "询问另一个参与者，对方已收到决定" }
  ask-and-nobody-knows: { en: "it asks another participant, which is in doubt too", zh: "询问另一个参与者，对方也不知道" }
  guess: { en: "it aborts after a timeout", zh: "超时后自行回滚" }
unavailability-during-election:
  killed-300-600: { en: "the leader is killed, timeout 300 to 600 ms", zh: "leader 被 kill，超时 300 到 600 ms" }
  killed-100-200: { en: "the leader is killed, timeout 100 to 200 ms", zh: "leader 被 kill，超时 100 到 200 ms" }
  killed-1500-3000: { en: "the leader is killed, timeout 1.5 to 3 s", zh: "leader 被 kill，超时 1.5 到 3 s" }
  handed-over: { en: "it hands over before it stops", zh: "先转移再停止" }
  stopped: { en: "it stops without a handover", zh: "不转移就停止" }
uncommitted-on-election:
  keep: { en: "the new leader keeps its log", zh: "新 leader 保留日志" }
  discard: { en: "the new leader discards open entries", zh: "新 leader 丢弃未决日志" }
vote-compare-rule:
  longest-log-raft: { en: "a long old log, Raft's rule", zh: "长而旧的日志，Raft 的规则" }
  longest-log-index-only: { en: "a long old log, only the index counts", zh: "长而旧的日志，只比 index" }
  same-term-raft: { en: "a short log of the same term, Raft's rule", zh: "同 term 的短日志，Raft 的规则" }
  same-term-term-only: { en: "a short log of the same term, only the term counts", zh: "同 term 的短日志，只比 term" }
  crossed-raft: { en: "one log is newer, one longer, Raft's rule", zh: "一个更新，一个更长，Raft 的规则" }
  crossed-both-ge: { en: "one log is newer, one longer, both must not be smaller", zh: "一个更新，一个更长，两者都不能小" }
  equal-logs-raft: { en: "equal logs, Raft's rule", zh: "日志相同，Raft 的规则" }
  equal-logs-strict-gt: { en: "equal logs, must be strictly newer", zh: "日志相同，必须严格更新" }
vote-self-first:
  each-other-yes: { en: "two candidates, own vote counts", zh: "两个候选人，算自己的票" }
  each-other-no-count: { en: "two candidates, own vote does not count", zh: "两个候选人，不算自己的票" }
  each-other-count-not-recorded: { en: "two candidates, own vote counted and not recorded", zh: "两个候选人，算自己的票但不记录" }
  two-of-3-yes: { en: "2 of 3 run, own vote counts", zh: "3 个中 2 个存活，算自己的票" }
  two-of-3-no-count: { en: "2 of 3 run, own vote does not count", zh: "3 个中 2 个存活，不算自己的票" }
  four-of-5-no-count: { en: "4 of 5 run, own vote does not count", zh: "5 个中 4 个存活，不算自己的票" }
  three-of-5-no-count: { en: "3 of 5 run, own vote does not count", zh: "5 个中 3 个存活，不算自己的票" }
  three-of-5-yes: { en: "3 of 5 run, own vote counts", zh: "5 个中 3 个存活，算自己的票" }
voted-for-lost:
  durable: { en: "vote on disk", zh: "选票落盘" }
  memory: { en: "vote kept in memory only", zh: "选票只在内存" }
  edited: { en: "the disk loses the vote", zh: "磁盘丢了选票" }
  cache-and-kill: { en: "vote not synced, kill -9", zh: "选票没有 fsync，kill -9" }
  cache-and-power-loss: { en: "vote not synced, power failure", zh: "选票没有 fsync，掉电" }
  durable-and-power-loss: { en: "vote on disk, power failure", zh: "选票落盘，掉电" }
  memory-and-abstain: { en: "vote in memory, the node abstains after a restart", zh: "选票在内存，重启后弃权" }
votes-needed:
  two-of-2: { en: "2 of 2 run", zh: "2 个中 2 个存活" }
  one-of-2: { en: "1 of 2 runs", zh: "2 个中 1 个存活" }
  two-of-3: { en: "2 of 3 run", zh: "3 个中 2 个存活" }
  one-of-3: { en: "1 of 3 runs", zh: "3 个中 1 个存活" }
  three-of-4: { en: "3 of 4 run", zh: "4 个中 3 个存活" }
  two-of-4: { en: "2 of 4 run", zh: "4 个中 2 个存活" }
  three-of-5: { en: "3 of 5 run", zh: "5 个中 3 个存活" }
  two-of-5: { en: "2 of 5 run", zh: "5 个中 2 个存活" }
wal-bitflip-middle:
  truncate-torn-last: { en: "only a torn last record may go", zh: "只允许截掉残缺的末条" }
  refuse: { en: "any damage stops the node", zh: "有损坏就拒绝启动" }
  truncate-at-first-bad: { en: "truncates at the first bad record", zh: "从第一条坏记录起截断" }
  no-checksum: { en: "without checksums", zh: "没有校验和" }
wal-torn-tail:
  crash-and-truncate: { en: "torn by a crash, the record is cut off", zh: "崩溃时写坏，截掉该记录" }
  crash-and-refuse: { en: "torn by a crash, the node refuses to start", zh: "崩溃时写坏，节点拒绝启动" }
  rot-and-truncate: { en: "damaged later, the record is cut off", zh: "事后损坏，截掉该记录" }
  rot-and-refuse: { en: "damaged later, the node refuses to start", zh: "事后损坏，节点拒绝启动" }
wan-deployment:
  one-data-centre: { en: "timers of one data centre", zh: "沿用单机房的超时" }
  scaled: { en: "timers grow with the distance", zh: "超时随距离放大" }
witness-two-plus-one:
  vote-only: { en: "the witness keeps no log", zh: "witness 不存日志" }
  log-meta: { en: "it keeps indexes and terms", zh: "只存 index 和 term" }
  log-full-and-may-not-lead: { en: "it keeps the log and may not lead", zh: "存日志，不能当 leader" }
  log-full-and-may-lead: { en: "it keeps the log and may lead", zh: "存日志，可以当 leader" }
write-via-follower:
  redirect: { en: "the follower redirects", zh: "follower 重定向" }
  proxy: { en: "the follower forwards", zh: "follower 转发" }
  proxy-and-leader-dies: { en: "forwarded, the leader dies, with deduplication", zh: "转发后 leader 宕机，有去重" }
  proxy-and-leader-dies-unrecognised: { en: "forwarded, the leader dies, without deduplication", zh: "转发后 leader 宕机，无去重" }
  proxy-dies: { en: "forwarded, the follower dies, with deduplication", zh: "转发后 follower 宕机，有去重" }
  proxy-dies-unrecognised: { en: "forwarded, the follower dies, without deduplication", zh: "转发后 follower 宕机，无去重" }
zombie-leader-resume:
  local: { en: "local reads", zh: "本地读" }
  read-index: { en: "ReadIndex", zh: "ReadIndex" }
  log: { en: "reads through the log", zh: "读走日志" }
  lease: { en: "lease reads", zh: "租约读" }
zombie-member-rejoins:
  beside-the-members: { en: "it runs beside the members, plain Raft", zh: "它与现有成员并存，原始 Raft" }
  beside-the-members-stickiness: { en: "it runs beside the members, with leader stickiness", zh: "它与现有成员并存，有 leader 粘性" }
  beside-the-members-pre-vote: { en: "it runs beside the members, with PreVote", zh: "它与现有成员并存，有 PreVote" }
  with-a-member: { en: "it meets one member", zh: "它遇到一个现有成员" }
  with-a-member-of-yesterday: { en: "it meets a member with old data", zh: "它遇到数据回退的成员" }
  with-a-member-of-yesterday-identity: { en: "the same, nodes are known by directory", zh: "同上，按数据目录识别节点" }
  wiped: { en: "it was wiped", zh: "它已被清空" }
