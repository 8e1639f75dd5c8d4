"""One interface to the protocols. In SQL, %s stands for a parameter. An error is raised as Failed."""
import base64
import collections
import http.client
import itertools
import json
import struct
import time
from decimal import Decimal

import pymysql

from client import Client
from errors import Failed, Wrong
from names import translate
from world import PATIENCE_S, PROXY

TEXT, PREPARED, HTTP, NATIVE = "mysql", "prepared", "http", "native"
MYSQL = (TEXT, PREPARED)
THREE = (TEXT, HTTP, NATIVE)
ALL = (*MYSQL, HTTP, NATIVE)
PASSWORD = "combined-pass-1"
ADMIN = "operator"  # instead of root, because the proxy's clients need a password

Result = collections.namedtuple("Result", "rows changed queued", defaults=(None, False))


def fill(sql, texts):
    first, *rest = sql.split("%s")
    return first + "".join(text + part for text, part in zip(texts, rest, strict=True))


class Session:
    is_mysql = False
    may_be_closed = False  # by the proxy, because the session has something that cannot move
    remembered = None  # for its job
    names = None  # the current ones, if its statements have the original names of the shared tables

    def __init__(self, world, node, database, user=None, log=lambda line: None):
        self.world, self.node, self.database, self.user, self.log = world, node, database, user, log
        self.opened = time.monotonic()

    def run(self, sql, parameters=(), **options):
        sql = translate(sql, dict(self.names)) if self.names else sql
        self.log(f"{self.protocol} n{self.node} {self.database}: {sql!r:.600} {parameters!r:.600}")
        return self.request([(sql, parameters)], **options)

    def atomic(self, statements):
        """Runs pairs of SQL and parameters as one request."""
        current = dict(self.names or {})
        statements = [(translate(sql, current), parameters) for sql, parameters in statements]
        self.log(f"{self.protocol} n{self.node} {self.database}: {statements!r:.2000}")
        return self.request(statements)

    def lost(self, error):
        excused = self.may_be_closed or self.world.was_down(self.node, self.opened)
        return Failed("node down" if excused else "connection lost", f"n{self.node}: {error!r}")

    def login(self):
        user = self.user or (ADMIN if self.node == PROXY else None)
        return {"user": user or "root", "password": PASSWORD if user else ""}

    def close(self):
        pass


class Connection(pymysql.Connection):
    has_part = False  # of the response to its latest query

    def query(self, *arguments, **options):
        self.has_part = False
        return super().query(*arguments, **options)

    def _read_bytes(self, count):
        data = super()._read_bytes(count)
        self.has_part = True
        return data


class Text(Session):
    protocol, is_mysql, connection = TEXT, True, None
    uses_tls = itertools.cycle((False, False, True))

    def connect(self):
        tls = {"verify_mode": False} if next(self.uses_tls) else None
        return Connection(host="127.0.0.1", port=self.world.port(self.node, "mysql"), **self.login(),
                          database=self.database, autocommit=None, charset="utf8mb4", local_infile=True,
                          read_timeout=PATIENCE_S, connect_timeout=PATIENCE_S, ssl=tls)

    def request(self, statements, streamed=False):
        (sql, parameters), = statements
        changed = None
        try:
            self.connection = self.connection or self.connect()
            cursor = self.connection.cursor(pymysql.cursors.SSCursor if streamed else None)
            changed = cursor.execute(fill(sql, [f"x'{value.hex()}'" if isinstance(value, bytes) else
                                                self.connection.escape(value) for value in parameters]))
            rows, warned = list(cursor.fetchall()), cursor._result.warning_count
            while cursor.nextset():
                pass
            queued = warned and any("queued at this replica" in warning[2]
                                    for warning in self.connection.show_warnings())
            return Result(rows, changed, bool(queued))
        except pymysql.MySQLError as error:
            if error.args[0] in (0, 2003, 2006, 2013):
                if self.node == PROXY and self.connection and self.connection.has_part:
                    self.may_be_closed = True
                raise self.lost(error) from None
            raise Failed(error.args[0], error.args[-1], changed is not None) from None

    def close(self):
        if self.connection and self.connection.open:
            self.connection.close()


class Prepared(Session):
    """The binary protocol. Results are strings."""
    protocol, is_mysql, client = PREPARED, True, None

    def request(self, statements):
        (sql, parameters), = statements
        # Without the cast, a SQLite table stores bytes that happen to be UTF-8 as text.
        sql = fill(sql, ["CAST(? AS BINARY)" if isinstance(value, bytes) else "?" for value in parameters])
        try:
            if not self.client:
                self.client = Client(self.world.port(self.node, "mysql"), **self.login())
                self.client.socket.settimeout(PATIENCE_S)
                self.checked(self.client.run(f"USE {self.database}"))
            result = self.checked(self.client.run(sql, list(parameters) or None))
        except (OSError, IndexError, struct.error) as error:
            raise self.lost(error) from None
        return Result(result.rows, None if sql.startswith("SELECT") else int(result.rows[0][0]))

    @staticmethod
    def checked(result):
        if result.error:
            raise Failed(result.error, result.message)
        return result

    def close(self):
        if self.client:
            self.client.input.close()
            self.client.socket.close()


def to_json(value):
    return {"hex": value.hex()} if isinstance(value, bytes) else float(value) \
        if isinstance(value, Decimal) else value


def from_json(row):
    return tuple(bytes.fromhex(value["hex"]) if isinstance(value, dict) else value for value in row)


class Http(Session):
    protocol = HTTP

    def request(self, statements, streamed=False, level="linearizable"):
        headers = {"X-Drover-Read": level, "Accept": "application/" + ("x-ndjson" if streamed else "json")}
        if self.user:
            login = base64.b64encode(f"{self.user}:{PASSWORD}".encode()).decode()
            headers["Authorization"] = f"Basic {login}"
        body = {"sql": ";".join(sql for sql, _ in statements).replace("%s", "?"),
                "namespace_id": self.database,
                "params": [to_json(value) for _, parameters in statements for value in parameters]}
        lines = self.post(json.dumps(body), headers)
        last = lines[-1]
        if last["status"] != "success":
            raise Failed(last["error"]["code"], last["error"]["message"], self.was_cut)
        if streamed:
            if last["row_count"] != len(lines) - 2:
                raise Wrong(f"a stream of {len(lines) - 2} rows ends with {last}")
            return Result(list(map(from_json, lines[1:-1])))
        result = last["results"][-1]
        return Result(list(map(from_json, result.get("rows", []))), result["row_count"], "queued" in last)

    def post(self, body, headers):
        self.opened, self.was_cut = time.monotonic(), False
        connection = http.client.HTTPConnection("127.0.0.1", self.world.port(self.node, "http"),
                                                timeout=PATIENCE_S)
        try:
            connection.request("POST", "/v1/api/sql", body, headers)
            try:
                data = connection.getresponse().read()
            except http.client.IncompleteRead as error:  # which is how a stream fails
                self.was_cut = True
                data = error.partial.rstrip(b"\n").rpartition(b"\n")[2]
                if not (data.startswith(b'{"status":"error"') and data.endswith(b"}")):
                    raise
            return [json.loads(line) for line in data.split(b"\n") if line]
        except (OSError, http.client.HTTPException) as error:
            raise self.lost(error) from None
        finally:
            connection.close()


def sqlite_literal(value):
    if isinstance(value, bytes):
        return f"x'{value.hex()}'"
    if isinstance(value, str):
        return "'" + value.replace("'", "''").replace("\0", "' || char(0) || '") + "'"
    return "NULL" if value is None else str(value)


class Native(Session):
    """`drover sql`. The node serves reads; only a replica that is cut off also takes writes."""
    protocol = NATIVE

    def request(self, statements, streamed=False):
        script = [fill(sql, map(sqlite_literal, parameters)) for sql, parameters in statements]
        script = script if len(script) == 1 else ["BEGIN", *script, "COMMIT"]
        done = self.world.command("sql", f"n{self.node}", "-d", self.database, "-o", "json", "--read",
                                  "linearizable", text=";\n".join(script) + ";\n")
        last = json.loads(done.stdout.rstrip(b"\n").rpartition(b"\n")[2] or "{}")
        rows = [from_json(row.values()) for row in last] if isinstance(last, list) else []
        return Result(rows, None, b"queued at this replica" in done.stderr)


CLASSES = {each.protocol: each for each in (Text, Prepared, Http, Native)}
