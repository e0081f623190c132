# Your solution of an exercise of Maelstrom, unchanged. Fill in the lines marked
# with <-, then type
#
#     raftcheck try NAME.yaml
#
# It then prints the command that tests your store under faults.

name: NAME

# <- The exercise: echo, unique-ids, broadcast, g-set, g-counter, pn-counter,
# lin-kv, kafka, txn-list-append or txn-rw-register.
maelstrom: lin-kv

# <- Your program, as you give it to Maelstrom with --bin.
start: ./node

# For transactions: the level that you promise, as with --consistency-models.
# isolation: read-committed

# If your program keeps its state in {data} or in a service such as lin-kv, say
# so. Then nodes are killed, too.
# keeps: everything
