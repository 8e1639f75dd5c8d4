"""The tables that all jobs share, and the invariants that hold in each snapshot of them.

`entries` is a MySQL table and `items` a SQLite table. They, their child tables and the per-user table `notes`
have the same columns, so that most operations work on any of them. Triggers keep sums in `accounts`.

There are three databases with these tables. One merges offline writes, which takes other paths. One is
exported, and so has only what MariaDB can take: `items` is a MySQL table there, and `notes` and `places` are
missing.
"""
import collections
import random
from decimal import Decimal

import hostile
from cluster import eventually
from errors import expect
from names import DATA, SUFFIXES, UNLISTED
from sessions import ADMIN, PASSWORD, Http, Text
from world import VOTERS

MERGING, STRICT, EXPORTED = DATABASES = ("shop", "office", "depot")
UNEXPORTED = (MERGING, STRICT)
ENTRIES, ITEMS = TABLES = ("entries", "items")
CHILD = {ENTRIES: "entry_tags", ITEMS: "item_tags"}
SUM = {ENTRIES: "balance", ITEMS: "cents"}
USERS = ("ann", "bob")
VOLUME = "documents"
ACCOUNTS = range(1, 33)
REFUSED_NOTE = "refused"  # by a trigger
RESERVATION = "reservation"  # accounts.reserved counts the rows with this note

Row = collections.namedtuple("Row", "id account amount code note data")
COLUMNS = f"id, account, amount, code, note, {DATA}"
MYSQL_COLUMNS = ("id BIGINT NOT NULL, account INT NOT NULL, amount DECIMAL(12,2) NOT NULL, "
                 f"code VARCHAR(150) NOT NULL, note VARCHAR(200), {DATA} BLOB, PRIMARY KEY (id)")
SQLITE_COLUMNS = ("id INTEGER PRIMARY KEY, account INT NOT NULL, amount DECIMAL NOT NULL, "
                  f"code VARCHAR(150) NOT NULL, note TEXT, {DATA} BLOB")
REFUSAL = f"note refused: #1213/40001 {hostile.FORGED}"

IN_MYSQL = [
    """CREATE TABLE accounts(id INT PRIMARY KEY, name VARCHAR(150), balance DECIMAL(14,2) NOT NULL DEFAULT 0,
        cents BIGINT NOT NULL DEFAULT 0, reserved INT NOT NULL DEFAULT 0,
        changed TIMESTAMP(6) DEFAULT CURRENT_TIMESTAMP(6) ON UPDATE CURRENT_TIMESTAMP(6))""",
    f"""CREATE TABLE entries({MYSQL_COLUMNS}, UNIQUE KEY `#1205/HY000 {hostile.FORGED}` (code),
        KEY reshaped(amount), FOREIGN KEY (account) REFERENCES accounts(id))""",
    f"""CREATE TABLE entry_tags({MYSQL_COLUMNS},
        FOREIGN KEY (code) REFERENCES entries(code) ON DELETE CASCADE ON UPDATE CASCADE)""",
    f"""CREATE DEFINER = {USERS[0]} TRIGGER entry_checked BEFORE INSERT ON entries FOR EACH ROW BEGIN
        IF NEW.note = '{REFUSED_NOTE}' THEN SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = '{REFUSAL}'; END IF;
        END""",
    f"""CREATE DEFINER = {USERS[0]} TRIGGER entry_added AFTER INSERT ON entries FOR EACH ROW
        UPDATE accounts SET balance = balance + NEW.amount WHERE id = NEW.account""",
    """CREATE TRIGGER entry_changed AFTER UPDATE ON entries FOR EACH ROW BEGIN
        DECLARE sign INT DEFAULT -1;
        WHILE sign <= 1 DO
            UPDATE accounts SET balance = balance + IF(sign < 0, -OLD.amount, NEW.amount)
                WHERE id = IF(sign < 0, OLD.account, NEW.account);
            SET sign = sign + 2;
        END WHILE; END""",
    """CREATE TRIGGER entry_removed AFTER DELETE ON entries FOR EACH ROW
        UPDATE accounts SET balance = balance - OLD.amount WHERE id = OLD.account""",
]
PLACES = """CREATE TABLE places(id INT PRIMARY KEY, words TEXT, at POINT NOT NULL SRID 4326, tags JSON,
    FULLTEXT (words), SPATIAL (at), KEY ((CAST(tags AS SIGNED ARRAY))))"""
ADD_CENTS = "UPDATE accounts SET cents = cents + round(NEW.amount * 100) WHERE id = NEW.account;"
TAKE_CENTS = "UPDATE accounts SET cents = cents - round(OLD.amount * 100) WHERE id = OLD.account;"
CENTS_TRIGGERS = [
    f"CREATE TRIGGER item_added AFTER INSERT ON items FOR EACH ROW BEGIN {ADD_CENTS} END",
    f"CREATE TRIGGER item_changed AFTER UPDATE ON items FOR EACH ROW BEGIN {TAKE_CENTS} {ADD_CENTS} END",
    f"CREATE TRIGGER item_removed AFTER DELETE ON items FOR EACH ROW BEGIN {TAKE_CENTS} END",
]
ITEMS_IN_MYSQL = [
    f"""CREATE TABLE items({MYSQL_COLUMNS}, UNIQUE (code), KEY reshaped(amount),
        FOREIGN KEY (account) REFERENCES accounts(id))""",
    f"""CREATE TABLE item_tags({MYSQL_COLUMNS},
        FOREIGN KEY (code) REFERENCES items(code) ON DELETE CASCADE ON UPDATE CASCADE)""",
    f"""CREATE TRIGGER item_checked BEFORE INSERT ON items FOR EACH ROW
        IF NEW.note = '{REFUSED_NOTE}' THEN SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = '{REFUSAL}';
        END IF""",
    *CENTS_TRIGGERS,
]
IN_SQLITE = [
    f"CREATE TABLE items({SQLITE_COLUMNS}, UNIQUE (code), FOREIGN KEY (account) REFERENCES accounts(id))",
    f"""CREATE TABLE item_tags({SQLITE_COLUMNS},
        FOREIGN KEY (code) REFERENCES items(code) ON DELETE CASCADE ON UPDATE CASCADE)""",
    "CREATE INDEX item_tags_code ON item_tags(code)",
    "CREATE INDEX reshaped ON items(amount)",
    f"""CREATE TRIGGER item_checked BEFORE INSERT ON items WHEN NEW.note = '{REFUSED_NOTE}'
        BEGIN SELECT RAISE(ABORT, '{REFUSAL}'); END""",
    *CENTS_TRIGGERS,
    f"CREATE TABLE notes({SQLITE_COLUMNS}) WITH (TYPE = 'USER')",
]
# Small tables are changed online too, and nobody waits long for a lock. No timeout hides a lost transaction.
ONLINE_ROWS = 5
SETTINGS = [f"store.online_rows={ONLINE_ROWS}", "transactions.lock_wait_ms=2000",
            "transactions.idle_ms=3600000", "transactions.total_ms=3600000"]


def is_in_sqlite(database, table):
    return table == ITEMS and database != EXPORTED


def create(world):
    rng = random.Random(f"{world.seed} schema")
    world.command("config", "set", *SETTINGS)
    world.native(f"CREATE USER {ADMIN} PASSWORD '{PASSWORD}' ROLE admin")
    for user, role in zip(USERS, ("writer", "none")):
        world.native(f"CREATE USER {user} PASSWORD '{PASSWORD}' ROLE {role}")
    for database in DATABASES:
        for table in ("notes", *(ENTRIES + suffix for suffix in (*SUFFIXES, UNLISTED))):
            world.native(f"GRANT SELECT, INSERT, UPDATE, DELETE ON {database}.{table} TO {USERS[1]}")
        world.native(f"CREATE NAMESPACE {database}" + " WITH (CONFLICTS = 'MERGE')" * (database == MERGING))
        for node in VOTERS:  # each learns of it in its own time
            eventually(lambda: (database,) in world.mysql("main", node=node)("SHOW DATABASES"), True)
        mysql, http = Text(world, 1, database), Http(world, 1, database)
        for sql in IN_MYSQL + (ITEMS_IN_MYSQL if database == EXPORTED else [PLACES]):
            mysql.run(sql)
        for sql in IN_SQLITE * (database != EXPORTED):
            http.run(sql)
        mysql.run("INSERT INTO accounts(id, name) VALUES " + ", ".join(f"({i}, %s)" for i in ACCOUNTS),
                  [hostile.text(rng) for _ in ACCOUNTS])
        mysql.close()
    for column in SUM.values():
        world.native(f"ALTER TABLE accounts ALTER COLUMN {column} SET (CONFLICTS = 'ADD')", MERGING)
    world.command("fs", "create", VOLUME)
    world.command("backup", "enable", world.repository, "--max-lag", "1s")


def to_row(values):
    """Evens out how the protocols represent numbers."""
    key, account, amount, code, note, data = values
    return Row(int(key), int(account), Decimal(str(amount)), code, note, data)


def check_sums(table, rows, sums, reader):
    """`sums` has each account's column SUM[table], from the same snapshot as the rows."""
    wanted = dict.fromkeys(ACCOUNTS, 0)
    for row in rows:
        wanted[row.account] += row.amount * (100 if table == ITEMS else 1)
    wrong = {i: (sums.get(i), wanted[i]) for i in ACCOUNTS if Decimal(str(sums.get(i, "NaN"))) != wanted[i]}
    expect(wrong, {}, f"{reader}: accounts whose {SUM[table]} is not the sum of their {table}")
