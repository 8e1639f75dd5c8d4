"""Scheduled events on three voters and a replica.

To show that an event does not run, the checks wait for runs of another one.
"""
import os
import subprocess
import sys

from cluster import Cluster, attempt, check, check_error, eventually

cluster, directory = Cluster(*sys.argv[1:4]), sys.argv[4]
VOTERS, REPLICA, PASSWORD = (1, 2, 3), 4, "correct horse"
NOW, OFTEN = "ON SCHEDULE AT NOW()", "ON SCHEDULE EVERY 1 SECOND"
root = cluster.mysql("main", node=2)


def log(what):
    return f"INSERT INTO log VALUES ('{what}')"


def count(what, database="main"):
    return root(f"SELECT COUNT(*) FROM {database}.log WHERE what = '{what}'")[0][0]


def await_runs(what="tick", n=2, database="main"):
    wanted = count(what, database) + n
    eventually(lambda: count(what, database) >= wanted, True)


def state(name, columns="state, errno"):
    return root(f"SELECT {columns} FROM system.scheduled_events WHERE name = '{name}'")


def status(name, database="main"):
    return [row[10] for row in root(f"SHOW EVENTS FROM {database} LIKE '{name}'")]


def becomes(name, function, wanted):
    check(name, eventually(function, wanted), wanted)


def cluster_status():
    return cluster.run("status", allowed=(0, 3))


def metric(name, node):
    session = cluster.mysql("main", node=node)
    return session(f"SELECT value FROM system.stats WHERE name = 'drover_event_{name}'")[0][0]


def runs():
    root("CREATE TABLE log(what VARCHAR(200))")
    cluster.mysql("main", node=REPLICA)(f"CREATE EVENT tick {OFTEN} DO {log('tick')}")
    version = cluster.native("PRAGMA schema_version")
    await_runs()
    check("a run is no schema change", cluster.native("PRAGMA schema_version"), version)
    session = cluster.mysql("main", node=3)
    session("SET time_zone = 'Asia/Tokyo', sql_mode = 'PIPES_AS_CONCAT'")
    session(f"CREATE PROCEDURE p() BEGIN SELECT * FROM log; {log('called')}; END")
    session(f"""CREATE EVENT once {NOW} DO BEGIN DECLARE v CHAR(1) DEFAULT 'a'; CALL p();
        DO GET_LOCK('event', 60); CREATE TEMPORARY TABLE scratch SELECT @@time_zone || (v = 'A') AS s;
        INSERT INTO log SELECT s FROM scratch; END""")
    root(f"CREATE EVENT kept {OFTEN} ENDS NOW() + INTERVAL 1 SECOND ON COMPLETION PRESERVE DO {log('kept')}")
    root(f"CREATE EVENT stops {OFTEN} DO BEGIN ALTER EVENT stops DISABLE; {log('stops')}; END")
    root(f"CREATE EVENT drops {OFTEN} DO BEGIN DROP EVENT drops; {log('drops')}; END")
    root(f"CREATE EVENT broken {NOW} DO DELETE FROM missing")
    becomes("a complete event is dropped", lambda: (status("once"), state("once")), ([], []))
    check("it has its creator's settings", [count("called"), count("Asia/Tokyo1")], [1, 1])
    check("its locks are released", root("SELECT GET_LOCK('event', 60), RELEASE_LOCK('event')"), [(1, 1)])
    becomes("PRESERVE and a failure keep it", lambda: status("kept") + status("broken"), ["DISABLED"] * 2)
    check("ENDS limits the runs", count("kept") in (1, 2), True)
    becomes("an event can disable or drop itself", lambda: (count("stops"), count("drops")), (1, 1))
    becomes("a failure shows in SQL",
            lambda: state("broken", "state, errno, failures"), [("failed", 1146, 1)])
    becomes("in the status", lambda: "last run failed: 1" in cluster_status(), True)
    check("in the log", "main.broken failed with error 1146" in cluster.run("logs", "all"), True)
    check("in the metrics", sum(metric("failures_total", node) for node in VOTERS) >= 1, True)
    root("DROP EVENT broken")
    becomes("until it is dropped", lambda: "last run failed" in cluster_status(), False)


def limits_and_switch():
    root("CREATE DATABASE busy")
    for i in range(6):
        root(f"CREATE EVENT busy.e{i} {OFTEN} DO DO SLEEP(3600)")
    started = ("SELECT sum(runs) FROM system.scheduled_events WHERE namespace = 'busy' "
               "GROUP BY node ORDER BY 1 DESC")
    eventually(lambda: root(started)[:1], [(4,)])
    await_runs()
    check("one database cannot take all runners", root(started)[0], (4,))
    root("DROP DATABASE busy")
    root("SET GLOBAL event_scheduler = OFF")
    for node in (*VOTERS, REPLICA):
        session = cluster.mysql("main", node=node)
        becomes(f"n{node} knows that the scheduler is off",
                lambda: session("SELECT @@event_scheduler"), [("OFF",)])
    root(f"CREATE EVENT waits {NOW} DO {log('waits')}")
    becomes("the status says so", lambda: "event_scheduler is OFF: 2" in cluster_status(), True)
    becomes("and nothing starts", lambda: (count("waits"), state("waits", "runs")), (0, [(0,)]))
    check_error("other values are rejected", attempt(root, "SET GLOBAL event_scheduler = 7"), "1231")
    root("SET GLOBAL event_scheduler = ON")
    becomes("until it is on", lambda: (count("waits"), session("SELECT @@event_scheduler")), (1, [("ON",)]))


def privileges():
    for user, granted in ("ann", "EVENT, INSERT"), ("bob", "SELECT, CREATE VIEW, DROP"):
        root(f"CREATE USER {user} IDENTIFIED BY '{PASSWORD}'")
        root(f"GRANT {granted} ON main.* TO {user}")
    ann, bob = (cluster.mysql("main", user, PASSWORD, 2) for user in ("ann", "bob"))
    for sql in f"CREATE EVENT x {NOW} DO DO 1", "ALTER EVENT tick DISABLE", "DROP EVENT tick", "SHOW EVENTS":
        check_error(f"{sql} needs EVENT", attempt(bob, sql), "1044.*EVENT")
    check("so do the lists",
          bob("SELECT * FROM information_schema.events") + bob("SELECT * FROM system.scheduled_events"), [])
    for sql, error in ((f"CREATE DEFINER = bob EVENT x {NOW} DO DO 1", "1227"),
                       ("SET GLOBAL event_scheduler = 0", "1227"),
                       ("CREATE EVENT x ON SCHEDULE AT (SELECT MAX(what) FROM log) DO DO 1", "1142"),
                       ("CLUSTER EVENT LIST", "not an admin")):
        check_error(f"a user may not {sql}", attempt(ann, sql), error)
    stored = cluster.native("SELECT sql FROM sqlite_schema WHERE name = 'EVENT tick'")[0][0]
    stored = stored.replace("tick", "copied")
    check_error("nor write an admin's event over HTTP",
                attempt(cluster.http, stored, "main", "bob", PASSWORD, 2), "admin")
    cluster.native(stored)
    ann(f"CREATE EVENT anns {OFTEN} DISABLE DO INSERT INTO log VALUES (CURRENT_USER())")
    root("ALTER EVENT anns ENABLE")
    await_runs("ann@%")
    check("a stored form alone does not run", count("copied"), 0)
    ann("ALTER EVENT stops DO DO 1")
    check("a user who alters an event becomes its definer", root("SHOW EVENTS LIKE 'stops'")[0][2], "ann@%")
    for sql, error in ("REVOKE INSERT ON main.* FROM ann", 1142), ("REVOKE EVENT ON main.* FROM ann", 1044), \
            ("DROP USER ann", 1449):
        root(sql)
        becomes(f"runs fail after {sql}", lambda: state("anns"), [("failed", error)])
    root(f"CREATE DEFINER = nobody@localhost EVENT orphan {NOW} DO {log('orphan')}")
    check("a definer without an account gives a warning",
          "runs will fail" in str(root("SHOW WARNINGS")), True)
    becomes("and a failure", lambda: state("orphan"), [("failed", 1449)])
    root(f"CREATE EVENT unended {NOW} DO BEGIN START TRANSACTION; {log('unended')}; END")
    becomes("so does a missing COMMIT", lambda: state("unended"), [("failed", 1402)])
    check("whose writes are rolled back", count("unended"), 0)
    for name in "anns", "orphan", "copied", "kept", "unended":
        root(f"DROP EVENT {name}")


def restores():
    path = f"{directory}/main.db"
    root(f"CREATE EVENT qualified {OFTEN} DISABLE DO DELETE FROM `Main`.log")
    root("CREATE PROCEDURE qualified() DELETE FROM main.log")
    root("CREATE PROCEDURE main.unqualified() SELECT domain.what main FROM log domain")
    cluster.backup("main", path)
    for database in "copy", "main":
        root("SET GLOBAL event_scheduler = OFF")
        eventually(lambda: ("running",) in state("tick", "state"), False)
        said = subprocess.run([cluster.drover, "-c", cluster.ini, "restore", path, "-d", database, "--yes"],
                              capture_output=True, text=True, check=True).stderr
        root("SET GLOBAL event_scheduler = ON")
        advice = [line.strip() for line in said.splitlines() if "ALTER EVENT" in line]
        check(f"a restore into {database} says what to do",
              advice, [f"ALTER EVENT `{database}`.`tick` ENABLE;"])
        check("and which objects use the original",
              [line.split()[3:5] for line in said.splitlines() if "the original" in line],
              [["EVENT", "qualified"], ["PROCEDURE", "qualified"]] if database == "copy" else [])
        root(f"ALTER EVENT {database}.tick COMMENT 'restored'")
        before = count("tick", database)
        await_runs(database="main" if database == "copy" else "copy")
        check("its events wait",
              (status("tick", database), count("tick", database)), (["REPLICA_SIDE_DISABLED"], before))
        root(advice[0])
        await_runs(n=1, database=database)
    root("DROP DATABASE copy")
    root("DROP EVENT qualified")


def fault(verb, undo):
    """The node fails in the middle of a run and of a series of events. The other nodes' clocks are behind."""
    global root
    root(f"CREATE EVENT hourly_{verb} ON SCHEDULE EVERY 1 HOUR DO BEGIN {log(verb)}; "
         f"WHILE NOT EXISTS(SELECT 1 FROM log WHERE what = 'after {verb}') DO "
         f"DO SLEEP(0.2); END WHILE; {log('late')}; END")
    eventually(lambda: (count(verb), state(f"hourly_{verb}", "state")), (1, [("running",)]))
    victim = state(f"hourly_{verb}", "node")[0][0]
    others = [node for node in VOTERS if f"n{node}" != victim]
    root = cluster.mysql("main", node=others[0])
    names = [f"{verb}{i}" for i in range(12)]
    for i, name in enumerate(names):
        root(f"CREATE EVENT {name} {NOW} + INTERVAL {i // 3} SECOND ON COMPLETION PRESERVE DO {log(name)}")
    for node in others:
        cluster.run("fault", "add", f"n{node}", "clock", "-4s", "--yes")
    cluster.run(verb, victim, "--yes")
    becomes(f"{verb}: the run is reported",
            lambda: state(f"hourly_{verb}", "state"), [("failed" if verb == "stop" else "lost",)])
    root(log(f"after {verb}"))
    cluster.run(undo, victim)
    cluster.run("heal")
    eventually(lambda: [status(name) for name in names], [["DISABLED"]] * len(names))
    await_runs()
    check(f"{verb}: it is neither repeated nor continued", (count(verb), count("late")), (1, 0))
    outcomes = {(*state(name, "runs, state = 'succeeded'")[0], count(name)) for name in names}
    check(f"{verb}: the others run once, or are reported", outcomes - {(1, 0, 0), (1, 0, 1)}, {(1, 1, 1)})


runs()
limits_and_switch()
privileges()
restores()
fault("pause", "resume")
if os.environ.get("THOROUGH"):
    fault("kill", "start")
    fault("stop", "start")
check("the replica has run nothing", metric("runs_total", REPLICA), 0)
