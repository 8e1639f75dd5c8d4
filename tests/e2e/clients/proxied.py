"""A real drover proxy in front of a cluster, and clients of it that never reconnect or retry."""
import atexit
import json
import struct
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pymysql
from cluster import Cluster, eventually
from pymysql.constants import CLIENT

PASSWORD = "a long password"
CLOSED = "closed"
cluster = Cluster(*sys.argv[1:4])
directory = sys.argv[4]
threads = ThreadPoolExecutor(64)


class Proxy:
    def __init__(self, name="proxy", *flags, program=cluster.drover, ini=cluster.ini):
        self.path, self.log = f"{directory}/{name}.sock", Path(f"{directory}/{name}.log")
        with open(self.log, "w") as log:
            self.process = subprocess.Popen([program, "-c", ini, "proxy", "--socket", self.path,
                                             "--drain", "1s", *flags], stderr=log)
        atexit.register(self.stop)
        eventually(lambda: "ready on" in self.log.read_text(), True)

    def stop(self):
        self.process.terminate()
        assert self.process.wait() == 0, "the proxy has failed"

    def connect(self, database="main", user="app", password=PASSWORD, **options):
        return Session(unix_socket=self.path, database=database, user=user, password=password, **options)


def direct(node, database="main"):
    return Session(host="127.0.0.1", port=cluster.base_port + 4 * node - 1, database=database, user="boss",
                   password=PASSWORD)


def outcome(function, *arguments, **options):
    """Returns the function's result, the number of an error, or CLOSED."""
    try:
        return function(*arguments, **options)
    except pymysql.MySQLError as error:
        assert error.args[0] != 1105 or error.args[1].startswith("Outcome unknown"), error
        return CLOSED if error.args[0] in (0, 2006, 2013) else error.args[0]


class Session:
    def __init__(self, **options):
        self.connection = pymysql.connect(autocommit=True, local_infile=True, read_timeout=200,
                                          client_flag=CLIENT.MULTI_STATEMENTS, **options)
        self.id = self.connection.thread_id()

    def must(self, sql):
        """Returns the rows of the last result, or else the number of changed rows."""
        with self.connection.cursor() as cursor:
            cursor.execute(sql)
            while cursor.nextset():
                pass
            return list(cursor.fetchall()) if cursor.description else cursor.rowcount

    def __call__(self, sql):
        return outcome(self.must, sql)

    def value(self, sql):
        return self.must(sql)[0][0]

    def node(self):
        return self.value("SELECT @@server_id")

    def later(self, sql):
        return threads.submit(self, sql)

    # PyMySQL has no prepared statements, so these use its packets.

    def command(self, code, body):
        self.connection._execute_command(code, body)

    def packet(self):
        return self.connection._read_packet().get_all_data()

    def packets(self):
        """Those before the next EOF."""
        packet = self.packet()
        return [] if packet[0] == 254 else [packet, *self.packets()]

    def prepare(self, sql):
        self.command(0x16, sql)
        statement, columns, parameters = struct.unpack_from("<x4sHH", self.packet())
        for _ in filter(None, (parameters, columns)):
            self.packets()
        return statement

    def execute(self, statement, parameters=b"", cursor=False):
        """Returns the encoded rows without their headers."""
        self.command(0x17, statement + struct.pack("<BI", cursor, 1) + parameters)
        self.packets()
        return None if cursor else [row[2:] for row in self.packets()]


def await_health():
    eventually(lambda: json.loads(cluster.run("status", "-o", "json"))["health"], "healthy")


def lead(*nodes):
    """Starts all nodes, and makes these the leaders of the groups 0, 1, ..."""
    cluster.run("start", "all")
    await_health()
    for group, node in enumerate(nodes):
        eventually(lambda: bool(cluster.run("transfer", node, "--group", group)), True)
    time.sleep(0.3)  # for the proxy to hear of it; otherwise sessions only take longer to settle


def settled(session, node):
    eventually(session.node, node)
    return session


def create_accounts():
    for name, role in ("app", "writer"), ("boss", "admin"):
        cluster.native(f"CREATE USER {name} PASSWORD '{PASSWORD}' ROLE {role}")
