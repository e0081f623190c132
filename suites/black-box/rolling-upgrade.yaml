# Takes a cluster from the old version to the store's own. `Upgraded` has the nodes that the version changes. The other roles go first,
# then the followers, and the leader last. A node that does not start in its new version ends the rollout, as it would for an operator.
version: 1
name: rolling-upgrade
scenario:
  topic: operations
  en: Is a rolling upgrade safe?
  zh: 滚动升级安全吗？
workload: { mix: { read: 5, write: 4, cas: 2 } }
procedures:
  upgrade:
    takes: [nodes]
    steps:
      - for-each: { N: nodes - (nodes - Upgraded) }
        do:
          - if: crashed() = {}
            then:
              - call: stop-gracefully
                with: { node: N }
              - start: { node: N, program: own, expect: any }
              - heal: fault
              - call: await-return
                with: { node: N }

  upgrade-other-roles:
    steps:
      - call: upgrade
        with: { nodes: others(L) - peers(L) }

  upgrade-all:
    steps:
      - call: upgrade-other-roles
      - call: upgrade
        with: { nodes: peers(L) }
      # The clients may all have moved to the leader, and would then send nothing through the new version.
      - if: peers(L) != {} and crashed() = {}
        optional: true
        then:
          - put: { at: first(peers(L)), answered-by: any, key: passed-on, value: 1, client: writer }
          - get: { at: L, answered-by: any, key: passed-on, client: checker }
      - call: upgrade
        with: { nodes: L }

  # Leaves one update of each kind on a key that nobody overwrites. A version that applies it wrongly shows that in a later read.
  update-each-way:
    takes: [node]
    steps:
      - put: { at: node, key: swapped, value: 1, client: writer }
        optional: true
      - cas: { at: node, key: swapped, from: 1, to: 2, client: writer }
        optional: true
      - put: { at: node, key: deleted, value: 1, client: writer }
        optional: true
      - delete: { at: node, key: deleted, client: writer }
        optional: true

  read-updates:
    steps:
      - for-each: { N: "L, peers(L)" }
        optional: true
        do:
          - if: running(N)
            then:
              - get: { at: N, answered-by: any, key: swapped, client: checker }
              - get: { at: N, answered-by: any, key: deleted, client: checker }

  # The clients may all have moved to the leader, so no follower of the other version would pass their calls on.
  update-at-follower:
    takes: [node]
    steps:
      - call: update-each-way
        with: { node: node }
      - call: read-updates

  # Stops the leader `node`, and starts it again in the same version once it has a successor.
  hand-over:
    takes: [node]
    steps:
      - call: stop-gracefully
        with: { node: node }
      - call: read-at-successor
        with: { node: node }
      - heal: fault
      - call: await-return
        with: { node: node }

  # An incompatibility may depose a leader, and must not earn a pass by that.
  note-lost-leadership:
    steps:
      - if: crashed() = {}
        then:
          - wait: 1ms
            label: no_effect
            note: The leader lost its leadership without a fault, while the nodes had different versions.

  # The leader `node` is down, and is started last.
  read-at-successor:
    takes: [node]
    steps:
      - wait: leader_of(peers(node)) != none
        within: 10 failovers
        else: []
      - wait: write
        within: 5 failovers
        else: []
      - call: read-updates
      - start: { node: node, expect: any }
matrix:
  - cell: sigterm
    situation:
      en: The nodes are upgraded one after another, while clients work
      zh: 客户端持续读写，各节点依次升级
      hits: all
      versions: upgrade
    steps:
      - call: update-each-way
        with: { node: L }
      - call: upgrade-all
      - wait: 100ms
        label: healed
      # The clients get the time to call each function of the new version.
      - wait: 2s
      - call: read-updates
  - cell: old-leader
    situation:
      en: The followers have the new version, and the leader has the old one
      zh: follower 是新版本，而 leader 是旧版本
      hits: all
      role: leader
      size: 2+
      versions: mixed
      reports:
        handed_over:
          en: The old leader was then stopped, and the data was read at its successor.
          zh: 之后旧 leader 被停止，并在继任者上读取了数据。
    steps:
      - call: upgrade-other-roles
      - call: upgrade
        with: { nodes: peers(L) }
      - let: { P: L }
      # P becomes the present leader of L's group.
      - &find-leader
        wait: leader_of(nodes() - (others(L) - peers(L))) != none
        optional: true
        within: 10 failovers
        then:
          - let: { P: leader_of(nodes() - (others(L) - peers(L))) }
        else: []
      - if: P != L and crashed() = {}
        then:
          - wait: 1ms
            label: no_effect
            note: The old node lost its leadership while its followers were upgraded, so no old leader had new followers.
      - call: some-writes
      - call: update-at-follower
        with: { node: first(peers(L)) }
      - call: update-each-way
        with: { node: L }
      - if: role(L) = leader and crashed() = {}
        optional: true
        then:
          - call: hand-over
            with: { node: L }
            label: handed_over
        else:
          - call: note-lost-leadership
      - wait: 100ms
        label: healed
      - call: read-updates
  - cell: new-leader
    situation:
      en: The leader has the new version, and a minority has the old one
      zh: leader 是新版本，而少数节点是旧版本
      hits: all
      role: leader
      size: 2+
      versions: mixed
      reports:
        old_took_over:
          en: An old node then led, on the data that the new version had written.
          zh: 之后一个旧节点在新版本写入的数据上担任了 leader。
        old_never_led:
          en: No old node took over, so only their answers as followers were checked.
          zh: 没有旧节点接任，所以只检查了它们作为 follower 的回答。
    steps:
      - let: { Old: peers(majority(L)) }
      - if: Old = {}
        then:
          - let: { Old: peers(L) }
      - call: upgrade-other-roles
      - call: upgrade
        with: { nodes: peers(L) - Old }
      - call: upgrade
        with: { nodes: L }
      - let: { P: L }
      - *find-leader
      - repeat: 4
        optional: true
        do:
          - if: Old - P != Old and crashed() = {} and role(P) = leader
            then:
              - call: hand-over
                with: { node: P }
              - *find-leader
      - if: Old - P != Old and crashed() = {}
        then:
          - wait: 1ms
            label: no_effect
            note: No upgraded node became the leader.
      - call: some-writes
      - call: update-at-follower
        with: { node: first(Old) }
      - if: role(P) = leader and crashed() = {}
        optional: true
        then:
          # Only the old nodes get the latest updates, so that one of them has to be elected.
          - if: peers(P) - Old != {}
            then:
              - isolate: peers(P) - Old
          - call: update-each-way
            with: { node: P }
          # A graceful stop could wait for the node that is cut off.
          - kill: P
          # The kernel would deliver the last messages of P when the cut heals.
          - fault: { connections: { target: P, how: reset, links: all } }
            label: reset
          - heal: nodes() <-> nodes()
          - call: read-at-successor
            with: { node: P }
          - heal: reset
          - call: await-return
            with: { node: P }
          - *find-leader
          - if: Old - P != Old
            then:
              - wait: 1ms
                label: old_took_over
            else:
              - wait: 1ms
                label: old_never_led
        else:
          - call: note-lost-leadership
      - wait: 100ms
        label: healed
      - call: read-updates
  - cell: crash
    situation:
      en: Half-way through the upgrade, a node crashes while it first changes its files with the new version, and then all nodes crash
      zh: 升级进行到一半时，一个节点在新版本首次修改文件时崩溃，随后所有节点崩溃
      hits: all
      majority: lost
      brief: true
      versions: upgrade
    steps:
      - call: update-each-way
        with: { node: L }
      - let: { First: first(Upgraded) }
      - if: peers(L) - (peers(L) - Upgraded) != {}
        then:
          - let: { First: first(peers(L) - (peers(L) - Upgraded)) }
      - call: stop-gracefully
        with: { node: First }
      # Each start gets one change of a file further than the one before, so a migration is interrupted at each of its first steps.
      # A version that changes nothing in its start crashes at its first write.
      - fault: { crash-at: { target: First, point: any, side: after, strikes: 12, limit: none } }
        label: crashes
      - start: { node: First, program: own, expect: running }
      - heal: fault
      - wait: ready(First)
        within: 30s 10 failovers
        else: []
      - wait: write
        within: 10 failovers
        else: []
      - wait: ready(First)
        for: 500ms
        within: 30s 10 failovers
        else: []
      - heal: crashes
      - call: await-return
        with: { node: First }
      - if: crashed() = {}
        then:
          - call: last-write
          - kill: all
          - start: { node: all, expect: any }
            label: healed
          - call: await-nodes
          - call: hold
          - for-each: { N: Upgraded - First }
            do:
              - call: upgrade
                with: { nodes: N }
      - wait: 100ms
        label: healed
      - call: read-updates
  - cell: downgrade
    situation:
      en: After the upgrade, the nodes go back to the old version, one after another
      zh: 升级完成后，各节点依次回退到旧版本
      hits: all
      versions: downgrade
    steps:
      - call: upgrade-all
      - call: some-writes
      # Many stores turn new formats on only some seconds after the last node has the new version.
      - wait: 5s
      - let: { P: L }
      - *find-leader
      - call: update-each-way
        with: { node: P }
      - for-each: { N: "peers(P), P, others(P) - peers(P)" }
        do:
          - if: crashed() = {} and Upgraded - N != Upgraded
            then:
              - call: stop-gracefully
                with: { node: N }
              - start: { node: N, program: old, expect: any }
              - heal: fault
              - call: await-return
                with: { node: N }
      - wait: 100ms
        label: healed
      - call: read-updates
