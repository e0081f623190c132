"""Speaks to PostgreSQL for raftcheck. Like libpq with `target_session_attrs=primary`, it looks for a node that is not in recovery."""

import json
import sys
from typing import Any
from urllib.request import ProxyHandler, build_opener

import psycopg2
from psycopg2.extensions import connection, cursor

Json = dict[str, Any]

# A serialization failure and a deadlock: the server has rolled the transaction back.
ROLLED_BACK = ("40001", "40P01")
TABLES = """
    CREATE TABLE IF NOT EXISTS registers (key text PRIMARY KEY, value bigint);
    CREATE TABLE IF NOT EXISTS lists (key text PRIMARY KEY, value bigint[]);
    CREATE TABLE IF NOT EXISTS reads (mark int)
"""


def read(sql: cursor, key: object) -> Any:
    for table in ("lists", "registers"):
        sql.execute(f"SELECT value FROM {table} WHERE key = %s", [str(key)])
        if row := sql.fetchone():
            return row[0]
    return None


def write(sql: cursor, key: object, value: int) -> None:
    sql.execute("INSERT INTO registers VALUES (%s, %s) ON CONFLICT (key) DO UPDATE SET value = excluded.value", [str(key), value])


def append(sql: cursor, key: object, value: int) -> None:
    statement = "INSERT INTO lists VALUES (%s, %s::bigint[]) ON CONFLICT (key) DO UPDATE SET value = lists.value || excluded.value"
    sql.execute(statement, [str(key), [value]])


class Client:
    def __init__(self, start: Json) -> None:
        self.addresses: dict[str, str] = start["nodes"]
        self.port: int = start["port"]
        self.settings: dict[str, str] = start["settings"]
        self.order = sorted(self.addresses, key=lambda node: node != start["home"])
        self.primary: connection | None = None

    def connect(self, node: str, wanted: str) -> connection:
        address = self.addresses[node]
        return psycopg2.connect(host=address, port=self.port, user="postgres", sslmode="disable", connect_timeout=2, target_session_attrs=wanted)

    def find_primary(self) -> connection | None:
        for _ in self.order:
            try:
                found = self.connect(self.order[0], "primary")
            except psycopg2.Error:
                self.order.append(self.order.pop(0))
            else:
                found.set_session(isolation_level="serializable")
                return found
        return None

    def prepare(self, sql: cursor) -> Json:
        with build_opener(ProxyHandler({})).open(f"http://{self.addresses[self.order[0]]}:8008/cluster", timeout=2) as answer:
            roles = [member["role"] for member in json.load(answer)["members"]]
        sql.execute("SELECT 1 FROM pg_stat_replication WHERE state = 'streaming'")
        if sql.rowcount < len(self.addresses) - 1:
            return {"failed": "not all standbys stream yet"}
        if self.settings["synchronous"] == "on" and "sync_standby" not in roles:
            return {"failed": "Patroni has not chosen a synchronous standby yet"}
        sql.execute(TABLES)
        return {"ok": None}

    def checkpoint(self, node: str) -> Json:
        try:
            session = self.connect(node, "any")
            session.cursor().execute("CHECKPOINT")
            session.close()
        except psycopg2.Error as error:
            return {"failed": str(error).partition("\n")[0]}
        return {"ok": None}

    def perform(self, sql: cursor, call: Json) -> Json:
        function, key = call["op"], call.get("key")
        if function == "prepare":
            return self.prepare(sql)
        if self.settings["reads"] == "write":
            sql.execute("INSERT INTO reads VALUES (0)")
        if function == "read":
            return {"ok": read(sql, key)}
        if function == "cas":
            sql.execute("UPDATE registers SET value = %s WHERE key = %s AND value = %s", [call["new"], key, call["expected"]])
            return {"ok": None} if sql.rowcount else {"mismatch": read(sql, key)}
        for step in call.get("steps") or [["w" if function == "write" else function, key, call["value"]]]:
            if step[0] == "r":
                step[2] = read(sql, step[1])
            else:
                (append if step[0] == "append" else write)(sql, step[1], step[2])
        return {"ok": call.get("steps")}

    def answer(self, call: Json) -> Json:
        if call["op"] == "checkpoint":
            return self.checkpoint(call["node"])
        self.primary = self.primary or self.find_primary()
        if self.primary is None:
            return {"failed": "no node is the primary"}
        outcome, node = "failed", self.order[0]
        try:
            result = self.perform(self.primary.cursor(), call)
            # Nothing can take effect before COMMIT is sent.
            outcome = "unknown"
            self.primary.commit()
        except (psycopg2.Error, OSError) as error:
            self.primary.close()
            self.primary = None
            is_rolled_back = getattr(error, "pgcode", None) in ROLLED_BACK
            result = {"failed" if is_rolled_back else outcome: str(error).partition("\n")[0]}
        return {**result, "node": node}


def main() -> None:
    client = Client(json.loads(sys.stdin.readline()))
    for line in sys.stdin:
        print(json.dumps(client.answer(json.loads(line))), flush=True)


main()
