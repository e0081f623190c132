# One of three members has failed permanently, and a new node replaces it. The new node's address may be wrong.
# What must be seen: if the new node counts as a voter before it is reachable, writes stop and you cannot undo the addition.
version: 1
name: replace-node-order
question:
  group: P
  asked: []
  zh: "替换一个死掉的节点，先加后删还是先删后加？"
  en: "Replacing a dead node: add first, or remove first?"
  answer:
    zh: "替换宕机的节点时，最好先把新节点作为 learner 加入并追上，再删死的、提升新的。直接先加成投票成员有风险：4 个成员要 3 个，新节点若地址写错，就永远提交不了。"
    en: "To replace a dead node, first add the new node as a learner and let it catch up. Then remove the dead node and promote the learner. Adding the new node as a voter first is risky, because 4 members need a majority of 3. If its address is wrong, nothing can be committed any more."
  why:
    zh: |
      3 个里死了 1 个，先加一个投票成员：活的旧成员 2 个加上新的才够 3 个，连“撤销这次添加”也提交不
      了。
      先删：2 个成员要 2 个，能进行，但这段时间不能再坏任何一个。
      没有 learner 时，先移除坏节点，再加入新节点。etcd 的 FAQ 也这样建议。
    en: |
      Suppose one of three nodes is dead and you add a voter first. The majority of 3 then needs the 2 live
      old members plus the new one. If the new node is unreachable, you cannot even commit the change that
      undoes the addition.
      If you remove first, two members are left and both are needed. This works, but the cluster tolerates no
      failure in the meantime.
      Without learners, remove the dead member first and then add its replacement. etcd's FAQ says the same.
  sources: ["thesis 4.2.1", "etcd, strict reconfiguration check"]
system:
  use: raftkv
  nodes: 3
  spares: 1
  data: memory
  rules: { preset: paper, membership: single, election_timer: manual, heartbeat_interval: 20ms }
procedures:
  # Three of four nodes are needed, and two are up. For one second, nothing listens at n4's address.
  add-first:
    steps:
      - parallel:
          - - add-member: { at: n1, node: n4, expect: any }
          - - wait: config(n1) = {n1, n2, n3, n4}
              label: added
            # The addition cannot be undone. Only one change may run at a time, and this one is not committed.
            - remove-member: { at: n1, node: n4, expect: refused }
            - begin: { put: { at: n1, key: x, value: 2, timeout: 3s }, as: w }
            - wait: elapsed(added) >= 1s
            - assert: pending(w) and not config_committed(n1)
            - start: n4
              label: over
            - wait: acked(w)
      - remove-member: { at: n1, node: n3 }
  # The same order, but the new server is running.
  add-first-and-it-is-there:
    steps:
      - start: n4
      - add-member: { at: n1, node: n4 }
        label: added
      - put: { at: n1, key: x, value: 2, timeout: 700ms, expect: ok }
      - remove-member: { at: n1, node: n3 }
      - put: { at: n1, key: x, value: 3, timeout: 700ms, expect: ok }
        label: over
  # Two members are left, and both are needed. A wrong address does no harm, because n4 counts only after it has answered.
  remove-first:
    steps:
      - remove-member: { at: n1, node: n3 }
        label: added
      - put: { at: n1, key: x, value: 2, timeout: 700ms, expect: ok }
      - start: n4
        label: over
      - add-member: { at: n1, node: n4 }
  # n4 is a member without a vote, whether it is reachable or not.
  learner-first:
    steps:
      - add-member: { at: n1, node: n4, part: learner }
        label: added
      - put: { at: n1, key: x, value: 2, timeout: 700ms, expect: ok }
      # n4's address was wrong, and the addition can be undone.
      - remove-member: { at: n1, node: n4 }
      - put: { at: n1, key: x, value: 3, timeout: 700ms, expect: ok }
      - start: n4
        label: over
      - add-member: { at: n1, node: n4, part: learner }
      - wait: match(n1, n4) = last_index(n1)
      - remove-member: { at: n1, node: n3 }
      - promote: { at: n1, node: n4 }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 1, expect: ok }
  - wait: converged()
  - kill: n3
    label: dead
  - call: ${{ order }}
  - assert: config(n1) = {n1, n2, n4} and config_committed(n1)
  - put: { at: n1, key: x, value: 4, timeout: 700ms, expect: ok }
finish: as-is
checks: [linearizable, vote-once, election-safety, commit-has-quorum, quorum-overlap, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: add-first
    rules: { learners: false }
    values: { order: add-first }
    expect: { stalls: { for: 500ms, after: added, until: over } }
  - cell: add-first-and-it-is-there
    rules: { learners: false }
    values: { order: add-first-and-it-is-there }
    expect: { live: { within: 700ms, after: dead, until: over } }
  - cell: remove-first
    rules: { learners: false }
    values: { order: remove-first }
    expect: { live: { within: 700ms, after: dead, until: over } }
  - cell: learner-first
    values: { order: learner-first }
    expect: { live: { within: 700ms, after: dead, until: over } }
