# The questions about one role of a store file that holds no data, such as a monitor or a proxy. `rows.rs` fills in the placeholders:
# the name of the role, and whether the service depends on it by design.
version: 1
name: role-ROLE_NAME
scenario:
  topic: nodes
  en: What happens if the role `ROLE_NAME` fails?
  zh: 角色 `ROLE_NAME` 故障时会怎样？
matrix:
  - cell: down
    situation:
      en: Every node of the role `ROLE_NAME` crashes
      zh: 角色 `ROLE_NAME` 的所有节点崩溃
      store-role: "ROLE_NAME"
      majority: WITHOUT_ROLE
    steps:
      - kill: Role
        label: fault
      - call: hold
      - start: { node: Role, expect: any }
        label: healed
  - cell: one-down
    situation:
      en: One node of the role `ROLE_NAME` crashes
      zh: 角色 `ROLE_NAME` 的一个节点崩溃
      store-role: "ROLE_NAME"
    steps:
      - kill: first(Role)
        label: fault
      - call: hold
      - start: { node: first(Role), expect: any }
        label: healed
  - cell: cut-off
    situation:
      en: The role `ROLE_NAME` is cut off from all other nodes
      zh: 角色 `ROLE_NAME` 与其他节点断开
      store-role: "ROLE_NAME"
      majority: WITHOUT_ROLE
    steps:
      - cut: Role <-> others(Role)
        label: fault
      - call: hold
      - heal: all
        label: healed
  - cell: restart
    situation:
      en: The nodes of the role `ROLE_NAME` are stopped gracefully and restarted, one after another
      zh: 角色 `ROLE_NAME` 的节点依次正常停止并重启
      store-role: "ROLE_NAME"
      brief: true
    steps:
      - for-each: { N: Role }
        do:
          - call: restart-gracefully
            with: { node: N }
      - wait: 100ms
        label: healed
  - cell: down-with-leader
    situation:
      en: The role `ROLE_NAME` crashes together with the leader
      zh: 角色 `ROLE_NAME` 与 leader 同时崩溃
      store-role: "ROLE_NAME"
      role: leader
      majority: WITHOUT_ROLE
    steps:
      - call: last-write
      - kill: [Role, L]
        label: fault
      - call: hold
      # The leader comes back last, so that the role has to decide without it.
      - start: { node: Role, expect: any }
        label: healed
      - call: hold
      - start: { node: L, expect: any }
        label: healed
