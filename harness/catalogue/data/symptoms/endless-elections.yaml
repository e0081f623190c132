id: endless-elections
group: S
question:
  zh: "为什么选举总是没有结果，term 一直涨却选不出 leader？"
  en: "Why do elections never end, so that the term keeps rising and no leader is elected?"
answer:
  zh: "选举一直不结束，要么是选票一再被瓜分，要么是选票没有及时到达候选人。请记录每一张选票及其 term，以及每次拒绝的原因。"
  en: "Elections never end if the votes split again and again, or if they do not reach the candidate in time. Log each vote with its term, and the reason for each refusal."
causes:
  - question: split-vote-fixed-timeout
    test: { suite: kill }
    text:
      zh: "各节点的超时相同，或者只随机一次，或者用了相同的种子。于是各节点同时参选，每次恢复都要用掉很多个 term。"
      en: "The timeouts are equal, or are drawn only once, or from the same seed. The nodes then stand at the same moment, and recovery takes many terms."
  - question: election-timeout-choice
    test: { suite: race }
    text:
      zh: "一次选举比选举超时还长，例如因为逐个串行地请求选票。这时即使没有故障也会失败。"
      en: "An election takes longer than the timeout, for example because the votes are requested one after another. This fails even without a fault."
  - question: majority-down
    test: { suite: race }
    text:
      zh: "节点联系不上多数派，例如因为对端地址写错了。这个运行会自己分配地址，所以如果它通过了，请检查你的部署。"
      en: "The nodes cannot reach a majority, for example because their peer addresses are wrong. This run assigns the addresses itself, so if it passes, check your deployment."
  - question: voted-for-lost
    test: { suite: kill }
    text:
      zh: "term 增加时没有清空 votedFor，所以每个节点都拒绝投票。第一次选举可能成功，但 leader 被杀之后就再也选不出来。"
      en: "The vote is not cleared when the term rises, so every node refuses. The first election may succeed, but none after a kill does."
  - question: votes-needed
    test: { scenario: one-of-three-down }
    text:
      zh: "候选人没有算上自己的一票，或者要等所有节点的回复。于是只有全部节点都在线时它才能当选。"
      en: "The candidate does not count its own vote, or waits for every answer. It then wins only while all nodes are up."
