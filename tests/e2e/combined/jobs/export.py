"""Exports a shared database to MariaDB, and catches up after its tables were renamed, retyped and indexed."""
import contextlib
import time

import errors
import oracles
import snapshots
from job import operation
from reshape import ensure_reshaped
from schema import EXPORTED, TABLES, USERS
from sessions import PASSWORD, Text
from world import Site

ANYWHERE = True
PAUSE_S = 8
has_copied = []


class Server(Site):
    def port(self, node, protocol):
        return self.base_port


def on_server(world, database):
    return contextlib.closing(Text(Server(world.drover, world.ini, world.server_port), 1, database))


def prepare(world):
    """The cluster of another seed may have left its copy. The server needs the definer of the triggers."""
    with on_server(world, None) as session:
        session.run(f"DROP DATABASE IF EXISTS {EXPORTED}")
        session.run(f"GRANT ALL ON {EXPORTED}.* TO {USERS[0]} IDENTIFIED BY '{PASSWORD}'")


def export(world, *flags):
    """The copy must then be a snapshot from the time of the command. Returns all its rows."""
    began, reader = time.monotonic(), "the exported copy"
    world.log(f"export {flags}")
    world.command("export", f"mysql://root@127.0.0.1:{world.server_port}/{EXPORTED}", *flags)
    ended = time.monotonic()
    with on_server(world, EXPORTED) as session:
        session.run("SET time_zone = '+00:00'")
        snapshot, contents = snapshots.read_in(session, EXPORTED, reader)
    oracles.check_ledger(world, snapshot, began, ended, reader)
    return contents


@operation(errors.WRITE, table=TABLES, database=[EXPORTED])
def follow(job, table):
    if not has_copied:
        export(job.world)
        has_copied.append(True)
    ensure_reshaped(job, table)
    export(job.world)


def check_at_rest(world, live):
    contents = oracles.patiently(world, lambda: export(world, "--verify"))
    oracles.compare(world, live, {EXPORTED: contents}, "the exported copy")
