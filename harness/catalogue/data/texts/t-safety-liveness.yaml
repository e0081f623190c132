id: t-safety-liveness
asked: [S2-011]
question:
  zh: "分布式算法中的安全性（safety）和活性（liveness）是什么？"
  en: "What are safety and liveness?"
answer:
  zh: |
    安全性是指坏事永远不发生，例如一个 term 里没有两个 leader、已确认的写不丢。违反时，总有一段有限的历
    史就是证据，之后再发生什么也无法挽回。
    活性是指好事最终会发生，例如最终选出 leader、请求最终得到回答。任何有限的历史都不能证明它被违反，因
    为“最终”可能还没到。
    所以测试它们的方式不同：安全性只要找到一个反例；活性只能测“有界的”形式，例如故障恢复后 2 秒内有写
    被确认，并且要写明这个界限。没找到反例也不是证明。
    Raft 的安全性不依赖时间，活性依赖：多数派能互相通信，并且广播时间 ≪ 选举超时 ≪ 平均故障间隔。
  en: |
    Safety means that nothing bad ever happens. Bad events are, for example, two leaders in one term or the
    loss of an acknowledged write. A finite part of the history shows a violation, and no later event can
    repair it.
    Liveness means that something good eventually happens. For example, a leader is elected or a request is
    answered. No finite history can show a violation, because the good event may still come.
    So you test them differently. For safety, one counterexample is enough. You can test liveness only with a
    bound, and you must state that bound. For example, a write must be acknowledged within 2 s after the fault
    is healed. If you find no counterexample, that is not a proof.
    Raft's safety does not depend on timing, but its liveness does. Liveness needs a majority that can
    communicate. It also needs broadcast time << election timeout << mean time between failures.
see: [invariants-soak, split-vote-fixed-timeout, remove-leader-step-down]
