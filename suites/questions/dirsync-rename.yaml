# A node creates the first files of its log, acknowledges a write, and loses power. Its file system keeps a file name only after
# the directory was synced.
version: 1
name: dirsync-rename
question:
  group: P
  asked: []
  zh: "新建或改名文件之后，需要 fsync 目录吗？"
  en: "Must the directory be synced after a file was created or renamed?"
  answer:
    zh: "创建文件或改名之后不 fsync 目录是不安全的。文件内容落盘了，目录项可能还没有；掉电后整个段或快照文件不见了，其中已确认的日志也随之丢失。"
    en: "Skipping the fsync of the directory after creating or renaming a file is unsafe. The file's content may be durable while its directory entry is not. After a power failure, the whole segment or snapshot is then missing, including its acknowledged entries."
  why:
    zh: |
      fsync 一个文件并不保证它的名字已经落盘，这是 POSIX 的规定；有的文件系统碰巧会，有的不会。
      关键时刻是换新段、快照改名、删除旧文件之前。
    en: |
      Under POSIX, fsync of a file does not make its name durable. Some file systems happen to do that, and
      others do not.
      The directory sync matters when you create a segment, when you rename a snapshot, and before you delete
      old files.
  sources: ["etcd issue 6368"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false, on_empty_dir: join_as_voter, node_identity: configured }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: k, value: 0, expect: ok }
  - wait: log(n2) = [1] and log(n3) = [1]
  - isolate: n3
  - put: { at: n1, key: x, value: 1, expect: ok }
  - wait: durable(n2) = 2
  - fault: { power-failure: { target: n2, unsynced: lost, directories: "${{ directories }}", limit: none } }
    label: dark
  - kill: n1
  - heal: dark
  - heal: n2 <-> n3
  - if: not running(n2)
    then:
      - start: { node: n2, expect: any }
  - repeat: 5
    until: term(n2) >= 2 and term(n2) = term(n3)
    do:
      - campaign: { node: n3, expect: any }
      - wait: term(n2) >= 2 and term(n2) = term(n3)
        within: 200ms
        else: []
  - wait: role(n3) = leader
    within: 250ms
    else:
      - assert: last_index(n2) > last_index(n3)
      - campaign: n2
      - wait: role(n2) = leader
  - let: { L: leader() }
  - put: { at: L, key: z, value: 1, expect: ok }
  - get: { at: L, key: x }
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: synced
    rules: { fsync_dir: true }
    values: { directories: strict }
    expect: safe
  - cell: not-synced
    rules: { fsync_dir: false }
    values: { directories: strict }
    expect: { violates: [linearizable, lost-commits, leader-completeness, state-machine-safety, log-matching, vote-once] }
  # A journaling file system writes earlier file names with any sync, so the bug stays hidden there.
  - cell: not-synced-with-a-journal
    rules: { fsync_dir: false }
    values: { directories: journal }
    expect: safe
