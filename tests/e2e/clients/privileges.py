"""Sets of privileges times statements: a node allows exactly what MariaDB allows.

usage: privileges.py MARIADB_PORT SEED SETS MYSQL_PORT:HTTP_PORT...

Each set is reached from the one before by a GRANT and a REVOKE, and is tried at one of the nodes:
over MySQL with and without a transaction, and in SQLite's SQL over HTTP. One account runs the same
texts under changing privileges, so cached plans and statements are covered. Prints the differences.
"""
import base64
import http.client
import json
import random
import sys

import pymysql

ROWS = ['SELECT', 'INSERT', 'UPDATE', 'DELETE']
PRIVILEGES = ROWS + ['CREATE', 'DROP', 'INDEX', 'ALTER', 'CREATE TEMPORARY TABLES', 'LOCK TABLES',
                     'CREATE VIEW', 'SHOW VIEW', 'TRIGGER', 'EXECUTE', 'CREATE ROUTINE', 'ALTER ROUTINE']
DENIED = {1044, 1142, 1143, 1227, 1370}
SAME = 'same'

TABLES = ['CREATE TABLE t(id INT PRIMARY KEY, n INT)', 'CREATE TABLE log(n INT)',
          'CREATE TABLE child(id INT PRIMARY KEY, t INT, FOREIGN KEY(t) REFERENCES t(id) ON DELETE CASCADE)',
          'CREATE TABLE audited(n INT)', 'CREATE TABLE spare(n INT)', 'CREATE INDEX old ON spare(n)',
          'CREATE VIEW v AS SELECT id, n FROM t',
          'CREATE TRIGGER audit AFTER INSERT ON audited FOR EACH ROW BEGIN '
          'DELETE FROM log WHERE n = NEW.n; END']
ROUTINES = ['CREATE PROCEDURE p() SELECT 1', 'CREATE FUNCTION f() RETURNS INT DETERMINISTIC RETURN 1']

# MySQL's text; SQLite's (None: there is none); what root runs afterwards if it was allowed.
STATEMENTS = [
    ('SELECT 1', SAME), ('SELECT n FROM t', SAME), ('SELECT count(*) FROM t', SAME),
    ('SELECT count(*) FROM v', SAME), ('SELECT 1 FROM t NATURAL JOIN log', SAME),
    ('SELECT 1 IN (SELECT n FROM log)', 'SELECT 1 IN log'),
    ('WITH audit AS (SELECT n FROM t) SELECT * FROM audit', SAME),
    ('SET @a = (SELECT max(n) FROM t)', None), ('DESCRIBE t', None),
    ('INSERT INTO log VALUES(1)', SAME), ('INSERT INTO log(n) SELECT 2', SAME),
    ('INSERT INTO log SELECT * FROM spare', SAME),
    ('INSERT INTO log VALUES((SELECT max(n) FROM t))', SAME),
    ('INSERT INTO log VALUES(3) RETURNING n', SAME), ('INSERT INTO audited VALUES(4)', SAME),
    ('INSERT IGNORE INTO t VALUES(1, 1)', 'INSERT INTO t VALUES(1, 1) ON CONFLICT(id) DO NOTHING'),
    ('INSERT IGNORE INTO child VALUES(1, NULL)', 'INSERT OR IGNORE INTO child VALUES(1, NULL)'),
    ('INSERT INTO t VALUES(1, 1) ON DUPLICATE KEY UPDATE n = 2',
     'INSERT INTO t VALUES(1, 1) ON CONFLICT(id) DO UPDATE SET n = 2'),
    ('INSERT INTO t VALUES(1, 1) ON DUPLICATE KEY UPDATE n = n + 1',
     'INSERT INTO t VALUES(1, 1) ON CONFLICT(id) DO UPDATE SET n = n + 1'),
    ('REPLACE INTO t VALUES(1, 5)', SAME),
    ('REPLACE INTO t VALUES(2, 5)', 'INSERT OR REPLACE INTO t VALUES(2, 5)'),
    ('UPDATE t SET n = 6', SAME), ('UPDATE t SET n = n + 1', SAME), ('UPDATE t SET n = 7 WHERE id = 1', SAME),
    ('UPDATE t JOIN log ON log.n = t.id SET t.n = 8', 'UPDATE t SET n = 8 FROM log WHERE log.n = t.id'),
    ('DELETE FROM t WHERE n = 9', SAME), ('DELETE FROM log RETURNING n', SAME), ('DELETE FROM t', SAME),
    ('DELETE t FROM t JOIN log ON log.n = t.id', None),
    ('PREPARE s FROM "DELETE FROM log"; EXECUTE s', None),
    ('BEGIN NOT ATOMIC INSERT INTO log VALUES(1); END', None),
    ("LOAD DATA LOCAL INFILE '/dev/null' INTO TABLE log", None),
    ('TRUNCATE log', None), ('CREATE TABLE made(n INT UNIQUE)', SAME, 'DROP TABLE made'),
    ('CREATE TABLE made LIKE t', None, 'DROP TABLE made'),
    ('CREATE TABLE made AS SELECT n FROM t', SAME, 'DROP TABLE made'),
    ('DROP TABLE child', SAME, TABLES[2]),
    ('ALTER TABLE spare ADD COLUMN m INT', SAME, 'ALTER TABLE spare DROP COLUMN m'),
    ('ALTER TABLE spare RENAME TO moved', SAME, 'ALTER TABLE moved RENAME TO spare'),
    ('RENAME TABLE spare TO moved', None, 'RENAME TABLE moved TO spare'),
    ('DROP INDEX old ON spare', 'DROP INDEX old', TABLES[5]),
    ('CREATE INDEX IF NOT EXISTS new ON log(n)', SAME),
    ('CREATE VIEW w AS SELECT n FROM t', SAME, 'DROP VIEW w'), ('DROP VIEW v', SAME, TABLES[6]),
    ('SHOW CREATE VIEW v', None), ('DROP TRIGGER audit', SAME, TABLES[7]),
    ('CREATE TEMPORARY TABLE tmp(n INT); INSERT INTO tmp VALUES(1); UPDATE tmp SET n = 2; '
     'SELECT * FROM tmp; DROP TABLE tmp', None),
    ('LOCK TABLES t READ; UNLOCK TABLES', None), ('CALL p()', None), ('SELECT f()', None),
    ('CREATE PROCEDURE q() SELECT 1', None, 'DROP PROCEDURE q'), ('DROP PROCEDURE p', None, ROUTINES[0]),
]


class MySQL:
    def __init__(self, port, user='root', password='', database=None):
        self.c = pymysql.connect(host='127.0.0.1', port=port, user=user, password=password, database=database,
                                 autocommit=True, local_infile=True).cursor()

    def run(self, text):
        for one in [text] if 'BEGIN ' in text else text.split('; '):
            self.c.execute(one)
        return self.c.fetchall()

    def allows(self, text):
        try:
            self.run(text)
        except pymysql.MySQLError as e:
            return False if e.args[0] in DENIED else e
        return True


class Http:
    def __init__(self, port, login=None):
        self.c = http.client.HTTPConnection('127.0.0.1', port, timeout=120)
        self.headers = {'Authorization': 'Basic ' + base64.b64encode(login).decode()} if login else {}
        self.headers['X-Drover-Read'] = 'linearizable'

    def allows(self, text):
        self.c.request('POST', '/v1/api/sql', json.dumps({'sql': text, 'namespace_id': 'lite'}), self.headers)
        error = json.load(self.c.getresponse()).get('error')
        return not error or (False if error['code'] == 'PERMISSION_DENIED' else error)

    def run(self, text):
        assert self.allows(text) is True, text


def set_up(root):
    for text in ['CREATE DATABASE shop', 'CREATE DATABASE lite', 'USE shop'] + TABLES + ROUTINES:
        root.run(text)
    root.run("CREATE USER 'u'@'localhost' IDENTIFIED BY 'secret'")


def change(root, old, new):
    """Returns what SHOW GRANTS says then."""
    for database in ('shop', 'lite'):
        for verb, names, to in (('GRANT', new - old, 'TO'), ('REVOKE', old - new, 'FROM')):
            if names:
                root.run(f"{verb} {', '.join(sorted(names))} ON {database}.* {to} 'u'@'localhost'")
    return sorted(row[0].split(' IDENTIFIED')[0] for row in root.run("SHOW GRANTS FOR 'u'@'localhost'"))


def try_one(user, root, text, undo):
    allowed = user.allows(text)
    if allowed is True and undo:
        root.run(undo)
    return allowed


def compare(held, oracle_port, ports, roots):
    oracle, node = (MySQL(port, 'u', 'secret', 'shop') for port in (oracle_port, ports[0]))
    web = Http(ports[1], b'u:secret')
    for text, sqlite, undo in (s + (None,) * (3 - len(s)) for s in STATEMENTS):
        if text.startswith('CREATE VIEW') and 'SELECT' not in held:
            continue  # MariaDB creates a view that nobody can read, and a node refuses to
        wanted = try_one(oracle, roots[0], text, undo)
        got = {'MySQL': try_one(node, roots[1], text, undo)}
        if text.split()[0] in ROWS:
            got['a transaction'] = node.allows(f'START TRANSACTION; {text}')
            node.run('ROLLBACK')
        if sqlite:
            got['HTTP'] = try_one(web, roots[2], text if sqlite == SAME else sqlite, undo)
        for how, allowed in got.items():
            if allowed is not wanted:
                print(f'{sorted(held)}: {text}: MariaDB: {wanted}, {how} at {ports}: {allowed}')


def choose_sets(chance, n):
    """Each privilege on rows alone and missing; then random sets, each with its complement."""
    sets = [{one} for one in ROWS] + [set(ROWS) - {one} for one in ROWS]
    while len(sets) < n:
        some = set(chance.sample(PRIVILEGES, chance.randint(1, len(PRIVILEGES) - 1)))
        sets += [some, set(PRIVILEGES) - some]
    return sets + [set(PRIVILEGES)]


def main():
    oracle_port, seed, sets_n = map(int, sys.argv[1:4])
    nodes = [tuple(map(int, pair.split(':'))) for pair in sys.argv[4:]]
    oracle = MySQL(oracle_port)
    oracle.run('SET GLOBAL automatic_sp_privileges = 0')
    set_up(oracle)
    set_up(MySQL(nodes[0][0]))
    for text in TABLES:
        Http(nodes[0][1]).run(text)
    held = set()
    for i, new in enumerate(choose_sets(random.Random(seed), sets_n)):
        ports = nodes[i % len(nodes)]
        root = MySQL(ports[0], database='shop')
        wanted, got = change(oracle, held, new), change(root, held, new)
        if got != wanted:
            print(f'SHOW GRANTS: MariaDB: {wanted}, at {ports}: {got}')
        held = new
        root.run('CREATE TABLE seen(n INT); DROP TABLE seen')  # this node has caught up
        compare(held, oracle_port, ports, (oracle, root, Http(ports[1])))
    print('compared')


main()
