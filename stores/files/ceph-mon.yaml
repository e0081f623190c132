# The monitors of Ceph, which agree by Paxos. Clients use their key-value store, `config-key`. No OSD is needed.
#
# librados sends a command again after it has lost a monitor, so a write could take effect twice. Here each element of a set is a
# key of its own, and to write it twice does no harm.
name: ceph-mon
about: The monitors of Ceph and their store config-key
install: apt-get install -y ceph-mon python3-rados
version: sh -c '/usr/bin/python3 -c "import rados" && ceph-mon --version'

lists:
  monitors: { each: "--addv {name} [v2:{address}:3300]", between: " " }
files:
  ceph.conf: |
    [global]
    fsid = 7a1f0c5e-0000-4000-8000-000000000001
    auth cluster required = none
    auth service required = none
    auth client required = none
    mon data = {data}/mon
    mon data avail crit = 0
    run dir = {data}
    crash dir = {data}
    admin socket = ""
    log to file = false
    mon cluster log to file = false
    mon lease = 2
    mon election timeout = 2
start:
  first: >-
    sh -fc 'monmaptool -c {data}/ceph.conf --create --fsid 7a1f0c5e-0000-4000-8000-000000000001 {monitors} monmap &&
    ceph-mon -c {data}/ceph.conf -i {name} --mkfs --monmap monmap && exec ceph-mon -c {data}/ceph.conf -i {name} -f'
  again: ceph-mon -c {data}/ceph.conf -i {name} -f
startup: 1m
recovery: 1m

client:
  port: 3300
  program: /usr/bin/python3 ceph-mon-client.py
  calls: [add, members]
