id: flapping-link
group: P
question:
  zh: "网络链路时断时通，会怎样？"
  en: "What if a network link keeps going down and up?"
answer:
  zh: |
    链路时断时通不会导致丢数据，但可用性可能下降。leader 每断开超过一个选举超时，就会发生一次故障切换。
    follower 的链路抖动时，如果实现没有 PreVote，它每次回来都会带着更高的 term 把 leader 拉下来。
  en: |
    A flapping link loses no data, but availability can suffer. Each time that the leader is cut off for longer than an election timeout,
    there is a failover.
    A follower with such a link returns with a higher term and deposes the leader each time, unless the implementation has PreVote.
see: [rejoin-term-inflation, fewer-elections, message-loss-dup-reorder]
