"""Random grants on tables times statements: each endpoint allows exactly what a model allows.

usage: table_privileges.py SEED ROUNDS ORACLE_PORT PROXY_PORT MYSQL_PORT:HTTP_PORT...

Unless ORACLE_PORT is 0, MySQL must agree with the model too, and list the same grants. The same texts run
under changing grants, so cached plans and statements are covered. Prints the differences.
"""
import base64
import collections
import http.client
import json
import random
import re
import sys
import time

import pymysql

DATABASE, USER, DEFINER = 'grants_shop', 'grants_user', 'grants_owner'
DENIED = {1044, 1142, 1143, 1356, 1370}
NAMES = {'S': 'SELECT', 'I': 'INSERT', 'U': 'UPDATE', 'D': 'DELETE', 'C': 'CREATE', 'P': 'DROP', 'X': 'INDEX',
         'A': 'ALTER', 'T': 'TRIGGER'}
TABLES = ['a', 'b', 'c']
OBJECTS = TABLES + ['audited', 'owned', 'invoked', 'nested']
AS = f'DEFINER = {DEFINER}'
SCHEMA = [f'CREATE TABLE {t}(id INT PRIMARY KEY, n INT, {t}_only INT)' for t in TABLES] + [
    'CREATE TABLE audited(n INT)', 'INSERT INTO audited VALUES(0)',
    'CREATE TABLE open(n INT)', 'INSERT INTO open VALUES(1)',
    f'CREATE {AS} VIEW owned AS SELECT id, n FROM a',
    f'CREATE {AS} SQL SECURITY INVOKER VIEW invoked AS SELECT id, n FROM b',
    f'CREATE {AS} VIEW nested AS SELECT id, n FROM invoked',
    f'CREATE {AS} TRIGGER added AFTER INSERT ON audited FOR EACH ROW INSERT IGNORE INTO c(id) VALUES(NEW.n)',
    f'CREATE {AS} TRIGGER changed BEFORE UPDATE ON audited FOR EACH ROW SET NEW.n = (SELECT count(*) FROM b)',
    f'CREATE {AS} FUNCTION counted(k INT) RETURNS INT READS SQL DATA RETURN k + (SELECT count(*) FROM a)',
    f'CREATE {AS} FUNCTION mine() RETURNS INT READS SQL DATA SQL SECURITY INVOKER '
    'RETURN (SELECT count(*) FROM b)',
    f'CREATE {AS} FUNCTION wiped() RETURNS INT DETERMINISTIC BEGIN DELETE FROM c; RETURN 1; END',
    f'''CREATE {AS} FUNCTION looped(k INT) RETURNS INT READS SQL DATA BEGIN
        REPEAT SET k = k + 1 + mine(); UNTIL k > 2 END REPEAT; RETURN k; END''',
    f'CREATE {AS} TRIGGER calls AFTER UPDATE ON open FOR EACH ROW CALL wipe()',
    f'CREATE {AS} PROCEDURE wipe() SQL SECURITY INVOKER DELETE FROM b',
    f'CREATE {AS} PROCEDURE tidy(k INT) CALL wipe()']

# MySQL's text; what it needs, where ! means of the definer; SQLite's text if there is one; how to undo it.
Statement = collections.namedtuple('Statement', 'text needs sqlite undo', defaults=('', ''))
SAME = '='
STATEMENTS = [Statement(*s) for s in [
    ('SELECT n FROM {x} WHERE id = 1', 'S:{x}', SAME), ('SELECT count(*) FROM {x} AS {y}', 'S:{x}', SAME),
    ('SELECT 1 FROM {x} NATURAL JOIN {y}', 'S:{x} S:{y}', SAME),
    ('SELECT 1 FROM {x}, ({y})', 'S:{x} S:{y}', "SELECT 1 FROM {x} window, ('{y}')"),
    ('SELECT 1 FROM (SELECT id, n AS {y} FROM {x}) d ORDER BY id, {y}', 'S:{x}', SAME),
    ('SELECT (1, 1, 1) IN (TABLE {x})', 'S:{x}', 'SELECT (1, 1, 1) IN {x}'),
    ('WITH w AS (SELECT n FROM {x}) SELECT n FROM w UNION SELECT n FROM {y}', 'S:{x} S:{y}', SAME),
    ('WITH {y} AS (SELECT n FROM {x}) SELECT * FROM {y}', 'S:{x}'),
    ('WITH {x} AS (SELECT n FROM {x}) SELECT * FROM {x}', 'S:{x}'),
    ('SELECT 1 FROM (WITH {x} AS (SELECT 1) SELECT * FROM {x}) d, {x}', 'S:{x}', SAME),
    ('SET @v = (SELECT max(n) FROM {x})', 'S:{x}'), ('EXPLAIN SELECT * FROM {x}', 'S:{x}'),
    ('INSERT IGNORE INTO {x} VALUES(1, 1, 1)', 'I:{x}', 'INSERT OR IGNORE INTO {x} VALUES(1, 1, 1)'),
    ('INSERT IGNORE INTO {x} SELECT id, n, n FROM {y}', 'I:{x} S:{y}',
     'INSERT OR IGNORE INTO {x} SELECT * FROM {y}'),
    ('REPLACE INTO {x} VALUES(2, (SELECT max(n) FROM {y}), 0)', 'ID:{x} S:{y}', SAME),
    ('INSERT INTO {x} VALUES(1, 1, 1) ON DUPLICATE KEY UPDATE n = n + 1', 'IUS:{x}',
     'INSERT INTO {x} VALUES(1, 1, 1) ON CONFLICT DO UPDATE SET n = n + 1'),
    ('UPDATE {x} SET n = 3', 'U:{x}', SAME), ('UPDATE {x} SET n = 4 WHERE id = 1', 'US:{x}', SAME),
    ('UPDATE {x} SET n = (SELECT max(n) FROM {y})', 'U:{x} S:{y}'),
    ('UPDATE {x} SET n = (SELECT max(n) FROM {y} WHERE id = {x}_only)', 'US:{x} S:{y}', SAME),
    ('UPDATE {x} JOIN {y} ON {x}.id = {y}.id SET {x}_only = 5', 'US:{x} S:{y}',
     'UPDATE {x} SET {x}_only = 5 FROM {y} WHERE {x}.id = {y}.id'),
    ('UPDATE {x} l, {y} r SET r.n = l.n WHERE l.id = r.id', 'S:{x} US:{y}'),
    ('DELETE FROM {x}', 'D:{x}', SAME),
    ('DELETE FROM {x} WHERE n IN (SELECT n FROM {y})', 'DS:{x} S:{y}', SAME),
    ('DELETE r FROM {x} JOIN {y} r ON r.id = {x}.id', 'S:{x} DS:{y}'),
    ("LOAD DATA LOCAL INFILE '/dev/null' INTO TABLE {x}", 'I:{x}'), ('TRUNCATE {x}', 'P:{x}'),
    ('CREATE INDEX made{round} ON {x}(n)', 'X:{x}', '', 'DROP INDEX made{round} ON {x}'),
    ("ALTER TABLE {x} COMMENT 'changed'", 'A:{x}'), ('CREATE TABLE IF NOT EXISTS {x}(n INT)', 'C:{x}', SAME),
    ('SELECT n FROM owned', 'S:owned !S:a', SAME), ('SELECT n FROM invoked', 'S:invoked S:b', SAME),
    ('SELECT n FROM nested', 'S:nested !S:invoked !S:b'),
    ('SELECT owned.n FROM owned, a', 'S:owned !S:a S:a', SAME),
    ('UPDATE owned SET n = 6 WHERE id = 1', 'US:owned !US:a'),
    ('DELETE FROM invoked WHERE n = 7', 'DS:invoked DS:b'),
    ('INSERT IGNORE INTO owned VALUES(3, 3)', 'I:owned !I:a'),
    ('INSERT INTO audited VALUES(8)', 'I:audited !TS:audited !I:c', SAME),
    ('UPDATE audited SET n = 9', 'U:audited !TU:audited !S:b', SAME),
    ('SELECT counted(n) FROM open', '!S:a'), ('SELECT counted(mine())', '!S:a S:b'),
    ('SELECT wiped()', '!D:c'),
    ('SELECT counted((SELECT max(n) FROM {x}))', '!S:a S:{x}'),
    ('SELECT looped(n) FROM open', '!S:b'), ('UPDATE open SET n = 1', '!D:b', SAME),
    ('CALL wipe()', 'D:b'), ('CALL tidy((SELECT max(n) FROM {x}))', 'S:{x} !D:b')]]
LISTS = [f'SHOW GRANTS FOR {USER}', f'SHOW GRANTS FOR {DEFINER}',
         f"SELECT * FROM mysql.db WHERE Db = '{DATABASE}'",
         "SELECT Host, User, Table_name, Table_priv, Column_priv FROM mysql.tables_priv "
         f"WHERE Db = '{DATABASE}'"] + [
    f"SELECT * FROM information_schema.{level}_PRIVILEGES WHERE GRANTEE LIKE '_{USER}%'"
    for level in ('USER', 'SCHEMA', 'TABLE')]


class MySQL:
    def __init__(self, port, user='root', database=DATABASE):
        self.c = pymysql.connect(host='127.0.0.1', port=port, user=user,
                                 password='' if user == 'root' else 'pw',
                                 database=database, autocommit=True, local_infile=True).cursor()

    def run(self, *texts):
        for text in texts:
            self.c.execute(text)
        return sorted(self.c.fetchall(), key=str)

    def allows(self, *texts):
        try:
            self.run(*texts)
        except pymysql.MySQLError as e:
            return False if e.args[0] in DENIED else e
        return True

    def lists(self):
        return [self.run(text) for text in LISTS]


def http_allows(connection, text):
    login = base64.b64encode(f'{USER}:pw'.encode()).decode()
    connection.request('POST', '/v1/api/sql', json.dumps({'sql': text, 'namespace_id': DATABASE}),
                       {'Authorization': f'Basic {login}'})
    error = json.load(connection.getresponse()).get('error')
    return not error or (False if error['code'] == 'PERMISSION_DENIED' else error)


class Model:
    def __init__(self):
        self.held = collections.defaultdict(set)

    def change(self, chance):
        """Yields the statements that lead to a new state."""
        for account, share in ((USER, 0.65), (DEFINER, 0.75)):
            for place in OBJECTS + ['*']:
                odds = 0.08 if place == '*' else share
                old = self.held[account, place]
                new = self.held[account, place] = {p for p in NAMES if chance.random() < odds}
                for verb, some, to in (('GRANT', new - old, 'TO'), ('REVOKE', old - new, 'FROM')):
                    if some:
                        on = chance.choice([place, f'{DATABASE}.{place}'])
                        yield f"{verb} {', '.join(NAMES[p] for p in sorted(some))} ON {on} {to} {account}"

    def describe(self, *tables):
        return {place: ''.join(sorted(self.held[USER, place])) for place in (*tables, '*')}

    def allows(self, needs):
        for letters, table in (need.split(':') for need in needs.split()):
            account = DEFINER if letters[0] == '!' else USER
            if not set(letters.lstrip('!')) <= self.held[account, table] | self.held[account, '*']:
                return False
        return True


def set_up(port):
    root = MySQL(port, database=None)
    root.run(f'CREATE DATABASE {DATABASE}', f'USE {DATABASE}')
    for account in (USER, DEFINER):
        root.run(f"CREATE USER {account} IDENTIFIED BY 'pw'", f'GRANT EXECUTE ON {DATABASE}.* TO {account}')
    root.run(*SCHEMA, f'GRANT SELECT, UPDATE ON open TO {USER}', f'GRANT TRIGGER ON open TO {DEFINER}')
    return root


def await_grants(roots):
    wanted, until = roots[0].lists(), time.monotonic() + 60
    while any(root.lists() != wanted for root in roots):
        assert time.monotonic() < until, 'the nodes list different grants'
        time.sleep(0.02)
        wanted = roots[0].lists()
    return wanted


def try_statement(s, model, servers, web):
    """Yields each way to run it, its outcome and the right one."""
    wanted = model.allows(s.needs)
    for name, user in servers.items():
        allowed = user.allows(s.text)
        # MySQL can overlook SELECT on a table if UPDATE or DELETE is granted on the database.
        mixed = any(model.allows(f'{need}:*') for need in re.findall('(!?[UD])S:', s.needs))
        if not (name == 'MySQL' and allowed is False and mixed):
            yield name, allowed, wanted
        if allowed is True and s.undo:
            user.run(s.undo)
    user = servers['node']
    if s.text.split()[0] in ('SELECT', 'INSERT', 'UPDATE', 'DELETE'):
        yield 'prepared', user.allows('BEGIN', f'PREPARE s FROM "{s.text}"', 'EXECUTE s'), wanted
        user.run('ROLLBACK')
    if s.sqlite:
        text = s.text if s.sqlite == SAME else s.sqlite
        # In SQLite's dialect, a user who may read all tables does not depend on a view's definer.
        wanted |= text.startswith('SELECT') and model.allows('S:*')
        yield 'HTTP', http_allows(web, text), wanted
        yield "SQLite's dialect", user.allows("SET sql_mode = 'SQLITE'", text), wanted
        user.run('SET sql_mode = DEFAULT')


def main():
    seed, rounds, oracle_port, proxy_port = map(int, sys.argv[1:5])
    nodes = [tuple(map(int, pair.split(':'))) for pair in sys.argv[5:]]
    chance, model, outcomes = random.Random(seed), Model(), set()
    roots = [set_up(nodes[0][0])] + [MySQL(port, database=None) for port, _ in nodes[1:]]
    oracle = set_up(oracle_port) if oracle_port else None
    for i in range(rounds):
        port, http_port = nodes[i % len(nodes)]
        changes = list(model.change(chance))
        roots[0].run(*changes)
        listed = await_grants(roots)
        servers = {'node': MySQL(port, USER), 'proxy': MySQL(proxy_port, USER)}
        if oracle:
            oracle.run(*changes)
            servers['MySQL'] = MySQL(oracle_port, USER)
            for ours, theirs in zip(listed, oracle.lists()):
                if ours != theirs:
                    print(f'round {i}: MySQL lists {theirs}, a node {ours}')
        web = http.client.HTTPConnection('127.0.0.1', http_port, timeout=120)
        for template in STATEMENTS:
            x, y = chance.sample(TABLES, 2)
            s = Statement(*(part.format(x=x, y=y, round=i) for part in template))
            for how, allowed, wanted in try_statement(s, model, servers, web):
                outcomes.add(wanted)
                if allowed is not wanted:
                    print(f'round {i}: {s.text}: {how}: {allowed}, not {wanted}, with {model.describe(x, y)}')
    assert outcomes == {True, False}
    print('compared')


main()
