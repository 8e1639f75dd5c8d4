"""What all threads share: the cluster and its faults, the ledger, the counts, and the first failure."""
import collections
import http.client
import json
import math
import os
import re
import subprocess
import threading
import time
import traceback
import urllib.request
from pathlib import Path

from cluster import Cluster
from errors import Failed, Wrong
from ledger import Ledger
from names import Names
from tally import Tally

VOTERS, REPLICA, FILTERED = (1, 2, 3), 4, 5
PROXY = 6  # stands for a node in sessions, and has the MySQL port that this node would have
PATIENCE_S = 120 * int(os.environ.get("E2E_PATIENCE", 1))  # only a hang takes this long
OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def is_running(pid):
    try:
        return "State:\tZ" not in Path(f"/proc/{pid}/status").read_text()
    except OSError:
        return False


class Site(Cluster):
    """A cluster whose commands report errors as Failed."""

    def __init__(self, drover, ini, base_port):
        super().__init__(drover, ini, base_port)
        self.directory = Path(ini).parent

    def port(self, node, protocol):
        return self.base_port + 4 * node - {"http": 2, "mysql": 1}[protocol]

    def command(self, *arguments, text="", allowed=(0,)):
        done = subprocess.run([self.drover, "-c", self.ini, *map(str, arguments)], input=text.encode(),
                              capture_output=True, timeout=2 * PATIENCE_S)
        if done.returncode not in allowed:
            message = done.stderr + done.stdout[-1000:] * (arguments[0] != "sql")  # rows are no part of it
            raise Failed(f"exit {done.returncode}", message.decode(errors="replace"))
        return done

    def status(self):
        return json.loads(self.command("status", "-o", "json", allowed=(0, 3, 4, 5)).stdout)

    def log_of(self, node):
        return (self.directory / f"node{node}/droverd.log").read_text(errors="replace")

    def was_down(self, node, since):
        return False


class World(Site):
    def __init__(self, arguments):
        super().__init__(arguments.drover, arguments.ini, arguments.base_port)
        self.seed, self.spare_port, self.crashes = arguments.seed, arguments.spare_port, arguments.crashes
        self.server_port = int(arguments.server_port)  # of a MariaDB
        self.repository = self.directory / "repository"
        self.ledger, self.tally, self.names = Ledger(), Tally(), Names()
        self.began = time.monotonic()
        self.resting, self.ended = threading.Event(), threading.Event()
        self.failure, self.lock = None, threading.Lock()
        self.recent = collections.defaultdict(lambda: collections.deque(maxlen=12))  # by thread
        self.journal = open(self.directory / "journal", "w", buffering=1, errors="backslashreplace")
        self.leader, self.cut_off, self.has_damage = 1, set(), False
        self.steady = set()  # the jobs for which no schema change may begin
        self.down_until = dict.fromkeys((*VOTERS, REPLICA, FILTERED), 0)
        self.pids = {node: self.pid_of(node) for node in self.down_until}  # of those that should run

    # --- threads and failures ---

    def spawn(self, name, function, last=False):
        def run():
            try:
                function()
            except Exception as error:
                known = isinstance(error, (Wrong, Failed))
                with self.lock:
                    self.failure = self.failure or (name, str(error) if known else traceback.format_exc())
            if last or self.failure:
                self.resting.set()
                self.ended.set()
        thread = threading.Thread(target=run, name=name, daemon=True)
        thread.start()
        return thread

    def log(self, line):
        name = threading.current_thread().name
        line = f"{time.monotonic() - self.began:8.3f} {name}: {line}"
        with self.lock:
            self.recent[name].append(line)
            print(line, file=self.journal)

    def wait_for_work(self, missing):
        """Waits until missing() is empty, for as long as it keeps getting shorter."""
        least, end = math.inf, 0
        while lacking := missing():
            if len(lacking) < least:
                least, end = len(lacking), time.monotonic() + PATIENCE_S
            if time.monotonic() > end or self.ended.wait(0.05):
                raise Wrong(f"no progress for {PATIENCE_S} s. Missing: " + "\n  ".join(lacking[:20]))

    def report(self):
        lines = [self.tally.summary()]
        if self.failure:
            name, why = self.failure
            lines += [f"FAILED with SEED={self.seed}, in {name}: {why}"]
            with self.lock:
                for thread in dict.fromkeys([name, "main"]):
                    lines += [f"The last steps of {thread}:", *self.recent[thread]]
            for key in set(re.findall(r"\b\d{8,10}\b", why[:600])):
                found = [line for line in open(self.journal.name, newline="\n") if key in line]
                lines += [f"The last steps with {key}:", *(line.rstrip()[:500] for line in found[-5:])]
            lines += [f"E2E_KEEP=1 keeps all steps in {self.journal.name}"]
        return "\n".join(lines).encode(errors="backslashreplace").decode().replace("\0", "\\0")

    # --- nodes ---

    def pid_of(self, node):
        return int((self.directory / f"node{node}/droverd.pid").read_text())

    def was_down(self, node, since):
        return node != PROXY and self.down_until[node] >= since

    def end_node(self, node, how):
        with self.lock:
            self.down_until[node] = math.inf
            pid = self.pids.pop(node)
        if not is_running(pid):
            raise Wrong(f"the agent of n{node} has exited")
        self.command(how, f"n{node}", "--yes", *(("--timeout", f"{PATIENCE_S}s") if how == "stop" else ()))

    def start_node(self, node):
        self.command("start", f"n{node}", "--timeout", f"{PATIENCE_S}s")
        with self.lock:
            self.down_until[node], self.pids[node] = time.monotonic(), self.pid_of(node)

    def check_logs(self):
        for node in self.down_until:
            if found := re.search(f".*({self.crashes})(.*\n){{0,25}}", self.log_of(node)):
                raise Wrong(f"the log of n{node} has:\n{found[0]}")

    def shut_down(self):
        """An orderly exit is what makes LeakSanitizer look."""
        with self.lock:
            self.pids.clear()
        self.command("stop", "all", "--yes", "--timeout", f"{PATIENCE_S}s")
        self.check_logs()

    def ask_for_leader(self, node):
        url = f"http://127.0.0.1:{self.port(node, 'http')}/v1/api/cluster/health"
        try:
            with OPENER.open(url, timeout=2) as response:
                return next(each["leader_id"] for each in json.load(response)["groups"] if each["group"] == 1)
        except (OSError, http.client.HTTPException):  # the node may be ending; the jobs judge its responses
            return None

    def watch(self):
        """Notices an agent's exit, and follows the leader of the data group."""
        while not self.ended.wait(0.2):
            with self.lock:
                gone = [node for node, pid in self.pids.items() if not is_running(pid)]
                reachable = [node for node in VOTERS if node in self.pids and node not in self.cut_off]
            if gone:
                self.check_logs()
                raise Wrong(f"the agent of n{gone[0]} has exited:\n{self.log_of(gone[0])[-1500:]}")
            if reachable:
                self.leader = self.ask_for_leader(reachable[0]) or self.leader
