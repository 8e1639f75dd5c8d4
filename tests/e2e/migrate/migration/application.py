"""An application's tables and operations. An operation gets a session and a random generator."""
import os

import values
from parties import Server

DATABASES = ("shop", "depot")
ACCOUNTS, BULK_ROWS = 20, 4000
IN_EACH = ["CREATE TABLE twins(a VARCHAR(3), n INT, hidden INT INVISIBLE)",
           "CREATE TABLE control(id INT PRIMARY KEY, step INT, ticking BOOL)",
           "INSERT INTO control VALUES(1, 0, 0)"]
SCHEMA = [
    "CREATE TABLE accounts(id INT PRIMARY KEY, balance DECIMAL(14,2) DEFAULT 0, changes INT DEFAULT 0, "
    "changed TIMESTAMP(6) NULL ON UPDATE CURRENT_TIMESTAMP(6), "
    "doubled DECIMAL(15,2) AS (balance * 2) STORED, owes BOOL AS (balance < 0) VIRTUAL)",
    "CREATE TABLE audit(id BIGINT AUTO_INCREMENT PRIMARY KEY, account INT, amount DECIMAL(14,2))",
    "CREATE TRIGGER counted BEFORE UPDATE ON accounts FOR EACH ROW SET NEW.changes = NEW.changes + 1",
    "CREATE TRIGGER audited AFTER UPDATE ON accounts FOR EACH ROW "
    "INSERT INTO audit(account, amount) VALUES(NEW.id, NEW.balance - OLD.balance)",
    "CREATE PROCEDURE pay(who INT, amount INT) UPDATE accounts SET balance = balance + amount WHERE id = who",
    "CREATE VIEW debtors AS SELECT id, balance FROM accounts WHERE owes",
    "CREATE TABLE customers(id INT PRIMARY KEY, code VARCHAR(10) NOT NULL UNIQUE)",
    "CREATE TABLE orders(id INT AUTO_INCREMENT PRIMARY KEY, customer INT, "
    "FOREIGN KEY (customer) REFERENCES customers(id) ON DELETE CASCADE ON UPDATE CASCADE)",
    "CREATE TABLE items(`order` INT, code VARCHAR(10), "
    "FOREIGN KEY (`order`) REFERENCES orders(id) ON DELETE CASCADE, "
    "FOREIGN KEY (code) REFERENCES customers(code) ON DELETE SET NULL ON UPDATE CASCADE)",
    "CREATE TABLE `ödd ``keys```(a VARCHAR(3), b VARBINARY(2), c DECIMAL(30,1), `rank` INT UNIQUE, "
    "PRIMARY KEY (a, b, c))",
    "CREATE TABLE ticks(at DATETIME(6), by_event BOOL)",
    "CREATE EVENT tick ON SCHEDULE EVERY 1 SECOND "
    "DO INSERT INTO ticks SELECT NOW(6), 1 FROM control WHERE ticking",
    "CREATE TABLE bulk(id INT PRIMARY KEY, version INT DEFAULT 0, filler VARCHAR(600))",
    "CREATE TABLE depot.files(id INT PRIMARY KEY, data LONGBLOB, words LONGTEXT, tree JSON)",
    "CREATE TABLE depot.heap(n INT, data MEDIUMTEXT)",
    "CREATE TABLE shifting(id INT AUTO_INCREMENT PRIMARY KEY, a INT, b INT)",
    "CREATE TABLE spare LIKE shifting",
    "INSERT INTO accounts(id) VALUES " + ",".join(f"({i})" for i in range(ACCOUNTS)),
    "INSERT INTO bulk(id) VALUES " + ",".join(f"({i})" for i in range(BULK_ROWS))]

# Every transaction keeps this result, so a reader that gets another has seen a part of one.
INVARIANT = ("SELECT COUNT(*), SUM(balance), (SELECT IFNULL(SUM(amount), 0) FROM shop.audit), "
             "(SELECT COUNT(*) FROM shop.audit) - SUM(changes), "
             "(SELECT COUNT(*) FROM shop.bulk GROUP BY version LIMIT 1) FROM shop.accounts")
WHOLE = [ACCOUNTS, 0, 0, 0, BULK_ROWS]
CONSTRAINT_ERRORS = {1062, 1451, 1452}


class Application:
    def __init__(self, server, is_large):
        self.is_large = is_large
        types = {**values.TYPES, **(values.MARIADB_TYPES if server.is_mariadb else {})}
        self.tables = {"shop.typed": types, "depot.keyless": types,
                       "shop.texts": values.character_sets(server)}
        for database in DATABASES:
            server.run(f"CREATE DATABASE {database}", f"USE {database}", *IN_EACH)
        server.run("USE shop", *SCHEMA)
        for table, types in self.tables.items():
            columns = ", ".join(f"c{i} {name} NULL" for i, name in enumerate(types))
            server.run(f"CREATE TABLE {table}(id INT {'PRIMARY KEY' * ('keyless' not in table)}, {columns})")

    def frequent(self, source):
        return [self.insert_values, self.change_values, transfer, cascade, change_keys, change_twins,
                write_shifting, *[span_databases] * isinstance(source, Server)]

    def rare(self, source):
        on_server = [rotate_log, *[oversized_transaction] * self.is_large]
        return [self.large_row, large_transaction, *SCHEMA_CHANGES, *on_server * isinstance(source, Server)]

    def random_row(self, rng, table):
        return ["NULL" if rng.random() < 0.1 else make(rng) for make in self.tables[table].values()]

    def insert_values(self, run, rng):
        table = rng.choice(list(self.tables))
        row = f"({rng.randrange(60)}, {', '.join(self.random_row(rng, table))})"
        run("SET time_zone = %s", rng.choice(("+00:00", "-09:30", "+13:00")))
        run(f"REPLACE INTO {table} VALUES " + ", ".join([row] * rng.randint(1, 2)))

    def change_values(self, run, rng):
        table = rng.choice(list(self.tables))
        changes = rng.sample([f"c{i} = {value}" for i, value in enumerate(self.random_row(rng, table))], 5)
        run(f"UPDATE {table} SET {', '.join(changes)} WHERE id >= {rng.randrange(60)} LIMIT 2")
        run(f"DELETE FROM {table} WHERE id = {rng.randrange(60)} LIMIT {rng.randint(1, 3)}")

    def large_row(self, run, rng):
        size, key = rng.randint(200_000, 2_000_000 if self.is_large else 300_000), rng.randrange(3)
        run("REPLACE INTO depot.files VALUES(%s, %s, REPEAT(%s, %s), JSON_ARRAY(REPEAT('x', 70000), 1))",
            key, rng.randbytes(size), "é'\\", size // 4)
        run("UPDATE depot.files SET tree = JSON_SET(tree, '$[1]', %s) WHERE id = %s", size, key)


def transfer(run, rng):
    amount, (giver, taker) = rng.randint(1, 99), sorted(rng.sample(range(ACCOUNTS), 2))
    run("BEGIN")
    run(f"CALL pay({giver}, {-amount})")
    if rng.random() < 0.3:
        run("SAVEPOINT s")
        run(f"CALL pay({taker}, 1000)")
        run("ROLLBACK TO s")
    run(f"UPDATE accounts SET balance = balance + {amount} WHERE id = {taker}")
    run("ROLLBACK" if rng.random() < 0.1 else "COMMIT")


def cascade(run, rng):
    a, b, c = (rng.randrange(15) for _ in range(3))
    run("BEGIN")
    run(f"INSERT IGNORE INTO customers VALUES({a}, 'c{rng.getrandbits(20)}')")
    run(f"INSERT INTO orders(customer) VALUES({a})")
    run(f"INSERT INTO items SELECT LAST_INSERT_ID(), code FROM customers WHERE id IN ({a}, {c})")
    run(f"SET foreign_key_checks = {rng.choice((0, 1, 1))}")
    run(rng.choice((f"DELETE FROM customers WHERE id = {b}", f"UPDATE customers SET id = {c} WHERE id = {b}",
                    f"UPDATE customers SET code = 'c{rng.getrandbits(20)}' WHERE id = {b}",
                    f"REPLACE INTO customers VALUES({b}, 'c{rng.getrandbits(20)}')",
                    f"INSERT INTO orders(customer) VALUES({b})")))
    run("SET foreign_key_checks = 1")
    run("COMMIT")


def change_keys(run, rng):
    table, name, (a, b) = "`ödd ``keys```", values.text(3, "aAá "), rng.sample(range(12), 2)
    run("BEGIN")
    run(f"REPLACE INTO {table} VALUES({name(rng)}, {values.binary(2)(rng)}, "
        f"{values.decimal(30, 1)(rng)}, {a})")
    for old, new in ((a, -1), (b, a), (-1, b)):
        run(f"UPDATE {table} SET `rank` = {new} WHERE `rank` = {old}")
    run(f"UPDATE {table} SET a = {rng.choice(('UPPER(a)', name(rng)))} WHERE `rank` = {rng.randrange(12)}")
    run("COMMIT")


def change_twins(run, rng, table="twins"):
    """Rows that are identical, or equal only by their collation."""
    name, n = values.one_of("'a'", "'A'", "'a '", "'á'", "NULL"), values.one_of(0, 1, "NULL")
    run(f"INSERT INTO {table}(a, n, hidden) VALUES({name(rng)}, {n(rng)}, {n(rng)}), ({name(rng)}, 0, 0)")
    run(f"UPDATE {table} SET n = {n(rng)} WHERE HEX(a) <=> HEX({name(rng)}) LIMIT 2")
    run(f"DELETE FROM {table} WHERE HEX(a) <=> HEX({name(rng)}) AND n <=> {n(rng)} LIMIT 3")


def span_databases(run, rng):
    run("BEGIN")
    for database in (*DATABASES, DATABASES[0]):
        change_twins(run, rng, f"{database}.twins")
    run("COMMIT")


def write_shifting(run, rng):
    run(f"INSERT INTO shifting(a, b) VALUES({rng.randrange(20)}, {rng.randrange(1000)})")
    run(f"UPDATE shifting SET b = b + 1 WHERE a = {rng.randrange(20)} LIMIT 3")


def large_transaction(run, rng):
    run("BEGIN")
    for part in range(4):
        run(f"UPDATE bulk SET version = version + 1, filler = REPEAT(MD5(id + {rng.random()}), 18) "
            f"WHERE id % 4 = {part}")
    run("COMMIT")


def oversized_transaction(run, rng):
    """It is applied in parts, and without a key nothing hides a part that is repeated."""
    if rng.random() < 0.7 and run("SELECT 1 FROM depot.heap LIMIT 1"):
        return
    run("BEGIN")
    for n in range(36):
        run(f"INSERT INTO depot.heap VALUES({n}, NULL), (-1, REPEAT('x', 1000000))")
        run("DELETE FROM depot.heap WHERE n = -1")
    run("COMMIT")


def rotate_log(run, rng):
    run("FLUSH BINARY LOGS")


# --- schema changes, most of which would do harm if they were repeated ---

def change_columns(run, rng):
    for name, *_ in run("SHOW COLUMNS FROM shifting LIKE 'extra%'")[1:]:
        run(f"ALTER TABLE shifting DROP {name}")
    run("SET time_zone = %s", os.environ.get("SCHEMA_TIME_ZONE", "+05:45"))
    digits = os.environ.get("SCHEMA_TIME_DIGITS", "6")
    column = rng.choice(("TIMESTAMP NULL DEFAULT '2020-02-02 02:02:02'", "ENUM('x', 'y') NOT NULL",
                         f"DATETIME({digits}) DEFAULT CURRENT_TIMESTAMP({digits})",
                         "CHAR(3) CHARSET latin1 DEFAULT 'é'"))
    run(f"ALTER TABLE shifting ADD extra{rng.getrandbits(30)} {column} "
        f"{rng.choice(('FIRST', 'AFTER a', ''))}")
    run(f"ALTER TABLE shifting CHANGE a b {rng.choice(('BIGINT', 'INT UNSIGNED'))}, CHANGE b a INT")


def change_indexes(run, rng):
    for row in run("SHOW INDEX FROM shifting WHERE Key_name <> 'PRIMARY'")[1:]:
        run(f"DROP INDEX {row[2]} ON shifting")
    run(f"ALTER TABLE shifting ADD INDEX ({rng.choice('ab')})")


def swap_tables(run, rng):
    if rng.random() < 0.5:
        run("TRUNCATE spare")
    run("RENAME TABLE shifting TO swapped, spare TO shifting, swapped TO spare")


def replace_table(run, rng):
    run("DROP TABLE IF EXISTS report")
    run(f"CREATE TABLE report AS SELECT id, version FROM bulk WHERE id < {rng.randint(1, 50)}")
    run("ALTER TABLE report ADD PRIMARY KEY (id)")


def replace_objects(run, rng):
    run("DROP TRIGGER IF EXISTS noted")
    run("CREATE TRIGGER noted AFTER INSERT ON orders FOR EACH ROW "
        f"INSERT INTO ticks(at) VALUES('{values.date(rng)}')")
    run(f"CREATE OR REPLACE VIEW debtors AS SELECT id, balance FROM accounts WHERE id > {rng.randrange(9)}")
    run(f"ALTER EVENT tick ENABLE COMMENT '{rng.random()}'")


SCHEMA_CHANGES = [change_columns, change_indexes, swap_tables, replace_table, replace_objects]
