id: t-ds-basics
asked: [S2-005, S2-006]
question:
  zh: "分布式系统解决了什么问题，面临什么挑战？"
  en: "What do distributed systems solve, and what makes them hard?"
answer:
  zh: |
    分布式系统要解决的问题是：一台机器放不下的数据和负载（扩展）；一台机器坏了仍能服务（可用和持久）；离用户更近（延迟）；
    把不同的系统连在一起。
    难在三点：部分失效，一部分坏了而其余在运行，并且从外面分不清“慢”和“坏”；没有共同的时钟，先后要靠消
    息推断；网络会丢失、延迟、重复、分区。
    八个谬误（Peter Deutsch 等人）：网络是可靠的；延迟为零；带宽无限；网络是安全的；拓扑不变；只有一个
    管理员；传输没有成本；网络是同构的。
    应对办法是把故障当作常态来设计，并且真的去注入故障来验证。
  en: |
    Distributed systems handle more data and load than one machine can (scale). They keep serving when a
    machine fails (availability and durability). They can run close to users (latency). They also connect
    systems of different owners.
    Three things make them hard. First, failures are partial: some parts fail while others keep running. From
    outside, a slow node and a dead node look the same. Second, there is no common clock, so you must infer
    the order of events from messages. Third, the network loses, delays and duplicates messages, and it can be
    partitioned.
    Peter Deutsch and others listed eight fallacies, or false assumptions. Four are that the network is
    reliable, latency is zero, bandwidth is infinite, and the network is secure. The others are that topology
    does not change, there is one administrator, transport cost is zero, and the network is homogeneous.
    So treat failures as the normal case in your design. Then inject them to see whether the design works.
see: [partition-matrix, message-loss-dup-reorder, crash-kinds]
