id: no-failover
group: S
question:
  zh: "为什么我的 leader 挂了之后，迟迟没有节点接替？"
  en: "Why does no node take over, or only very late, after my leader has died?"
answer:
  zh: "故障切换应该只需要一到两个选举超时。请看其余节点的 term：如果不增加，说明定时器没有触发；如果在增加，说明候选人得不到足够的选票。"
  en: "A failover should take one or two election timeouts. Look at the terms of the other nodes: if they do not rise, no timer fires, and if they do, the candidates get too few votes."
causes:
  - question: votes-needed
    test: { scenario: unavailability-during-election }
    text:
      zh: "候选人在等已经挂掉的节点的回复，或者需要它的那一票。实测结果会给出中断的时长。"
      en: "The candidate waits for the answer of the dead node, or needs its vote. The answer has the length of the outage."
  - question: election-restriction
    test: { suite: kill }
    text:
      zh: "节点在拒绝投票时也重置了定时器，于是日志旧的候选人使合适的节点一直无法参选。这时只有一部分故障切换会很慢。"
      en: "A node resets its timer even when it refuses a vote, so a candidate with an old log keeps the right one from standing. Only some failovers are then slow."
  - question: prevote-leader-self
    test: { suite: partition }
    text:
      zh: "启用 PreVote 后，投票者仍然认为自己有 leader，因而拒绝每一次预投票。"
      en: "With PreVote, the voters still believe that they have a leader, and refuse every trial."
  - question: asymmetric-link
    test: { scenario: asymmetric-link }
    text:
      zh: "旧 leader 还能发心跳却收不到任何消息，而存储没有 CheckQuorum，所以它不下台。"
      en: "The old leader can still send heartbeats but receives nothing, and does not step down, because the store has no CheckQuorum."
