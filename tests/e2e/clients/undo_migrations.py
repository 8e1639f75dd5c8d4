"""The checks of tests/e2e/data/undo_migrations.t.

Two databases get the same rows, migrations and later writes, but only one gets the mistake. Neither the undo
nor `restore --into` has any part in making the other, so it shows what the rows must be.
"""
import collections
import itertools
import json
import os
import random
import re
import subprocess
import sys

from cluster import Cluster, Rejected, attempt, check, check_error, eventually, tolerate

cluster, work = Cluster(*sys.argv[1:4]), sys.argv[4]
SEED, ROUNDS = sys.argv[5], int(sys.argv[6])
WRONG, TWIN = "main", "twin"
EARLY, LATE = range(1, 5), range(5, 9)  # the uids that the mistake and the later writes change

# For each kind of column: types from narrow to wide, and values that fit the first.
KINDS = {
    "whole": (["SMALLINT", "INT", "BIGINT UNSIGNED", "DECIMAL(25,2)", "VARCHAR(40)"], ["0", "7", "30000"]),
    "money": (["DECIMAL(8,2)", "DECIMAL(12,4)", "DECIMAL(65,30)", "TEXT"], ["-12.50", "0.01", "999.99"]),
    "text": (["VARCHAR(9)", "VARCHAR(90) COLLATE utf8mb4_bin", "TEXT", "BLOB"], ["''", "'é'", "'a''b'"]),
    "time": (["DATE", "DATETIME", "DATETIME(3)"], ["'2024-02-29'", "'1999-12-31'"]),
    "choice": (["ENUM('b','c')", "ENUM('a','b','c')", "VARCHAR(5)"], ["'b'", "'c'"]),
    "real": (["FLOAT", "DOUBLE"], ["1.5", "-0.25", "3"]),
}
KEYS = {"INT": ["BIGINT", "BIGINT UNSIGNED"], "VARCHAR(9)": ["VARCHAR(30)"]}
Column = collections.namedtuple("Column", "kind width")
names, seen = (f"n{i}" for i in itertools.count()), collections.Counter()


class History:
    def __init__(self, rng, sessions, mysql):
        self.rng, self.sessions, self.mysql, self.script = rng, sessions, mysql, []
        self.table, self.key, self.key_type = next(names), "id", rng.choice([*KEYS, None])
        self.key_width, self.has_dropped = 0, False
        self.columns = {next(names): Column(rng.choice(list(KINDS)), 0) for _ in range(4)}
        key = f"id {self.key_type} PRIMARY KEY" if self.key_type else "id INT"
        if not mysql and self.key_type == "INT":
            key = rng.choice([key, "id INTEGER PRIMARY KEY"])
        columns = ", ".join(f"{name} {self.type_of(c)}" for name, c in self.columns.items())
        ending = " WITHOUT ROWID" if not mysql and self.key_type and rng.random() < 0.4 else ""
        self.both(f"CREATE TABLE {self.table}(uid INT, {columns}, {key}){ending}")
        for uid in (*EARLY, *LATE):
            self.both(self.insert(uid))

    def run(self, database, sql):
        self.script.append(f"{database}: {sql}")
        return self.sessions[database](sql) if self.mysql else cluster.native(sql, database)

    def both(self, sql):
        self.run(TWIN, sql)
        self.run(WRONG, sql)

    def rows(self, database):
        return self.sessions[database](f"SELECT * FROM {self.table} ORDER BY uid")

    def type_of(self, column):
        return KINDS[column.kind][0][column.width] if self.mysql else ""

    def value(self, name):
        return self.rng.choice([*KINDS[self.columns[name].kind][1], "NULL"])

    def insert(self, uid):
        return (f"INSERT INTO {self.table}(uid, {self.key}, {', '.join(self.columns)}) "
                f"VALUES({uid}, {uid}, {', '.join(map(self.value, self.columns))})")

    def write(self, uids, new_uid):
        rng, some = self.rng, self.rng.sample(list(self.columns), 2)
        where = f"WHERE uid IN ({', '.join(map(str, rng.sample(uids, 2)))})"
        return rng.choice([
            *[f"UPDATE {self.table} SET {', '.join(f'{c} = {self.value(c)}' for c in some)} {where}"] * 3,
            f"UPDATE {self.table} SET {self.key} = {self.key} + 100 {where}",
            f"DELETE FROM {self.table} {where}", self.insert(new_uid)])

    def mistake(self):
        """Returns its position, or None if it has changed nothing."""
        before = self.rows(WRONG)
        statements = ["BEGIN", *(self.write(EARLY, 10 + i) for i in range(self.rng.randint(1, 3))), "COMMIT"]
        for sql in statements if self.mysql else ["; ".join(statements)]:
            self.run(WRONG, sql)
        if self.rows(WRONG) != before:
            return search(f"table:{WRONG}.{self.table}", "limit:1")[0]["position"]
        return None

    # Each migration returns its statements.

    def alter(self, *changes):
        return [f"ALTER TABLE {self.table} {change}" for change in changes]

    def rename_table(self):
        old, self.table = self.table, next(names)
        return [f"ALTER TABLE {old} RENAME TO {self.table}"]

    def rename_column(self):
        old, new = self.rng.choice([*self.columns, self.key]), next(names)
        if old == self.key:
            self.key = new
        else:
            self.columns[new] = self.columns.pop(old)
        return self.alter(f"RENAME COLUMN {old} TO {new}")

    def swap_columns(self):
        a, b = self.rng.sample(list(self.columns), 2)
        self.columns[a], self.columns[b] = self.columns[b], self.columns[a]
        if self.mysql and self.rng.random() < 0.5:
            return self.alter(f"RENAME COLUMN {a} TO {b}, RENAME COLUMN {b} TO {a}")
        return self.alter(*(f"RENAME COLUMN {x} TO {y}" for x, y in ((a, "spare"), (b, a), ("spare", b))))

    def add_column(self):
        name = next(names)
        self.columns[name] = Column(self.rng.choice(list(KINDS)), 0)
        place = self.rng.choice(["", " FIRST", " AFTER uid"]) * self.mysql
        return self.alter(f"ADD {name} {self.type_of(self.columns[name])} DEFAULT {self.value(name)}{place}")

    def drop_column(self):
        if len(self.columns) < 3:
            return []
        name = self.rng.choice(list(self.columns))
        del self.columns[name]
        self.has_dropped = True
        return self.alter(f"DROP COLUMN {name}")

    def add_index(self):
        return [f"CREATE INDEX {next(names)} ON {self.table}(uid)"]

    def add_computed(self):
        return self.alter(f"ADD {next(names)} INT " + self.rng.choice(
            ["AS (uid + 1) STORED", "AS (uid + 2) VIRTUAL", "DEFAULT (uid * 2)", "NOT NULL DEFAULT 5"]))

    def describe(self):
        return self.alter(self.rng.choice(
            ["COMMENT 'x'", "AUTO_INCREMENT = 500", "FORCE", "MODIFY uid INT FIRST"]))

    def widen(self):
        name = self.rng.choice(list(self.columns))
        kind, width = self.columns[name]
        self.columns[name] = Column(kind, self.rng.randrange(width, len(KINDS[kind][0])))
        return self.alter(f"MODIFY {name} {self.type_of(self.columns[name])}")

    def widen_key(self):
        if not self.key_type:
            return []
        self.key_width = self.rng.randrange(self.key_width, len(KEYS[self.key_type]))
        return self.alter(f"MODIFY {self.key} {KEYS[self.key_type][self.key_width]}")

    def migrate(self):
        choices = [self.rename_table, self.rename_column, self.swap_columns, self.add_column,
                   self.drop_column, self.add_index]
        choices += [self.add_computed, self.describe, self.widen, self.widen, self.widen_key] * self.mysql
        migration = self.rng.choice(choices)
        seen[migration.__name__] += 1
        for sql in migration():
            self.both(sql)


def search(*terms):
    return json.loads(cluster.run("search", "wal", *terms, "-o", "json"))["matches"]


def undo(position, *more, status=(0,)):
    said = cluster.run("undo", position, "-d", WRONG, "--yes", "-o", "json", *more, allowed=status)
    return json.loads(said)


def undo_warnings(position):
    return subprocess.run([cluster.drover, "-c", cluster.ini, "undo", position, "-d", WRONG, "--yes"],
                          capture_output=True, text=True, timeout=240, check=True).stderr


def undo_all(h, position):
    """Returns the number of rows. The exit status is 3 if only dropped columns had changed."""
    result = undo(position, status=(0, 3) if h.has_dropped else (0,))
    assert not result["left"], result
    return result["undone"]


def play(h):
    backup, first_name = os.path.join(work, "before.db"), h.table
    cluster.backup(WRONG, backup)
    position = h.mistake()
    for i in range(h.rng.randint(1, 5)):
        h.migrate()
        if h.rng.random() < 0.6:
            h.both(h.write(LATE, 20 + i))
    if position:
        seen["undone"] += undo_all(h, position)
        if h.rows(WRONG) != h.rows(TWIN):
            return f"after the undo: {h.rows(WRONG)} instead of {h.rows(TWIN)}"
        if h.rng.random() < 0.5:
            h.migrate()
        if undo_all(h, position):
            return "a second undo has changed rows"
    if not h.key_type:
        return None
    # Later writes have changed or moved the other rows of the backup.
    h.both(f"DELETE FROM {h.table} WHERE uid > {EARLY[-1]}")
    h.run(WRONG, f"DELETE FROM {h.table}")
    if tolerate("the default of the new column", cluster.run, "restore", backup,
                "--into", WRONG, "--table", first_name, "--yes", "--dry-run"):
        cluster.run("restore", backup, "--into", WRONG, "--table", first_name, "--yes", allowed=(0, 3))
        h.run(WRONG, f"DELETE FROM {h.table} WHERE uid > {EARLY[-1]}")
        seen["restored"] += 1
        if h.rows(WRONG) != h.rows(TWIN):
            return f"after the restore: {h.rows(WRONG)} instead of {h.rows(TWIN)}"
    return None


def random_histories(sessions, mysql):
    failures = []
    for n in range(ROUNDS):
        h = History(random.Random(f"{SEED} {mysql} {n}"), sessions, mysql)
        failure = attempt(play, h)
        if failure:
            failures.append(f"round {n}: {failure}")
            print(f"round {n}", *h.script, failure, sep="\n", file=sys.stderr)
        else:
            h.both(f"DROP TABLE {h.table}")
    check(f"{ROUNDS} histories in {'MySQL' if mysql else 'SQLite'}'s dialect, seed {SEED}", failures, [])


def last_write(sql, *statements):
    for statement in statements:
        sql(statement)
    return search("limit:1")[0]["position"]


def what_cannot_be_restored(sql):
    position = last_write(sql, "CREATE TABLE u(id INT PRIMARY KEY, word VARCHAR(20), gone INT, n INT)",
                          "INSERT INTO u VALUES(1, 'long word', 1, 1), (2, '22', 2, 2)",
                          "UPDATE u SET word = '0', gone = 0, n = 0")
    sql("ALTER TABLE u MODIFY word INT, DROP gone, RENAME TO v")
    plan = cluster.run("undo", position, "-d", WRONG, "--dry-run", "--table", "u")
    check("the plan names the table's old name and the dropped column",
          ["v (then u)" in plan, "column gone was dropped since" in plan], [True, True])
    result = undo(position, "--table", "v", status=(3,))
    check("so does the result", result["dropped_columns"], [{"table": "v", "column": "gone"}])
    check("a row whose old value does not fit is left alone", [(r["key"], r["left"]) for r in result["rows"]],
          [({"id": 1}, "the old value of word does not fit its current definition")])
    check("and the other is converted", sql("SELECT * FROM v"), [(1, 0, 0), (2, 22, 2)])
    only_dropped = last_write(sql, "CREATE TABLE thin(id INT PRIMARY KEY, gone INT)",
                              "INSERT INTO thin VALUES(1, 1)", "UPDATE thin SET gone = 0")
    sql("ALTER TABLE thin DROP gone")
    check("an undo that can restore nothing ends with 3", undo(only_dropped, status=(3,))["undone"], 0)
    for change, reason in (("ALTER TABLE v DROP PRIMARY KEY, ADD PRIMARY KEY(n)", "another primary key"),
                           ("TRUNCATE v", "table v was truncated since"), ("DROP TABLE v", "truncated")):
        sql(change)
        check_error(f"it refuses after {change}", attempt(undo, position), f"(?s)exit code 8.*{reason}")
    check_error("it does not suggest a continuous backup that is off", attempt(undo, position),
                "(?s)^(?!.*--before).*continuous backup is not enabled")
    check("a search shows TRUNCATE as it was written", search("truncate")[0]["values"], "TRUNCATE TABLE v")


def keys_on_expressions(sql):
    position = last_write(sql, "CREATE TABLE e(id INT PRIMARY KEY, n INT, UNIQUE KEY((n + 1)))",
                          "INSERT INTO e VALUES(1, 1)", "UPDATE e SET n = 2")
    sql("INSERT INTO e VALUES(2, 1)")
    [row] = undo(position, status=(3,))["rows"]
    check("the column behind a key on an expression is not shown", (row["old"], row["written"], row["left"]),
          ({"n": 1}, {"n": 2}, "another row has its value in a unique key on an expression"))


def narrowed_integers(sql):
    values = [1, 64, 127, 128, 100, 1000, -129]
    position = last_write(sql, "CREATE TABLE narrow(id INT PRIMARY KEY, v INT)",
                          f"INSERT INTO narrow VALUES {', '.join(map(str, enumerate(values)))}",
                          "UPDATE narrow SET v = 0")
    sql("ALTER TABLE narrow MODIFY v TINYINT")
    undo(position, status=(3,))
    check("integers beyond a narrowed type are left alone", sql("SELECT v FROM narrow ORDER BY id"),
          [(v if -128 <= v <= 127 else 0,) for v in values])


def values_in_between(sql):
    position = last_write(sql, "CREATE TABLE twice(id INT PRIMARY KEY, v INT, w INT)",
                          "INSERT INTO twice VALUES(1, 1, 1), (2, 2, 1000)", "BEGIN",
                          "UPDATE twice SET v = 1000", "UPDATE twice SET v = 0, w = 0", "COMMIT")
    sql("ALTER TABLE twice MODIFY v TINYINT, MODIFY w TINYINT")
    undo(position, status=(3,))
    check("only the value before the transaction has to fit", sql("SELECT * FROM twice"),
          [(1, 1, 1), (2, 0, 0)])


def no_longer_generated(sql):
    position = last_write(sql, "CREATE TABLE g(id INT PRIMARY KEY, v INT, g INT AS (v * 2) STORED, n INT)",
                          "INSERT INTO g(id, v, n) VALUES(1, 1, 1), (2, 2, 2), (3, 3, 3)", "BEGIN",
                          "DELETE FROM g WHERE id = 1", "UPDATE g SET v = 0 WHERE id = 2",
                          "UPDATE g SET n = 0 WHERE id = 3", "COMMIT")
    sql("ALTER TABLE g MODIFY v DECIMAL(9,2)")
    sql("ALTER TABLE g CHANGE g h INT")
    undo(position, status=(3,))
    check("a deleted row gets the value that was generated, and an update of it is left alone",
          sql("SELECT id, h, n FROM g"), [(1, 2, 1), (2, 0, 2), (3, 6, 3)])
    sql("ALTER TABLE g MODIFY h INT AS (v * 3) STORED")
    sql("ALTER TABLE g MODIFY h INT")
    undo(position, status=(3,))
    check("... also if it was generated once more", sql("SELECT v, h FROM g WHERE id = 2"), [(0, 0)])


def generated_for_a_while(sql):
    for name, changes, status, rows in (
            ("the value that was generated", [
                "ADD a INT AS (v * 2), ADD t CHAR(9) AS (CONCAT(a, SHA1(v) > '')) STORED",
                "CHANGE t u DECIMAL(5,1), DROP a, DROP v, RENAME COLUMN id TO v"], 0, [(1, 61), (2, 81)]),
            ("that of the last expression", [
                "ADD u INT AS (v * 2) STORED", "MODIFY u INT AS (v * 3) STORED", "MODIFY u INT",
                "MODIFY u BIGINT, DROP v"], 0, [(1, 9), (2, 12)]),
            ("no value that was generated from an unknown one", [
                "ADD r CHAR(36) DEFAULT (UUID())", "ADD u INT AS (LENGTH(r)) STORED",
                "MODIFY u INT, DROP r, DROP v"], 3, [(2, 36)])):
        position = last_write(sql, "CREATE TABLE gw(id INT PRIMARY KEY, v INT)",
                              "INSERT INTO gw VALUES(1, 3), (2, 4)", "DELETE FROM gw WHERE id = 1")
        for change in changes:
            sql(f"ALTER TABLE gw {change}")
        undo(position, status=(status,))
        check(f"a deleted row gets {name}", sql("SELECT * FROM gw ORDER BY 1"), rows)
        sql("DROP TABLE gw")


def filled_by_a_migration(sql):
    position = last_write(sql, "CREATE TABLE bf(id INT PRIMARY KEY)", "INSERT INTO bf VALUES(1), (2)",
                          "DELETE FROM bf WHERE id = 1")
    for statement in ("ALTER TABLE bf ADD a CHAR(3), ADD b CHAR(3), ADD c INT NOT NULL DEFAULT 1",
                      "UPDATE bf SET a = 'EUR', b = 'EUR'",
                      "ALTER TABLE bf MODIFY a CHAR(3) NOT NULL DEFAULT 'USD', ALTER b SET DEFAULT 'USD', "
                      "ALTER c SET DEFAULT 2"):
        sql(statement)
    warnings = undo_warnings(position)
    check("an undo names the columns that a deleted row lacks",
          re.findall(r"column (\w+) of bf is newer", warnings), ["a", "b", "c"])
    check("they get their first default, or the current one if they no longer accept NULL",
          sql("SELECT * FROM bf WHERE id = 1"), [(1, "USD", None, 1)])


def names_that_were_used_before(sql):
    backup = os.path.join(work, "names.db")
    for statement in ("CREATE TABLE r(id INT PRIMARY KEY, ref CHAR(36))", "INSERT INTO r VALUES(1, 'old')",
                      "CREATE TABLE `a@b`(id INT PRIMARY KEY)", "ALTER TABLE `a@b` ADD x INT",
                      "INSERT INTO `a@b` VALUES(1, 10)"):
        sql(statement)
    cluster.backup(WRONG, backup)
    position = last_write(sql, "DELETE FROM r", "DELETE FROM `a@b`")
    for change in ("r RENAME COLUMN ref TO former", "r ADD ref CHAR(36) DEFAULT (UUID()) AFTER id",
                   "`a@b` RENAME COLUMN x TO y", "`a@b` MODIFY y DECIMAL(5,1)"):
        sql(f"ALTER TABLE {change}")
    cluster.run("restore", backup, "--into", WRONG, "--table", "r", "--yes")
    check("a column of UUIDs does not get the values of one that had its name",
          sql("SELECT LENGTH(ref), former FROM r"), [(36, "old")])
    for command in (("undo", position, "-d", WRONG), ("restore", backup, "--into", WRONG, "--table", "a@b")):
        cluster.run(*command, "--yes")
        check(f"{command[0]} follows a table with @ in its name", sql("SELECT CONCAT(y) FROM `a@b`"),
              [("10.0",)])
        sql("DELETE FROM `a@b`")


def rebuilt_by_hand(sql):
    position = last_write(sql, "CREATE TABLE live(id INT PRIMARY KEY)", "INSERT INTO live VALUES(1)")
    sql("CREATE TABLE copied AS SELECT * FROM live")
    sql("RENAME TABLE live TO kept, copied TO live")
    check("an undo warns that another table has the name now",
          "now called kept; rows that were copied to the current live are not undone"
          in undo_warnings(position), True)


def restores_that_alter_table_would_contradict(sessions):
    """A restore gives the row that the twin has, or refuses."""
    backup = os.path.join(work, "case.db")
    for sql in sessions.values():
        sql("SET time_zone = 'Europe/Berlin'")
    for column, value, migration, refusal in (
            ("INT", "1", "ADD g INT AS (v + 1) STORED", None),
            ("INT", "1", "RENAME COLUMN v TO w; ADD v INT AS (w + 1) STORED AFTER id", None),
            ("INT", "1", "RENAME COLUMN v TO w; ADD v INT AS (w + 1) AFTER id; MODIFY w BIGINT", None),
            ("INT", "1", "ADD KEY((v + 1))", None),
            ("INT AS (id * 2) STORED", "DEFAULT", "MODIFY v INT AS (id * 3) STORED", None),
            ("INT AS (id * 2) STORED", "DEFAULT", "ADD n INT DEFAULT 4", None),
            ("DECIMAL(9,1) AS (id / 3) STORED", "DEFAULT", "MODIFY v DECIMAL(9,3) AS (id / 3) STORED",
             None),
            ("DECIMAL(5,1), g VARCHAR(9) AS (CONCAT(v)) STORED", "1.5, DEFAULT", "MODIFY v DECIMAL(7,3)",
             None),
            ("INT AS (id * 2) STORED", "DEFAULT", "MODIFY v INT AS (id * 3) STORED; MODIFY v INT",
             "cannot be converted"),
            ("INT, g BIGINT AS (v * 2) STORED", "3, DEFAULT", "MODIFY v BIGINT", None),
            ("INT", "1", "ADD n INT NOT NULL", None),
            ("INT", "1", "ADD n INT DEFAULT 3; CHANGE n m DECIMAL(4,1) DEFAULT 4", None),
            ("INT", "1", "ADD n INT; ALTER n SET DEFAULT 4", None),
            ("INT", "1", "ADD n INT DEFAULT (v + 1)", "the default of the new column n"),
            ("INT", "1", "DROP v, ADD v INT DEFAULT 7", None),
            ("INT", "2", "MODIFY v ENUM('3', '1', '2')", None),
            ("INT(5) ZEROFILL", "42", "MODIFY v VARCHAR(9)", None),
            ("VARCHAR(9) CHARSET latin1", "'é'", "MODIFY v VARBINARY(9)", None),
            ("DECIMAL(10,3)", "1.449", "MODIFY v DECIMAL(10,2); MODIFY v DECIMAL(10,1)", None),
            ("DECIMAL(10,3)", "1.449", "MODIFY v DECIMAL(10,1); MODIFY v DECIMAL(10,3)", None),
            ("VARCHAR(9)", "'007'", "CHANGE v w INT; CHANGE w v VARCHAR(9)", None),
            ("ENUM('7', '8')", "'8'", "MODIFY v INT", None),
            ("DATETIME", "'2024-07-15 12:00'", "MODIFY v TIMESTAMP NULL", None),
            ("TIMESTAMP NULL", "'2024-07-15 12:00'", "MODIFY v DATETIME", None),
            ("FLOAT", "1.1", "MODIFY v DOUBLE", None)):
        table = next(names)
        for sql in sessions.values():
            sql(f"CREATE TABLE {table}(id INT PRIMARY KEY, v {column})")
            sql(f"INSERT INTO {table} VALUES(1, {value})")
        cluster.backup(WRONG, backup)
        sessions[WRONG](f"DELETE FROM {table}")
        for sql, change in itertools.product(sessions.values(), migration.split("; ")):
            sql(f"ALTER TABLE {table} {change}")
        outcome = attempt(cluster.run, "restore", backup, "--into", WRONG, "--table", table, "--yes")
        what = f"a restore of {column} after {migration}"
        if refusal:
            check_error(f"{what} is refused", outcome, f"(?s)exit code 8.*{refusal}")
        else:
            check(what, *(sql(f"SELECT * FROM {table}") for sql in sessions.values()))


def other_tables_of_the_same_name(sql):
    position = last_write(sql, "CREATE TABLE a(id INT PRIMARY KEY, n INT)", "CREATE TABLE b LIKE a",
                          "INSERT INTO a VALUES(1, 1), (2, 2)", "INSERT INTO b VALUES(1, 10)",
                          "UPDATE a SET n = 0")
    backup = os.path.join(work, "swapped.db")
    cluster.backup(WRONG, backup)
    for statement in ("UPDATE b SET n = 11", "RENAME TABLE a TO c, b TO a, c TO b", "UPDATE a SET n = 12",
                      "UPDATE b SET n = 5 WHERE id = 2"):
        sql(statement)
    undo(position, status=(3,))
    check("swapped tables keep their own later writes", [sql("SELECT * FROM a"), sql("SELECT * FROM b")],
          [[(1, 12)], [(1, 1), (2, 5)]])
    sql("DELETE FROM a")
    cluster.run("restore", backup, "--into", WRONG, "--table", "b", "--yes")
    check("and get their own rows from a backup", sql("SELECT * FROM a"), [(1, 10)])
    for statement in ("CREATE TABLE b2 LIKE b", "RENAME TABLE b TO old_b, b2 TO b"):
        sql(statement)
    cluster.run("restore", backup, "--into", WRONG, "--table", "b", "--yes")
    check("a new table that has taken the name comes first", sql("SELECT * FROM b"), [(1, 10)])


def statements_between_rows():
    cluster.native("CREATE TABLE w(id INTEGER PRIMARY KEY, a, b); INSERT INTO w VALUES(1, 1, 1), (2, 2, 2)")
    position = last_write(cluster.native, "UPDATE w SET a = 0")
    cluster.native("BEGIN; UPDATE w SET b = 5 WHERE id = 1; ALTER TABLE w RENAME a TO c; "
                   "ALTER TABLE w RENAME b TO a; UPDATE w SET a = 6 WHERE id = 2; COMMIT")
    undo(position)
    check("rows before and after a rename in one transaction", cluster.native("SELECT id, c, a FROM w"),
          [(1, 1, 5), (2, 2, 6)])


def feeds_and_options(sql):
    position = last_write(sql, "CREATE TABLE f(id INT PRIMARY KEY, n BIGINT UNSIGNED, d DECIMAL(65,30))",
                          f"INSERT INTO f VALUES(1, {2**64 - 1}, -12.5)", "DELETE FROM f")
    feed = cluster.run("wal", "leader", "-d", WRONG, "--from", position.split("/")[0], "-o", "json")
    [change] = [line for line in map(json.loads, feed.splitlines()) if line["op"] == "delete"]
    check("the feed has no old values", (change["before"], "whole" in change), ({"id": 1}, False))
    check("large numbers are shown as digits", undo(position, "--dry-run")["rows"][0]["old"],
          {"id": 1, "n": str(2**64 - 1), "d": "-12.5" + "0" * 29})
    sql(f"ALTER NAMESPACE {WRONG} WITH (UNDO = 'OFF')")
    position = last_write(sql, "INSERT INTO f(id) VALUES(2)", "DELETE FROM f")
    check_error("with UNDO = 'OFF' there are none", attempt(undo, position), "(?s)neither the log.*'ON'")
    sql(f"DROP DATABASE {TWIN}")
    check("a search shows which database was dropped",
          [found["values"] for found in search("drop", "database", TWIN)], [f"DROP DATABASE {TWIN}"])
    check("drover data says how far an undo reaches", json.loads(cluster.run("data", "-o", "json"))["undo"],
          {"since": None, "without_old_values": [WRONG]})


def main():
    cluster.native(f"CREATE NAMESPACE {TWIN}")
    eventually(lambda: not isinstance(attempt(cluster.mysql, TWIN), Rejected), True)
    sessions = {database: cluster.mysql(database) for database in (WRONG, TWIN)}
    for mysql in (True, False):
        random_histories(sessions, mysql)
    check("every kind of migration, undos and restores occurred", len(+seen), 12)
    what_cannot_be_restored(sessions[WRONG])
    keys_on_expressions(sessions[WRONG])
    narrowed_integers(sessions[WRONG])
    values_in_between(sessions[WRONG])
    no_longer_generated(sessions[WRONG])
    generated_for_a_while(sessions[WRONG])
    filled_by_a_migration(sessions[WRONG])
    names_that_were_used_before(sessions[WRONG])
    rebuilt_by_hand(sessions[WRONG])
    restores_that_alter_table_would_contradict(sessions)
    other_tables_of_the_same_name(sessions[WRONG])
    statements_between_rows()
    feeds_and_options(sessions[WRONG])


main()
