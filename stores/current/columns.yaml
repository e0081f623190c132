# The columns of docs/real-stores.md. `make-table` replaces PROGRAMS by the folder in which it has installed the stores.
title: { en: How real stores differ, zh: 真实存储的差异 }
columns:
  - { store: etcd-gateway, title: etcd }
  - store: zookeeper
    title: ZooKeeper
    set:
      program: "PROGRAMS/zookeeper-3.9.6/root/usr/share/java/zookeeper-jute.jar:PROGRAMS/zookeeper-3.9.6/root/usr/share/java/zookeeper.jar:PROGRAMS/zookeeper-3.9.6/root/usr/share/java/slf4j-simple.jar"
  - { store: nats, title: NATS }
  - { store: redis-sentinel, title: Valkey with Sentinel, set: { program: valkey-server } }
  # dqlite-demo cannot print its version.
  - { store: dqlite, title: dqlite 1.18.7 }
