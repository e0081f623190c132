id: t-ha
asked: [S0-024]
question:
  zh: "高可用怎么做？"
  en: "How do you do high availability?"
answer:
  zh: |
    三样东西一起：数据在确认之前已经在多数节点上落盘；leader 失效后自动选出新的；客户端会换节点重试，
    并且重试不会执行两次。
    2f+1 个投票成员容忍 f 个失效。要让失效彼此独立：放在不同机架、电源、机房；两个机房无论怎么分都经不
    起其中较大的那个丢失，需要第三个地点（可以只放 witness）。
    不可用的时间大约是“发现失效加选举”，由选举超时决定。计划内的停机先转移 leader，只损失一次往返左
    右。
    多数派不可用时 Raft 停止写入，数据不丢；强行恢复是人工操作，可能丢掉已确认的写。
  en: |
    Three things together: data is durable on a majority before it is acknowledged; a new leader is
    elected without an operator; and clients try other nodes, with repetitions that are not executed
    twice.
    2f+1 voting members tolerate f failures. The failures must be independent: other racks, power, sites.
    Two sites never survive the loss of the larger one; a third place is needed, if only for a
    witness.
    The outage is about the time to notice plus an election, which the election timeout decides. A
    planned stop hands leadership over first and costs about one round trip.
    Without a majority Raft stops writing and loses nothing. To force it back is an operator's
    decision that may lose acknowledged writes.
see: [one-of-three-down, unavailability-during-election, majority-down, client-network-fault]
