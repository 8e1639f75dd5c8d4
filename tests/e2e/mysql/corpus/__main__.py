"""Runs the statements of MariaDB's test suite on MySQL, MariaDB and drover.

A statement counts if the two references agree on it and drover has the same tables. The verdicts:
  wrong     drover returned other rows or changed another number of them, or made a write that both rejected
  order     the rows of a query with ORDER BY have another order, which ties may allow
  rejected  only drover gave an error
  lenient   only drover executed a query
"""
import argparse
import collections
import pathlib
import pickle
import re

import pymysql

import scripts

Result = collections.namedtuple('Result', 'error rows message', defaults=((), ''))
QUERY = re.compile(r'\(|select|with|values|do', re.I)
WRITE = re.compile(r'insert|replace|update|delete', re.I)
DEFINITION = re.compile(r'create|alter|rename|prepare', re.I)
OBJECT = re.compile(r'(?s)\b(?:table|view|function|procedure|prepare|trigger\b.*?\bon)\s+'
                    r'(?:if not exists )?`?(\w+)')
SETTING = re.compile(r'set\s+(?:@@|session\s+|session\.)*(\w+)')
SETUP = ['DROP DATABASE IF EXISTS test', 'CREATE DATABASE test COLLATE utf8mb4_general_ci', 'USE test',
         'SET NAMES utf8mb4 COLLATE utf8mb4_general_ci',
         "SET sql_mode = 'STRICT_TRANS_TABLES', time_zone = '+00:00', timestamp = 1700000000"]
DIGITS = {pymysql.FIELD_TYPE.FLOAT: 6, pymysql.FIELD_TYPE.DOUBLE: 12}
ROWS_MAX = 3000  # of a write; scripts double their tables to test speed


class Session:
    def __init__(self, port):
        connection = pymysql.connect(host='127.0.0.1', port=port, user='root', autocommit=True, conv={},
                                     use_unicode=False, read_timeout=120)
        connection.encoding = 'latin1'  # scripts change the character set of column names
        self.cursor = connection.cursor()
        mariadb = 'MariaDB' in connection.get_server_info()
        for sql in *SETUP, 'SET max_statement_time = 3' if mariadb else 'SET max_execution_time = 3000':
            self.cursor.execute(sql)

    def rows(self):
        kinds = [column[1] for column in self.cursor.description or ()]
        return [tuple(b'%.*g' % (DIGITS[kind], float(value) + 0.0) if value and kind in DIGITS else value
                      for value, kind in zip(row, kinds)) for row in self.cursor.fetchall()]

    def run(self, sql):
        try:
            count = self.cursor.execute(sql.encode())
            rows = [(count,)] if WRITE.match(sql) else self.rows()
            while self.cursor.nextset():
                rows += self.rows()
            return Result(0, rows)
        except pymysql.MySQLError as e:
            if not self.cursor.connection.open:
                raise ConnectionError(f'port {self.cursor.connection.port}: {sql}') from e
            return Result(e.args[0], (), e.args[1])


def alike(a, b):
    return bool(a.error) == bool(b.error) and collections.Counter(a.rows) == collections.Counter(b.rows)


def record(path, ports):
    """Yields the statements that are MySQL's too, with the results of both references."""
    mysql, mariadb = map(Session, ports)
    large = False
    for sql in scripts.statements(path):
        large = large and not sql.lower().startswith('drop')
        if large:
            continue
        result = mysql.run(sql)
        on_rows = QUERY.match(sql) or WRITE.match(sql)
        if not result.error or (on_rows and result.error not in (1064, 1146, 3024)):
            yield sql, result, mariadb.run(sql)
            large = WRITE.match(sql) and not result.error and result.rows[0][0] > ROWS_MAX


class Divergence:
    """The objects, variables and settings that may differ after a statement had another effect on drover."""

    def __init__(self):
        self.uses = {}  # for each object, the words of its definition and triggers
        self.names, self.settings = set(), set()

    def reached(self, words):
        more = {word for name in words for word in self.uses.get(name, ())
                if word in self.uses or word[0] == '@'}
        return words if more <= words else self.reached(words | more)

    def note(self, sql, same):
        """Returns whether the statement depended on one."""
        sql = sql.lower()
        words, setting = set(re.findall(r'@?\w+', sql)), SETTING.match(sql)
        if re.match(r'drop\s+(?!index|trigger)', sql):
            self.names -= words
            self.uses = {name: used for name, used in self.uses.items() if name not in words}
        for name in OBJECT.findall(sql)[:1] if DEFINITION.match(sql) else ():
            if sql.startswith('prepare'):
                self.names.discard(name)
                self.uses.pop(name, None)
            self.uses.setdefault(name, set()).update(words)
        words = self.reached(words)
        depends = bool(words & self.names or self.settings)
        if setting:
            (self.settings.discard if same else self.settings.add)(setting[1])
        elif depends or not same:
            self.names.update(re.findall(r'(?<!@)@\w+(?=\s*:?=)', sql))
            writes = any('function' in used and used & {'insert', 'update', 'delete'}
                         for name, used in self.uses.items() if name in words)
            self.names.update(words & self.uses.keys() if writes or not QUERY.match(sql) else ())
        return depends


def verdict(sql, mysql, mariadb, got):
    if got.error:
        return 'same' if mysql.error else 'rejected'
    if mysql.error:
        return 'wrong' if WRITE.match(sql) else 'lenient'
    if not alike(mysql, got):
        return 'wrong'
    ordered = re.search(r'(?i)order\s+by([^()]|\([^()]*\))*$', sql)
    return 'order' if ordered and got.rows != mysql.rows == mariadb.rows else 'same'


def replay(steps, port):
    drover, divergence = Session(port), Divergence()
    for i, (sql, mysql, mariadb) in enumerate(steps):
        got = drover.run(sql)
        if not divergence.note(sql, alike(mysql, got)) and alike(mysql, mariadb):
            yield verdict(sql, mysql, mariadb, got), i, got


def describe(result, other):
    rows = list(collections.Counter(result.rows) - collections.Counter(other.rows)) or result.rows
    return f'{result.error} {result.message}' if result.error else f'{len(result.rows)} rows {rows[:2]}'[:300]


def options():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument('suite', type=pathlib.Path, help='the directory with the .test files')
    parser.add_argument('results', type=pathlib.Path, help="a directory that keeps the references' results")
    parser.add_argument('drover', type=int, help="drover's MySQL port")
    parser.add_argument('references', type=int, nargs=2, help='the ports of MySQL and MariaDB')
    parser.add_argument('--held-out', action='store_true', help='count the scripts of scripts.HELD_OUT')
    parser.add_argument('--only', default='', help='a pattern for the names of scripts')
    parser.add_argument('--show', nargs='*', default=['wrong'], help='the verdicts to print')
    return parser.parse_args()


def main():
    o = options()
    counts = collections.Counter()
    chosen = scripts.HELD_OUT if o.held_out else scripts.SUBJECTS
    for path in sorted(o.suite.glob('*.test')):
        name = path.stem
        if not chosen.fullmatch(name) or not re.match(o.only, name):
            continue
        saved = o.results / name
        if not saved.exists():
            saved.write_bytes(pickle.dumps(list(record(path, o.references))))
        steps = pickle.loads(saved.read_bytes())
        for found, i, got in replay(steps, o.drover):
            counts[found] += 1
            if found in o.show and not o.held_out:
                sql, expected, _ = steps[i]
                print(f'{name}:{i} {found}: {" ".join(sql.split())[:600]}\n'
                      f'  expected {describe(expected, got)}\n'
                      f'  got      {describe(got, expected)}', flush=True)
    print(', '.join(f'{n} {found}' for found, n in counts.most_common()))
    print(f'{10000 * counts["wrong"] // counts.total()} wrong in 10,000')


if __name__ == '__main__':
    main()
