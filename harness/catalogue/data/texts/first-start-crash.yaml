id: first-start-crash
group: P
question:
  zh: "节点在第一次启动的过程中被杀掉，还能再起来吗？"
  en: "Can a node start again if it is killed during its first start?"
answer:
  zh: |
    节点在第一次启动时被杀，之后还能否启动取决于实现，Raft 对此没有规定。第一次启动要创建好几个文件，许多存储靠“数据目录是否为空”来判断是不是第一次启动。
    如果初始化不是原子的，被打断后目录既不是空的也不完整，节点就可能拒绝启动，直到有人清空目录。它还没有确认过任何写入，所以不会丢数据。
  en: |
    Whether a node survives a crash during its first start depends on the implementation, because Raft says nothing about it. A first start creates several files, and many
    stores recognize a first start by an empty data directory.
    Unless the initialization is atomic, a crash leaves a directory that is neither empty nor complete. The node may then refuse to start
    until someone clears it. It has not acknowledged any write yet, so no data is lost.
see: [double-bootstrap, dirsync-rename, amnesia-one-of-three]
