"""The three parties of a migration, each of which can be killed: a server, the cluster and the command."""
import contextlib
import json
import os
import random
import signal
import subprocess
import tempfile
import threading
import time
from pathlib import Path

import pymysql

PATIENCE_S = 120 * int(os.environ.get("E2E_PATIENCE", 1))  # only a hang takes this long
# Lost connections, failovers, lock conflicts and concurrent schema changes.
TRANSIENT = {1047, 1053, 1205, 1213, 1290, 1412, 1927, 2003, 2006, 2013, 3024}


def is_transient(error):
    return error.args[0] in TRANSIENT or "Outcome unknown" in str(error)


def wait_for(what, condition):
    """Returns the condition's first true result. Transient errors count as false."""
    end = time.monotonic() + PATIENCE_S
    while True:
        try:
            if last := condition():
                return last
        except pymysql.MySQLError as error:
            if not is_transient(last := error):
                raise
        assert time.monotonic() < end, f"waited in vain until {what}: {last}"
        time.sleep(0.02)


def kill_process(pid_file):
    def is_gone():
        try:
            status = Path(f"/proc/{pid}/status").read_text()
        except OSError:
            return True
        return "State:\tZ" in status and "Threads:\t1\n" in status

    pid = int(pid_file.read_text())
    os.kill(pid, signal.SIGKILL)
    wait_for("the killed process is gone", is_gone)


class Side:
    @contextlib.contextmanager
    def session(self, database=None, port=None):
        """Yields a function that runs a statement, and returns its rows as strings and bytes."""
        def run(sql, *parameters):
            try:
                cursor.execute(sql, parameters or None)
            except pymysql.MySQLError as error:
                error.args += (f"{self.name}: {sql:.300}",)
                raise
            return cursor.fetchall()

        with pymysql.connect(host="127.0.0.1", port=port or random.choice(self.ports), user="root",
                             autocommit=True, conv=pymysql.converters.encoders, binary_prefix=True,
                             ssl_disabled=True, read_timeout=10 * PATIENCE_S) as connection:
            cursor = connection.cursor()
            run(f"SET time_zone = '+00:00', sql_mode = 'STRICT_ALL_TABLES', {self.settings}")
            if database:
                run(f"USE {database}")
            yield run

    def run(self, *statements, port=None):
        """Repeats the statements after transient errors. Returns the rows of the last."""
        def attempt():
            with self.session(port=port) as run:
                return [run(sql) for sql in statements]
        return wait_for(f"{self.name} runs {statements[-1]:.100}", attempt)[-1]


class Server(Side):
    """One that migrate.sh has started, or several Galera nodes, of which the command uses the first."""
    name, settings = "the server", "lock_wait_timeout = 2"

    def __init__(self, directories):
        self.directory = Path(directories.split(",")[0])
        self.ports = [int(each.rpartition("-")[2]) for each in directories.split(",")]
        self.settings += ", wsrep_sync_wait = 15" * (len(self.ports) > 1)
        self.is_mariadb = "MariaDB" in self.run("SELECT VERSION()")[0][0]
        # If a server dies in a schema change, its binary log may disagree with its data.
        self.spared = threading.Lock()

    def set_global(self, setting):
        for port in self.ports:
            self.run(f"SET GLOBAL {setting}", port=port)

    def kill(self):
        with self.spared:
            kill_process(self.directory / "pid")
        subprocess.run(["setsid", "--fork", self.directory / "start"], check=True)
        self.run("DO 0")


class Cluster(Side):
    name, settings = "the cluster", "drover_read_consistency = 'linearizable'"
    spared = contextlib.nullcontext()

    def __init__(self, drover, ini, base_port):
        self.program, self.directory = [drover, "-c", ini], Path(ini).parent
        self.ports = [int(base_port) + 4 * i + 3 for i, _ in enumerate(self.directory.glob("node*"))]

    def leader(self):
        def find():
            status = subprocess.run([*self.program, "status", "-o", "json"], capture_output=True).stdout
            return [node["id"] for node in json.loads(status)["nodes"] for group in node.get("groups") or ()
                    if (node["state"], group["group"], group["role"]) == ("up", 1, "leader")]
        return wait_for("the cluster has a leader", find)[0]

    def kill(self):
        node = self.leader()
        kill_process(self.directory / f"node{node}/droverd.pid")
        subprocess.run([*self.program, "start", f"n{node}"], check=True, capture_output=True)


class Command:
    """A run of drover import or export. Its output stays in the cluster's directory."""

    def __init__(self, source, target, databases, *flags):
        imports = isinstance(source, Server)
        verb, server, cluster = ("import", source, target) if imports else ("export", target, source)
        url = f"mysql://root@127.0.0.1:{server.ports[0]}/{','.join(databases)}"
        self.name = " ".join((verb, *flags))
        with tempfile.NamedTemporaryFile(dir=cluster.directory, prefix=f"{verb}-", delete=False) as output:
            self.output = Path(output.name)
            self.process = subprocess.Popen([*cluster.program, verb, url, "-o", "json", *flags],
                                            stdin=subprocess.DEVNULL, stdout=output, stderr=output)

    def __str__(self):
        return f"{self.name}, exit code {self.process.poll()}:\n{self.output.read_text()[-3000:]}"

    def events(self, kind):
        lines = self.output.read_text().split("\n")[:-1]
        return [event for event in (json.loads(line) for line in lines if line.startswith("{"))
                if event.get("event") == kind]

    def could_not_begin(self):
        """A command gives up if a side is down at its start."""
        return self.process.poll() in (4, 5) and len(self.output.read_text().splitlines()) == 1

    def finish(self, or_refuse=None):
        with contextlib.suppress(subprocess.TimeoutExpired):
            self.process.wait(PATIENCE_S)
        has_refused = or_refuse and self.process.poll() == 8 and or_refuse in self.output.read_text()
        assert self.process.poll() == 0 or has_refused, self
        return self

    def kill(self):
        self.process.kill()
        assert self.process.wait() in (0, -signal.SIGKILL) or self.could_not_begin(), self
