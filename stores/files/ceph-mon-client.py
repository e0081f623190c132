"""A client of Ceph's monitors for raftcheck. One JSON object a line in, one out: see docs/reference/store-clients.md of raftcheck.

librados waits as long as there is no quorum. raftcheck keeps the time, and then starts a new client.
"""
import json
import sys

import rados

START = json.loads(sys.stdin.readline())
OPTIONS = {"mon_host": f"v2:{START['nodes'][START['home']]}:{START['port']}", "auth_client_required": "none", "err_to_stderr": "false"}


def command(name, **arguments):
    code, output, text = ceph.mon_command(json.dumps({"prefix": f"config-key {name}", **arguments}), b"")
    if code != 0:
        raise rados.Error(f"{code}: {text}")
    return output


with rados.Rados(conf=OPTIONS) as ceph:
    for call in map(json.loads, sys.stdin):
        try:
            if call["op"] == "add":
                command("set", key=f"{call['key']}/{call['value']}", val=str(call["value"]))
                answer = {"ok": None}
            else:
                answer = {"ok": list(json.loads(command("dump", key=f"{call['key']}/")).values())}
        except rados.Error as error:
            # No error proves a failure: an earlier copy of the command may have reached another monitor.
            answer = {"unknown": str(error)}
        print(json.dumps(answer), flush=True)
