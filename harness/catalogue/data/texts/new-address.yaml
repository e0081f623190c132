id: new-address
group: P
question:
  zh: "节点重启后主机名不变、IP 地址变了，还能回到集群吗？"
  en: "A node restarts under its host name with another IP address: can it rejoin?"
answer:
  zh: |
    只要成员用主机名标识，并且每次重连都重新解析，节点换了 IP 地址也能重新加入。它的数据还在，所以安全性不受影响。
    如果其他节点只解析一次，或者保存了旧地址，它们就找不到这个节点。多数派还在时这一点不易察觉，直到再坏一个节点。
  en: |
    A node can rejoin with another IP address if the members are identified by name, and its peers resolve that name again whenever they reconnect. It still has its data, so
    safety is not at risk. Peers that resolve a name only once, or store the address, cannot find it. That often goes unnoticed until
    another node fails and the majority needs it.
see: [ip-reuse, rolling-restart, replace-node-order]
