"""Three voters and two replicas, as their clients and their operator reach them."""
import http.client
import json
from pathlib import Path

import pymysql
from cluster import Cluster, Rejected, eventually
from pymysql.constants import CLIENT

VOTERS, REPLICAS = (1, 2, 3), (4, 5)
NAMESPACE = "shop"


class Nodes(Cluster):
    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.directory = Path(self.ini).parent
        self.connections = {}
        self.away = set()
        self.leader = None

    def disconnect(self):
        while self.connections:
            self.connections.popitem()[1].close()

    def run(self, *arguments, **more):
        self.disconnect()  # a command can end a node, or last until idle connections are closed
        return super().run(*arguments, **more)

    def request(self, node, sql, key=None):
        """The HTTP response. Without SQL, it looks up the key's outcome."""
        if (node, "http") not in self.connections:
            self.connections[node, "http"] = http.client.HTTPConnection(
                "127.0.0.1", self.base_port + 4 * node - 2, timeout=240)
        connection = self.connections[node, "http"]
        headers = {"X-Drover-Read": "linearizable" if node in VOTERS else "session"}
        if key:
            headers["Idempotency-Key"] = str(key)
        if sql:
            body = json.dumps({"sql": sql, "namespace_id": NAMESPACE}).encode()
            connection.request("POST", "/v1/api/sql", body, headers)
        else:
            connection.request("GET", f"/v1/api/sql?namespace_id={NAMESPACE}", None, headers)
        response = json.load(connection.getresponse())
        if response["status"] != "success":
            raise Rejected(f"n{node}: {response['error']} for {sql}")
        return response

    def session(self, node, sql):
        """The MySQL result of each statement."""
        try:
            if (node, "mysql") not in self.connections:
                level = "linearizable" if node in VOTERS else "session"
                self.connections[node, "mysql"] = pymysql.connect(
                    host="127.0.0.1", port=self.base_port + 4 * node - 1, user="root", database=NAMESPACE,
                    autocommit=True, client_flag=CLIENT.MULTI_STATEMENTS, read_timeout=240,
                    init_command=f"SET time_zone = '+05:00', drover_read_consistency = '{level}'")
            results = []
            with self.connections[node, "mysql"].cursor() as cursor:
                cursor.execute(sql)
                while not results or cursor.nextset():
                    results.append({"row_count": cursor.rowcount, "key": cursor.lastrowid,
                                    "rows": cursor.fetchall()})
            return results
        except pymysql.MySQLError as error:
            raise Rejected(f"n{node}: {error} for {sql}") from None

    def sql(self, sql, mysql=False, node=None):
        node = node or self.leader
        result = (self.session(node, sql) if mysql else self.request(node, sql)["results"])[-1]
        assert not result.get("truncated"), sql
        return result.get("rows", [])

    def write(self, node, statements, mysql, key=None):
        """Runs a transaction. Returns the statements' results, and whether it was queued."""
        if mysql:
            results = self.session(node, "; ".join(["BEGIN", *statements, "COMMIT", "SHOW WARNINGS"]))
            return results[1:-2], "queued" in str(results[-1]["rows"])
        response = self.request(node, "; ".join(statements), key)
        return response["results"], response.get("queued", False)

    def status(self, node):
        nodes = json.loads(self.run("status", "-o", "json", allowed=(0, 3, 4)))["nodes"]
        status = next(each for each in nodes if each["id"] == node)
        if len(status.get("groups") or ()) < 2:
            raise Rejected(f"n{node} does not respond")
        return status

    def wait_offline(self, node, **wanted):
        eventually(lambda: wanted.items() - self.status(node)["offline"].items(), set())

    def catch_up(self, node):
        committed = [group["committed"] for group in self.status(self.leader)["groups"]]
        eventually(lambda: all(group["applied"] >= index
                               for group, index in zip(self.status(node)["groups"], committed)), True)

    def lead(self, node):
        eventually(lambda: bool(self.run("transfer", node, "--pin")), True)
        self.leader = node

    def isolate(self, away):
        self.away = set(away)
        self.run(*(("partition", "isolate", *away, "--for", "1h", "--yes") if away else ("heal",)))

    def kill(self, node):
        self.run("kill", node, "--yes")

    def start(self, node):
        """The other ends of its links keep up a partition until the node has been told again."""
        self.run("start", node, allowed=(0, 3))
        self.isolate(self.away)
        if node in self.away:
            self.wait_offline(node, cut_off=True)
        if node in VOTERS:
            self.lead(self.leader)
