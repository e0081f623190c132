id: t-election
asked: [S0-075, S0-134, S0-180, S1-001, S1-003, S4-002]
question:
  zh: "leader 选举的流程是怎样的，什么时候发起？"
  en: "How does a leader election go, and when does it start?"
answer:
  zh: |
    follower 在一个选举超时内既没有收到当前 leader 的消息、也没有投出选票，就发起选举。随机的是选举超
    时本身，每次重置时重新抽取；心跳则是定期的。
    candidate 让 currentTerm 加一，投票给自己并落盘，重置计时器，向所有成员发 RequestVote，带上自己的
    term、最后一条日志的 index 和 term。
    投票者同意的条件：请求的 term 不小于自己的；本 term 没有投给别人；候选人的日志不旧于自己：先比最后
    一条的 term，相同再比 index，完全相同也同意。同意之前把票落盘。
    三种结果：得到多数票，成为 leader 并立即发心跳；收到不小于自己 term 的 leader 的消息，变回
    follower；超时，用新的 term 再来。回复里若有更大的 term，也变回 follower。
    多数是“配置中的投票成员”的多数，不是存活节点的多数。
  en: |
    A follower starts an election when its election timeout passes. That happens if it has neither heard from
    the current leader nor granted a vote in that time. The timeout itself is random, and the follower picks a
    new one at each reset. Heartbeats are sent at regular intervals.
    The candidate increments currentTerm, votes for itself, and makes the term and the vote durable. It resets
    its timer and sends RequestVote to all members. The request carries its term, and the index and term of
    its last entry.
    A voter grants its vote if three conditions hold. The request's term is not lower than its own. It has not
    voted for another candidate in this term. And the candidate's log is not older than its own. The log with
    the higher last term is newer. If those terms are equal, the higher last index decides. If the logs are
    equal, the candidate gets the vote. The voter makes its vote durable before it answers.
    The election can end in three ways. If a majority votes for the candidate, it becomes leader and sends
    heartbeats at once. If it hears from a leader whose term is not lower than its own, it becomes a follower.
    If it times out, it tries again in a new term. A higher term in a reply also makes it a follower.
    "Majority" means a majority of the configured voting members, not of the members that are alive.
see: [election-restriction, vote-compare-rule, split-vote-fixed-timeout, simultaneous-candidates, voted-for-lost]
shown-by: simultaneous-candidates
