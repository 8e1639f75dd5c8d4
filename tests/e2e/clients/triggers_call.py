"""Interpreted triggers and functions, beyond single MySQL sessions. It goes on from triggers_call.txt.

Arguments: DROVER CLUSTER-FILE BASE-PORT DIRECTORY NODE.
"""
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from cluster import Cluster, attempt, check, check_error, eventually

cluster = Cluster(*sys.argv[1:4])
DIRECTORY, NODE = Path(sys.argv[4]), int(sys.argv[5])
one, two = (cluster.mysql("recorded", node=node) for node in (NODE, NODE % 3 + 1))
two("SET innodb_lock_wait_timeout = 0")


def native(sql):
    return cluster.native(sql, "recorded")


def http(sql):
    return cluster.http(sql, "recorded", "web", "web-pass-12", node=NODE)


def add(pen, tag):
    return f"""INSERT INTO ewe(pen, tags) VALUES ({pen}, '["{tag}", "{tag}"]')"""


def counts(pen, tag, run=one):
    return run(f"SELECT h.n AS heads, t.n AS tags FROM heads h, tagged t WHERE pen = {pen} AND tag = '{tag}'")


def other_protocols():
    one("CREATE USER web IDENTIFIED BY 'web-pass-12'")
    one("GRANT SELECT, INSERT, UPDATE, DELETE, EXECUTE ON recorded.* TO web")
    for pen, name, run in (1, "native", native), (2, "HTTP", http):
        eventually(lambda: run("SELECT 'a' FROM counter"), [("a",)])
        run(f"{add(pen, name)}; {add(pen, name)}")
        check_error(f"{name}: a procedure's error ends the write", attempt(run, add(pen, "far too long")),
                    "too long")
        check(f"{name}: a trigger's procedures run", counts(pen, name), [(2, 4)])
        run(f"INSERT INTO ticket VALUES ({10 + pen}, '{name}', 1)")
        check(f"{name}: an OUT parameter sets NEW", one(f"SELECT price FROM ticket WHERE code = '{name}'"),
              [(42,)])
    check_error("a user cannot run a trigger's writes without its row",
                attempt(http, "INSERT INTO counter VALUES (my_trigger('counted'))"), "denied")
    check_error("nor can a query write",
                attempt(native, "DELETE FROM counter WHERE 0; SELECT my_trigger('counted')"),
                "only write as a part")
    replica = cluster.mysql("recorded", node=4)
    wanted = [("H:T:T:P",)]
    check("a replica runs functions",
          eventually(lambda: replica("SELECT spaced(code) FROM ticket WHERE id = 12"), wanted), wanted)


def locks():
    for what, first, second in [
        ("a row that a procedure has updated", add(1, "x"), "DELETE FROM heads WHERE pen = 1"),
        ("a row that it has inserted", add(3, "x"), add(3, "y")),
        ("the deletion of a duplicate that a handler would take", "DELETE FROM tagged", add(1, "HTTP")),
        ("what a function has read for a write", "UPDATE copied SET pens = pens(id)", add(4, "x")),
        ("what it has read for a locking read", "SELECT pens(id) FROM copied FOR SHARE", add(4, "x")),
    ]:
        one("BEGIN")
        one(first)
        check_error(f"a write waits for {what}", attempt(two, second), "1205")
        one("ROLLBACK")

    top = "SELECT pens(id) FROM ticket WHERE id = 2"
    one("BEGIN")
    one(top)
    two(add(20, "y"))
    check("a function reads the snapshot", one(top), [("9:8",)])
    one(add(10, "x"))
    two(add(21, "y"))
    check("and its transaction's writes", one(top), [("1:0:9",)])
    one(add(10, "x"))
    one("COMMIT")
    check("a trigger sees those too", counts(10, "x"), [(2, 4)])

    one("SET TRANSACTION ISOLATION LEVEL SERIALIZABLE")
    one("BEGIN")
    one(top)
    two(add(22, "y"))
    check_error("SERIALIZABLE notices a change of what a function has read",
                attempt(lambda: (one("UPDATE counter SET n = n + 1"), one("COMMIT"))), "1213")
    one("ROLLBACK")


def concurrent():
    def work(node):
        session = cluster.mysql("recorded", node=node)
        session("SET innodb_lock_wait_timeout = 600")
        for i in range(20):
            for sql in ["BEGIN", add(30, "z"), "COMMIT"] if i % 2 else [add(30, "z")]:
                session(sql)

    with ThreadPoolExecutor() as pool:
        list(pool.map(work, (1, 2, 3)))
    check("concurrent writers lose no count", counts(30, "z"), [(60, 120)])


def undone():
    """The script that runs this compares the nodes afterwards."""
    one("CREATE TRIGGER partly AFTER INSERT ON counter FOR EACH ROW BEGIN "
        "DECLARE CONTINUE HANDLER FOR 1452 INSERT INTO child(pen) VALUES (9); "
        "INSERT INTO child(pen) VALUES (8), (8), (99); END")
    one("INSERT INTO counter VALUES (0)")
    check("a failed write leaves no rows", one("SELECT pen FROM child ORDER BY id"), [(7,), (9,)])

    one("CREATE FUNCTION endless(a INT) RETURNS INT BEGIN "
        "DECLARE CONTINUE HANDLER FOR SQLEXCEPTION SET a = 0; LOOP SET a = 1; END LOOP; RETURN a; END")
    one("CREATE TRIGGER stuck AFTER DELETE ON counter FOR EACH ROW "
        "BEGIN DELETE FROM child; DO endless(1); END")
    for sql in "SELECT endless(id) FROM ticket", "DELETE FROM counter":
        check_error(f"the time limit ends a loop in {sql.split()[0]}",
                    attempt(one, f"SET STATEMENT max_statement_time = 0.1 FOR {sql}"), "1969|3024")
    check("without effect", one("SELECT COUNT(*) FROM child"), [(2,)])
    check_error("a function for each row cannot write", attempt(one, "SELECT next_number() FROM ticket"),
                "1235.*writes")


def many_triggers():
    main = cluster.mysql("main")
    main("CREATE TABLE total(n INT)")
    for i in range(34):
        main(f"CREATE TABLE t{i}(n INT)")
        for event in "INSERT", "UPDATE", "DELETE":
            main(f"CREATE TRIGGER {event}{i} AFTER {event} ON t{i} FOR EACH ROW CALL audit({i})")
    main("CREATE PROCEDURE audit(n INT) INSERT INTO total VALUES (n)")
    for i in range(34):
        main(f"INSERT INTO t{i} VALUES (1)")
    check("a procedure can follow a hundred triggers, as in a dump", main("SELECT COUNT(*) FROM total"),
          [(34,)])


def restored():
    cluster.backup("recorded", DIRECTORY / "backup.db")
    cluster.run("restore", DIRECTORY / "backup.db", "-d", "restored")
    cluster.native(add(30, "z"), "restored")
    check("restored triggers work", counts(30, "z", lambda sql: cluster.native(sql, "restored")), [(61, 122)])


for part in other_protocols, locks, concurrent, undone, many_triggers, restored:
    part()
