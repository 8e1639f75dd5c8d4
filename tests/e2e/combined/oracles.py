"""The checks at the end of a round, when all nodes run and the clients have stopped."""
import json
import math
import random
import re
import shutil
import subprocess
import time
from datetime import datetime, timezone

import errors
import names
import snapshots
from errors import Failed, Wrong, expect
from schema import DATABASES, MERGING, TABLES
from sessions import Http, Text
from world import PATIENCE_S, REPLICA, VOTERS, Site

CLOCK_SLACK_S = 0.5  # between a write's timestamp and the times at which its client sent and finished it
DROPPED = re.compile(r"no longer has the column x\d+ ")  # jobs drop only those that they have added


def patiently(world, function):
    """Repeats a step while the cluster is still recovering, or electing a leader on a busy machine."""
    end = time.monotonic() + PATIENCE_S
    while True:
        try:
            return function()
        except Failed as error:
            world.log(f"error {error}")
            if time.monotonic() > end or not any(kind.matches(error) for kind in errors.COMMAND):
                raise
            time.sleep(0.2)


def wait_until_settled(world):
    def problems():
        nodes = {node["id"]: node for node in world.status()["nodes"]}
        offline = nodes[REPLICA].get("offline", {})
        return ([f"n{i} is {node['state']}" for i, node in nodes.items() if node["state"] != "up"] +
                [f"an empty queue at the replica: {offline}"] * bool(offline.get("cut_off") or
                                                                     offline.get("queued_bytes")))
    world.wait_for_work(problems)


def wait_for_rollbacks(world):
    """All clients have disconnected, so no transaction may stay open."""
    def problems():
        session = Http(world, world.leader, "main")
        listed = patiently(world, lambda: session.run("SELECT * FROM system.transactions")).rows
        return [f"the end of the transaction {line}" for line in listed]
    world.wait_for_work(problems)


def check_ledger(world, snapshot, began, ended, reader):
    """A table that the ledger knows and the snapshot lacks counts as empty."""
    databases = {database for database, _ in snapshot}
    absent = {table: {} for table in list(world.ledger.tables) if table[0] in databases}
    world.ledger.check({**absent, **snapshot}, began, ended, reader)


def settle_queued_writes(world):
    """Each is applied, unless it is listed as a conflict. Only a dropped column can cause one."""
    session = Http(world, world.leader, MERGING)
    listed = patiently(world, lambda: session.run("SELECT reason, detail, table_name, base, offline "
                                                  "FROM system.conflicts")).rows
    expect([line for line in listed if line[0] != "schema" or (line[1] and not DROPPED.search(line[1]))],
           [], "conflicts of offline writes")
    lost = {(MERGING, names.original(table), json.loads(offline or base)["id"])
            for _, _, table, base, offline in listed}
    queued, world.ledger.queued = world.ledger.queued, []
    for write in queued:
        world.ledger.finish(write, "acknowledged" if lost.isdisjoint(write.changes) else "failed")


def check_live(world, node):
    began, contents = time.monotonic(), {}
    for database in DATABASES:
        snapshot, contents[database] = patiently(
            world, lambda: snapshots.read_database(world, node, database, f"n{node}"))
        check_ledger(world, snapshot, began, time.monotonic(), f"n{node}")
    return contents


def verify(world):
    def problems():
        done = patiently(world, lambda: world.command("verify", allowed=(0, 3)))
        return [f"verify reaches all nodes: {done.stdout}"] * bool(done.returncode)
    world.wait_for_work(problems)
    for node in VOTERS:
        for database in DATABASES:
            def run():
                return Http(world, node, database).run("PRAGMA integrity_check").rows
            expect(patiently(world, run), [("ok",)], f"integrity_check of {database} at n{node}")


def compare(world, live, copy, what):
    different = [(database, table) for database in copy for table in {*live[database], *copy[database]}
                 if live[database].get(table) != copy[database].get(table)]
    if different and check_live(world, 1) == live:  # otherwise a write of unknown outcome came late
        database, table = different[0]
        ours, theirs = (set(each[database].get(table, ())) for each in (live, copy))
        raise Wrong(f"{what} differs in {different}: it lacks {list(ours - theirs)[:2]!r:.900} "
                    f"and has {list(theirs - ours)[:2]!r:.900}")


def restore(world, moment):
    """Returns a new cluster with the state at that time of the monotonic clock, or else the latest."""
    directory = world.directory.with_name(f"{world.directory.name}-restored")
    shutil.rmtree(directory, ignore_errors=True)
    copy = Site(world.drover, str(directory / "cluster.ini"), world.spare_port)
    world.command("init", directory, "--base-port", copy.base_port, "--nodes", 1, "--mysql-defaults")
    ini = directory / "node1/agent.ini"
    ini.write_text(re.sub("#segment_mb = .*", "segment_mb = 8", ini.read_text()))
    until = moment and datetime.fromtimestamp(time.time() - time.monotonic() + moment, timezone.utc)
    copy.command("restore", world.repository, "--key-file", world.directory / "keys/backup.key",
                 *(("--until", until.isoformat()) if until else ()))
    return copy


def check_restore(world, live, moment):
    began = time.monotonic()
    patiently(world, lambda: world.command("backup", "now"))
    world.command("backup", "verify", world.repository)
    copy = restore(world, moment)
    times = (moment - CLOCK_SLACK_S, moment + CLOCK_SLACK_S) if moment else (began, time.monotonic())
    reader = f"the restore of {moment - world.began:.3f} s" if moment else "the restore"
    check_ledger(world, snapshots.read_files(copy), *times, reader)
    contents = {}
    for database in DATABASES:
        snapshot, contents[database] = snapshots.read_database(copy, 1, database, reader)
        check_ledger(world, snapshot, *times, reader)
    if not moment:
        compare(world, live, contents, reader)
    return copy


def mysql_program(site, node, program, *arguments, data=None):
    done = subprocess.run([program, "--no-defaults", "-h127.0.0.1", f"-P{site.port(node, 'mysql')}", "-uroot",
                           "--default-character-set=utf8mb4", *arguments], input=data, capture_output=True,
                          timeout=2 * PATIENCE_S)
    if done.returncode:
        message = done.stderr.decode(errors="replace")
        number = re.search(r"error: (\d+)|\((\d{4})\)$", message, re.M | re.I)
        raise Failed(int(number[1] or number[2]) if number else program, f"{program}: {message[-700:]}")
    return done.stdout


def check_dump(world, live, node, copy):
    began, contents = time.monotonic(), {}
    for database in DATABASES:
        dump = patiently(world, lambda: mysql_program(world, node, "mariadb-dump", "--single-transaction",
                                                      "--routines", database))
        (world.directory / f"{database}.sql").write_bytes(dump)
        Text(copy, 1, "main").run(f"CREATE DATABASE reloaded_{database}")
        mysql_program(copy, 1, "mariadb", "--binary-mode", "--comments", f"reloaded_{database}", data=dump)
        snapshot, contents[database] = snapshots.read_database(copy, 1, database, "the reloaded dump",
                                                               f"reloaded_{database}")
        check_ledger(world, snapshot, began, time.monotonic(), "the reloaded dump")
    compare(world, live, contents, "the reloaded dump")


def run_all(world, number, work_began, work_ended, checks):
    rng = random.Random(f"{world.seed} oracles {number}")
    world.log("the ledger")
    wait_for_rollbacks(world)
    wait_until_settled(world)
    settle_queued_writes(world)
    live = check_live(world, rng.choice(VOTERS))
    for database in DATABASES:
        expect(patiently(world, lambda: snapshots.names_at(Http(world, 1, database), "linearizable")),
               {table: world.names.of(database, table) for table in TABLES}, f"the names in {database}")
    began = time.monotonic()
    check_ledger(world, patiently(world, lambda: snapshots.read_files(world)), began, math.inf, "fs get")
    for check in checks:
        world.log(check.__module__)
        check(world, live)
    world.log("verify")
    verify(world)
    world.log("restore")
    copy = check_restore(world, live, None if number % 2 else rng.uniform(work_began + 1, work_ended))
    world.log("dump and reload")
    check_dump(world, live, rng.choice(VOTERS), copy)
    copy.command("stop", "all", "--yes", "--timeout", f"{PATIENCE_S}s")
    expect(re.findall(f".*(?:{world.crashes}).*", copy.log_of(1)), [], "the log of the restored node")
    world.check_logs()
    world.ledger.forget_deleted()
