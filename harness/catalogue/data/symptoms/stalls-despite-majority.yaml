id: stalls-despite-majority
group: S
question:
  zh: "明明还有多数派，为什么一有节点挂掉，我的写入就停了？"
  en: "Why do my writes stop when one node is down, although a majority is left?"
answer:
  zh: "每一步都应该只需要多数派。所以要么是 leader 在某处等待缺席的节点，要么是多数派算错了。"
  en: "A majority must be enough for every step. So the leader waits for the missing node somewhere, or it counts the majority wrongly."
causes:
  - question: commit-quorum-arithmetic
    test: { scenario: one-of-three-down }
    text:
      zh: "leader 没有算上自己，或者多要求了一个节点。这时只要该节点不在，写入就一直停着。"
      en: "The leader does not count itself, or demands one node too many. Writes then stop for as long as the node is down."
  - question: sync-all-replication
    test: { suite: pause }
    text:
      zh: "leader 逐个串行地调用 follower，或者等待所有 follower。这时被暂停的节点比被杀的节点影响更大，因为后者会立即拒绝连接。"
      en: "The leader calls its followers one after another, or waits for all of them. A paused node then hurts more than a killed one, which refuses connections at once."
  - question: add-empty-server
    test: { scenario: replace-node-order }
    text:
      zh: "配置中的投票成员比你以为的多，例如有一个早已挂掉却从未移除的节点。"
      en: "The configuration has more voters than you think, such as a dead node that was never removed."
