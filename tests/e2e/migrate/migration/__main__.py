"""Moves a busy application between servers and the cluster, while all parties are killed at random.

usage: migration DROVER CLUSTER_INI BASE_PORT SEED KILLS SERVER_DIRECTORIES [EMPTY_SERVER_DIRECTORY]

The seed chooses the operations and the victims, but not their timing.
"""
import os
import random
import sys
import time

import pymysql

import oracle
from application import DATABASES, Application
from load import Load
from parties import Cluster, Command, Server, wait_for

BEGAN = time.monotonic()


def log(line):
    print(f"{time.monotonic() - BEGAN:6.1f} s  {line}", flush=True)


class Move:
    """One direction, from the first command to the cutover."""

    def __init__(self, application, source, target, rng):
        log(f"from {source.name} to {target.name}")
        self.source, self.target, self.rng = source, target, rng
        self.server, self.cluster = (source, target) if isinstance(source, Server) else (target, source)
        self.victims, self.follower = [], None
        self.load = Load(application, source, rng)

    def command(self, *flags):
        return Command(self.source, self.target, DATABASES, *flags)

    def wait_for(self, what, condition):
        def checked():
            self.load.check()
            if self.follower and self.follower.process.poll() is not None:
                assert self.follower.could_not_begin(), "the follower has stopped"
                self.restart_follower()
            return condition()
        return wait_for(what, checked)

    def restart_follower(self, *flags):
        self.follower.kill()
        self.follower = self.command("--follow", *flags)

    def kill_one(self):
        if not self.victims:
            # A Galera node would need a state transfer, which replaces its binary log.
            self.victims = [None, self.cluster] + [self.server] * (len(self.server.ports) == 1)
            self.rng.shuffle(self.victims)
        victim = self.victims.pop()
        log(f"killing {victim.name if victim else 'the command'}")
        (victim.kill if victim else self.restart_follower)()

    def is_copying(self):
        role = ["SET drover_replication_role = 'replica'"] * (self.target is self.cluster)
        try:
            return self.target.run(*role, "SELECT 1 FROM shop._drover_migration WHERE phase = 'copying'")
        except pymysql.MySQLError as error:
            if error.args[0] not in (1049, 1146):
                raise
            return False

    def interrupt_copy(self):
        """Starts the copy again if it has finished before the kill."""
        delay = self.rng.uniform(0, 1)
        self.load.allow()
        while True:
            self.wait_for("the copy begins", lambda: self.is_copying() or self.follower.events("following"))
            time.sleep(delay)
            if self.is_copying():
                return self.kill_one()
            delay /= 2
            self.restart_follower("--restart")

    def interrupt_following(self, verifies):
        self.load.allow()
        verifier = self.command("--verify") if verifies else None
        time.sleep(self.rng.uniform(0, 1))
        self.kill_one()
        if verifier:
            self.wait_for("--verify ends", lambda: verifier.process.poll() is not None)
            if verifier.could_not_begin():
                verifier = self.command("--verify")
            assert verifier.finish().events("verified")[-1]["ok"], verifier
        elif self.rng.random() < 0.7:
            self.catch_up()

    def catch_up(self):
        step = str(self.rng.getrandbits(30))
        for table in (f"{database}.control" for database in DATABASES):
            self.source.run(f"UPDATE {table} SET step = {step}")
            self.wait_for("the copy catches up",
                          lambda: (step,) in self.target.run(f"SELECT step FROM {table}"))

    def compare(self, is_cut_over):
        rows, wrong = oracle.compare(self.source, self.target, is_cut_over)
        log(f"{wrong} of {rows} rows are wrong")
        assert rows and not wrong, "the sides differ"

    def follow(self, copy_kills, kills):
        self.source.run("UPDATE shop.control SET ticking = 1")
        (began,), = self.source.run("SELECT COUNT(*) FROM shop.ticks WHERE by_event")
        self.load.allow()
        self.wait_for("the application writes", lambda: self.load.done.total() > 30)
        self.follower = self.command("--follow")
        for _ in range(copy_kills):
            self.interrupt_copy()
        self.wait_for("the command follows", lambda: self.follower.events("following"))
        assert copy_kills or not self.follower.events("copied"), "the way back has needed a copy"
        log("following")
        self.load.done.clear()
        self.load.spawn(self.load.read, self.target)
        for i in range(kills):
            self.interrupt_following(verifies=i % 4 == 1)
        self.wait_for("each operation has succeeded", self.load.has_done_everything)
        self.wait_for("the event runs", lambda: self.source.run(
            f"SELECT COUNT(*) FROM shop.ticks WHERE by_event HAVING COUNT(*) > {began}"))
        self.catch_up()
        self.load.stop()
        log(f"{self.load.done.total()} operations, {self.load.reads} reads of the copy")
        self.source.run("UPDATE shop.control SET ticking = 0")
        self.catch_up()
        self.compare(is_cut_over=False)

    def is_partly_cut_over(self):
        """A killed command's last write is awaited with locks; in the cluster, which refuses those in
        a read-only database, with a later write to the same log."""
        lock = " LOCK IN SHARE MODE" * (self.target is self.server)
        if not lock:
            self.cluster.run("CREATE TABLE IF NOT EXISTS main.later(n INT)",
                             "INSERT INTO main.later VALUES(1)")
        phases = [self.target.run(f"SELECT phase FROM {database}._drover_migration{lock}")[0][0]
                  for database in DATABASES]
        log(f"the databases are {', '.join(phases)}")
        return set(phases) == {"copied", "cut over"}

    def cut_over(self):
        """The first attempt is killed too."""
        flags = ["--cutover", "--watch", "0"] + ["--quiet-time", "200ms"] * (self.source is self.server)
        self.server.set_global("read_only = ON, GLOBAL event_scheduler = OFF")
        first = self.command(*flags)
        time.sleep(self.rng.uniform(0, 1.5))
        first.kill()
        refusal = "is cut over, but not all the others are" if self.is_partly_cut_over() else None
        self.command(*flags).finish()
        self.follower.finish(or_refuse=refusal)
        self.compare(is_cut_over=True)
        self.server.set_global("read_only = OFF, GLOBAL event_scheduler = ON")

    def run(self, copy_kills, kills):
        try:
            self.follow(copy_kills, kills)
            self.cut_over()
        except Exception:
            log(f"the follower: {self.follower}")
            raise
        finally:
            self.load.stopped.set()


def main():
    cluster, rng, kills = Cluster(*sys.argv[1:4]), random.Random(int(sys.argv[4])), int(sys.argv[5])
    old, *empty = map(Server, sys.argv[6:])
    application = Application(old, is_large=bool(os.environ.get("THOROUGH")))
    tenth = max(kills // 10, 1)
    rest = kills - tenth * (1 + 3 * len(empty))
    Move(application, old, cluster, rng).run(tenth, rest - rest // 2)
    Move(application, cluster, old, rng).run(0, rest // 2)
    for new in empty:
        Move(application, old, cluster, rng).run(0, tenth)
        Move(application, cluster, new, rng).run(tenth, tenth)


main()
