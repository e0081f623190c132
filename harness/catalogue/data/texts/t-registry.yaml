id: t-registry
asked: [S0-187]
question:
  zh: "Raft 能当注册中心吗？"
  en: "Can Raft serve as a service registry?"
answer:
  zh: |
    Raft 可以用作注册中心，etcd、Consul 就是这样用的：注册信息写进日志，加上租约（TTL）或健康检查来清除失效的实例。
    但要看需要什么。Raft 是 CP：多数派不可用时不能注册，也没有线性一致的读。服务发现通常宁可拿到旧的地
    址列表也不愿什么都拿不到，因为调用方本来就要处理连不上的实例；所以 Eureka 一类选 AP，Consul 也提供
    允许旧值的读。
    折中做法：写走 Raft，读在任意节点本地完成并由客户端缓存；多数派丢失时旧列表仍可用。
    用来做选主或分布式锁时不能这样折中：旧的读会让两个实例都以为自己持有锁，还需要 fencing token。
  en: |
    Raft can serve as a service registry, as it does in etcd and Consul. Registrations are entries in the log. Leases (TTL) or health
    checks remove instances that are gone.
    Whether Raft fits depends on your needs. Raft is CP. Without a majority, you cannot register anything, and
    there are no linearizable reads. For service discovery, a stale list of addresses is usually better than
    none. Callers must handle unreachable instances anyway. So Eureka and others chose AP, and Consul offers
    reads that may be stale.
    As a compromise, you can send writes through Raft, serve reads locally at any node, and let clients cache
    the results. The old list then stays usable when the majority is lost.
    Do not use this compromise for elections and locks. A stale read lets two instances believe that they hold
    the lock. You also need fencing tokens there.
see: [majority-down, read-local-deposed-leader, follower-read]
