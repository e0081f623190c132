id: t-what-is-raft
asked: [S0-001, S0-012]
question:
  zh: "Raft 的作用是什么，解决什么问题？"
  en: "What is Raft for, which problem does it solve?"
answer:
  zh: |
    Raft 让多台服务器上的同一份命令日志保持一致。每台服务器按顺序把已提交（committed）的日志应用到确定
    性的状态机上，于是整个集群对外像一台机器；只要多数投票成员存活并且能互相通信，这台机器就能继续工
    作。
    它假设节点会崩溃和重启，消息会丢失、延迟、重复、乱序。安全性不依赖时钟和消息快慢，只有可用性依赖；
    唯一的例外是 lease read，它需要对时钟速率的限制。它不防备会说谎的（拜占庭）节点。
    日志一致还不等于客户端看到的一切都正确：重试去重和安全的读是日志之上的另外两件事（论文第 8 节，博
    士论文第 6 章）。
  en: |
    Raft keeps one log of commands the same on several servers. Each server applies the committed part of that
    log, in order, to a deterministic state machine. So the group looks like one machine. It keeps working as
    long as a majority of its voting members are up and can reach each other.
    Raft expects servers to crash and restart. It expects messages to be lost, delayed, duplicated or
    reordered. Its safety does not depend on clocks or on the speed of messages. Only its availability does.
    The one exception is lease reads, which need a bound on the speed of clocks. Raft gives no protection
    against servers that lie.
    A client needs more than a common log. On top of the log, you must detect retried requests and make reads
    safe (paper section 8, thesis chapter 6).
see: [one-of-three-down, leader-crash-points, majority-down]
shown-by: one-of-three-down
