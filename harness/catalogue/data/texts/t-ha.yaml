id: t-ha
asked: [S0-024]
question:
  zh: "高可用怎么做？"
  en: "How do you do high availability?"
answer:
  zh: |
    高可用需要同时做到三点：数据在确认之前已经在多数节点上落盘；leader 失效后自动选出新的；客户端会换节点重试，
    并且重试不会执行两次。
    2f+1 个投票成员容忍 f 个失效。要让失效彼此独立：放在不同机架、电源、机房；两个机房无论怎么分都经不
    起其中较大的那个丢失，需要第三个地点（可以只放 witness）。
    不可用的时间大约是“发现失效加选举”，由选举超时决定。计划内的停机先转移 leader，只损失一次往返左
    右。
    多数派不可用时 Raft 停止写入，数据不丢；强行恢复是人工操作，可能丢掉已确认的写。
  en: |
    High availability needs three things together. Data is durable on a majority before it is acknowledged. A new leader is
    elected without an operator. And clients retry at other nodes, in a way that never executes a request
    twice.
    A cluster of 2f+1 voting members tolerates f failures. The failures must be independent, so use different
    racks, power supplies and sites. A cluster on two sites never survives the loss of the larger site. You
    need a third site, even if it only holds a witness.
    An outage lasts about as long as it takes to detect the failure and hold an election. The election timeout
    determines that time. Before a planned stop, transfer leadership first. That costs about one round trip.
    Without a majority, Raft stops writing and loses no data. An operator can decide to force a recovery, but
    that may lose acknowledged writes.
see: [one-of-three-down, unavailability-during-election, majority-down, client-network-fault]
shown-by: one-of-three-down
