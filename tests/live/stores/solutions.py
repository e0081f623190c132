"""Solutions of the exercises of Maelstrom: solutions.py EXERCISE right|wrong|chatty|renamed|from-n1|knows-n3.

Sets and counters gossip. The wrong ones send each update once, so a partition loses it.
The others keep their state in the service lin-kv. The wrong ones keep a state for each node.
All of them rely on what Maelstrom gives: the node n0, an `id` on each message, and numbers as the keys of logs.
"""
import copy
import itertools
import json
import queue
import sys
import threading
import time

EXERCISE, QUALITY = sys.argv[1:]
IS_RIGHT = QUALITY != "wrong"
GOSSIPS = EXERCISE in ("broadcast", "g-set", "pn-counter")
printing, numbers, requests, replies, updates = threading.Lock(), itertools.count(1), queue.Queue(), queue.Queue(), {}


def send(dest, **body):
    with printing:
        print(json.dumps({"src": NAME, "dest": dest, "body": body}), flush=True)


def tell_peers(news):
    for peer in set(init["body"]["node_ids"]) - {NAME}:
        send(peer, type="gossip", updates=news)


def gossip():
    while True:
        time.sleep(0.2)
        tell_peers(updates.copy())


def ask_service(**body):
    send("lin-kv", msg_id=next(numbers), key="all" if IS_RIGHT else NAME, **body)
    return replies.get()


def eventually(call):
    if call["type"] == "read":
        values = list(updates.copy().values())
        return {"messages": values} if EXERCISE == "broadcast" else {"value": values if EXERCISE == "g-set" else sum(values)}
    if call["type"] != "topology":
        news = {f"{NAME}-{next(numbers)}": call[{"broadcast": "message", "g-set": "element", "pn-counter": "delta"}[EXERCISE]]}
        updates.update(news)
        tell_peers(news)
    return {}


def generate(request):
    """Each client counts its `msg_id` from 1, so that number alone is no id."""
    return {"id": [request["src"] if IS_RIGHT else "any", request["body"]["msg_id"]]}


def atomically(call):
    while True:
        old = ask_service(type="read").get("value", {})
        new = copy.deepcopy(old)
        answer = apply(new, call)
        if new == old or ask_service(type="cas", to=new, create_if_not_exists=True, **{"from": old})["type"] == "cas_ok":
            return answer


def apply(state, call):
    function, key = call["type"], str(call.get("key"))
    if function == "echo":
        return {"echo": call["echo"] if IS_RIGHT else call["echo"].upper()}
    if function == "commit_offsets":
        state.setdefault("committed", {}).update(call["offsets"])
        return {}
    if function == "list_committed_offsets":
        return {"offsets": {log: at for log, at in state.get("committed", {}).items() if log in call["keys"]}}
    if function == "send":
        assert call["key"].isdigit()
        state.setdefault(key, []).append(call["msg"])
        return {"offset": len(state[key]) - 1}
    if function == "poll":
        return {"msgs": {log: list(enumerate(state.get(log, [])))[at : at + 5] for log, at in call["offsets"].items()}}
    if function == "txn":
        return {"txn": [step(state, *parts) for parts in call["txn"]]}
    if function == "read":
        return {"value": state[key]} if key in state else {"type": "error", "code": 20}
    if function == "cas" and state.get(key) != call["from"]:
        return {"type": "error", "code": 22}
    state[key] = call["to" if function == "cas" else "value"]
    return {}


def step(state, function, key, value):
    if function == "r":
        return [function, key, state.get(str(key))]
    state[str(key)] = value if function == "w" else state.get(str(key), []) + [value]
    return [function, key, value]


def serve():
    for request in iter(requests.get, None):
        call = request["body"]
        answer = eventually(call) if GOSSIPS else generate(request) if EXERCISE == "unique-ids" else atomically(call)
        send(request["src"], **{"type": call["type"] + "_ok", "in_reply_to": call["msg_id"], **answer})


if QUALITY == "chatty":
    print("starting", flush=True)
init = json.loads(sys.stdin.readline())
NAME = init["body"]["node_id"]
if QUALITY == "from-n1":
    POSITION = ["n1", "n2", "n3"].index(NAME)
# This comes before `init_ok`, so that a wrong name always ends the node before it is ready.
send("n3" if QUALITY == "knows-n3" else "n0", type="gossip", updates={})
for _ in range(2):
    send(init["src"], type="init_ok", in_reply_to=init["body"]["msg_id"])
ids = {init["id"]}
for task in [serve, gossip] if GOSSIPS and IS_RIGHT else [serve]:
    threading.Thread(target=task, daemon=True).start()
for message in map(json.loads, sys.stdin):
    assert message["id"] not in ids
    ids.add(message["id"])
    if message["src"] == "lin-kv":
        replies.put(message["body"])
    elif message["body"]["type"] == "gossip":
        updates.update(message["body"]["updates"])
    else:
        requests.put(message)
