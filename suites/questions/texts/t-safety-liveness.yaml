id: t-safety-liveness
asked: [S2-011]
question:
  zh: "分布式算法中的安全性（safety）和活性（liveness）是什么？"
  en: "What are safety and liveness?"
answer:
  zh: |
    安全性：坏事永远不发生，例如一个 term 里没有两个 leader、已确认的写不丢。违反时，总有一段有限的历
    史就是证据，之后再发生什么也无法挽回。
    活性：好事最终会发生，例如最终选出 leader、请求最终得到回答。任何有限的历史都不能证明它被违反，因
    为“最终”可能还没到。
    所以测试它们的方式不同：安全性只要找到一个反例；活性只能测“有界的”形式，例如故障恢复后 2 秒内有写
    被确认，并且要写明这个界限。没找到反例也不是证明。
    Raft 的安全性不依赖时间，活性依赖：多数派能互相通信，并且广播时间 ≪ 选举超时 ≪ 平均故障间隔。
  en: |
    Safety: nothing bad ever happens, such as two leaders in one term or the loss of an acknowledged
    write. A violation shows in a finite piece of history, and nothing that follows can repair it.
    Liveness: something good eventually happens, such as a leader being elected or a request answered. No
    finite history shows that it is violated, since "eventually" may be still to come.
    So they are tested differently. For safety one counterexample is enough. Liveness can only be
    tested with a bound, for example a write acknowledged within 2 s after healing, and the bound must
    be stated. To find no counterexample is no proof.
    Raft's safety does not depend on time; its liveness does: a majority can communicate, and
    broadcast time << election timeout << mean time between failures.
see: [invariants-soak, split-vote-fixed-timeout, remove-leader-step-down]
