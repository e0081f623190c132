# Apache ZooKeeper, an ensemble of its own small processes: no script of the package is needed.
#
# What it promises: updates are linearizable. A read is answered by the server of the client from its own state, so it may be old
# ("ZooKeeper Internals", consistency guarantees). A client that writes before it reads sees everything that was acknowledged
# before, because its server has then applied all of it: that is `reads: after-write`.
name: zookeeper
about: Apache ZooKeeper, with a znode for each key
install: apt-get install -y zookeeper
version: java -XX:-UsePerfData -cp {program} org.apache.zookeeper.Version --short
settings:
  program: { default: "/usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar" }   # the class path
  reads: [after-write, after-sync, local]
  db-autocreate: [true, false]   # false: a server that has lost its data does not vote until it has caught up

lists:
  peers: { of: others, each: "server.{number}={name}:2888:3888;2181", between: "\n" }
files:
  myid: "{number}"
  # ZooKeeper rewrites this file when the members change. `skipACL` lets any client change them.
  zoo.cfg:
    once: |
      dataDir=./.
      tickTime=500
      initLimit=20
      syncLimit=4
      snapCount=200
      maxSessionTimeout=600000
      maxClientCnxns=0
      admin.enableServer=false
      4lw.commands.whitelist=srvr,conf
      standaloneEnabled=false
      reconfigEnabled=true
      skipACL=yes
      quorumListenOnAllIPs=true
      server.{number}={name}:2888:3888;2181
      {peers}
  # With `snapshotSizeFactor=-1`, a follower that lags by more than 500 updates gets a snapshot.
  # Java would cache the address of a peer for 30 s.
  start.sh: |
    cd {data}
    # The file `initialize` says that the ensemble is new. A founder gets it once, and not again when its data is erased.
    if [ "$1" = founder ] && [ {db-autocreate} = false ] && [ ! -e "$HOME/initialized" ]; then
      touch initialize "$HOME/initialized"
    fi
    # ZooKeeper stores an absolute path, which is wrong in a copy of this directory.
    if grep ^dynamicConfigFile= zoo.cfg | grep -qvF "=$(pwd -P)/"; then
      sed -i "s|^dynamicConfigFile=.*/|dynamicConfigFile=$(pwd -P)/|" zoo.cfg && sync zoo.cfg
    fi
    exec java -Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData -Dsun.net.inetaddr.ttl=1 \
      -Dzookeeper.snapshotSizeFactor=-1 -Dzookeeper.db.autocreate={db-autocreate} \
      -cp "{program}" org.apache.zookeeper.server.quorum.QuorumPeerMain {data}/zoo.cfg
start:
  again: sh {data}/start.sh founder
  join: sh {data}/start.sh joiner

ready:  { line: srvr, has: "Mode: " }
# After a pause two servers say that they lead for a moment. The epoch of the later one is higher.
leader: { line: srvr, has: "Mode: leader", term: "Zxid:" }
logs: zookeeper
# It is no commit index: a new leader begins at the start of its epoch, and goes back if it is deposed at once.
status: { line: srvr, applied: "Zxid:" }
membership: { line: conf }
# ZooKeeper has no request that transfers the leadership.
actions:
  add-member: { call: add-member }
  remove-member: { call: remove-member }
storage:
  log: version-2/log.*
  # A server stores no vote. These epochs are its promise to follow no older leader.
  vote: [version-2/acceptedEpoch, version-2/currentEpoch]
  snapshot: version-2/snapshot.*
recovery: 20s
startup: 60s
hunt: { nodes: [1, 5] }

client:
  port: 2181
  program: python3 -S zookeeper-client.py
  calls: [read, local-read, write, cas, append, acquire, release, fenced-write, grant-lease, renew-lease]
