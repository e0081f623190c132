"""A client of MariaDB for raftcheck. One JSON object a line in, one out: see docs/reference/store-clients.md of raftcheck."""
import functools
import json
import sys

import pymysql

START = json.loads(sys.stdin.readline())
TIMEOUT = START["timeout_ms"] / 1000
PRIMARY = "n1"


@functools.cache
def cursor(node):
    options = {"connect_timeout": TIMEOUT, "read_timeout": TIMEOUT, "autocommit": True}
    return pymysql.connect(host=START["nodes"][node], port=START["port"], user="root", **options).cursor()


def prepare(primary, _):
    for replica in set(START["nodes"]) - {PRIMARY}:
        cursor(replica).execute("STOP SLAVE")
        change = "CHANGE MASTER TO master_host = %s, master_user = 'root', master_connect_retry = 1, master_use_gtid = slave_pos"
        cursor(replica).execute(change, START["nodes"][PRIMARY])
        cursor(replica).execute("START SLAVE")
    primary.execute("CREATE DATABASE IF NOT EXISTS test")
    primary.execute("CREATE TABLE IF NOT EXISTS test.kv (k VARCHAR(64) PRIMARY KEY, v BIGINT)")


def read(server, call):
    return server.fetchone()[0] if server.execute("SELECT v FROM test.kv WHERE k = %s", call["key"]) else None


def write(server, call):
    server.execute("INSERT INTO test.kv VALUES (%(key)s, %(value)s) ON DUPLICATE KEY UPDATE v = %(value)s", call)


def answer(call):
    node = START["home"] if call["op"] == "read" and START["settings"]["reads"] == "replica" else PRIMARY
    # A client that is meant for one node knows no other.
    if node not in START["nodes"]:
        return {"failed": "not the primary"}
    # Only a lack of a connection proves a failure. After the statement is sent, an error may follow its commit.
    after_error = "failed"
    try:
        server = cursor(node)
        after_error = "unknown"
        return {"ok": {"prepare": prepare, "read": read, "write": write}[call["op"]](server, call), "node": node}
    except pymysql.MySQLError as error:
        cursor.cache_clear()
        return {after_error: repr(error), "node": node}


for line in sys.stdin:
    print(json.dumps(answer(json.loads(line))), flush=True)
