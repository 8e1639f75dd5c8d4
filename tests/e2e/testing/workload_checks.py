"""Runs workload files against real servers, and compares drover's report with what the server holds.

    workload_checks.py DROVER ROOT TARGET...

A target is NAME,SOURCE,ADDRESS,ORACLE. ADDRESS has {} in place of the database. ORACLE is the URL at which
psql or the mariadb client reads the same server. Targets are checked concurrently. Prints one line for
each check: "ok" or "failed", a tab, its name, a tab, the reason. THOROUGH=1 runs everything, for longer;
ONLY=REGEX selects checks by name.
"""
import contextlib
import json
import math
import os
import random
import re
import select
import socket
import subprocess
import sys
import tempfile
import threading
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import unquote, urlsplit

DROVER, ROOT = sys.argv[1:3]
SHIPPED = ROOT + '/ini/load/workloads/'
THOROUGH = bool(os.environ.get('THOROUGH'))
DURATION = '1s' if THOROUGH else '200ms'


def require(condition, why):
    if not condition:
        raise AssertionError(why)


def same(got, wanted):
    require(got == wanted, f'got {got!r}, wanted {wanted!r}')


def saved(text):
    with tempfile.NamedTemporaryFile('w', dir='.', suffix='.yaml', delete=False) as f:
        f.write(text)
    return f.name


class Target:
    def __init__(self, description):
        self.name, self.source, self.address, self.oracle = description.split(',')
        self.postgresql = self.source == 'postgresql'
        self.transactions = not self.address.startswith('http')
        self.database = 'workload_' + self.name
        self.sql(f'CREATE DATABASE {self.database}', 'postgres' if self.postgresql else '')

    def sql(self, statements, database=None):
        """Returns the rows, as lists of strings."""
        database = self.database if database is None else database
        url = urlsplit(self.oracle)
        if self.postgresql:
            command = ['psql', '-XqAt', '-F', '\t', '-v', 'ON_ERROR_STOP=1', f'{self.oracle}/{database}']
        else:
            command = ['mariadb', '--no-defaults', '-NB', '-h', url.hostname, '-P', str(url.port),
                       '-u', url.username, '--password=' + unquote(url.password or ''), '-D', database]
        done = subprocess.run(command, input=statements, capture_output=True, text=True, timeout=120)
        require(done.returncode == 0, done.stderr)
        return [line.split('\t') for line in done.stdout.splitlines()]

    def number(self, query):
        return int(self.sql(query)[0][0])

    def run(self, workload, *flags, fails=False, says='', address=None):
        """Returns the counts of each operation."""
        result = tempfile.mkdtemp(dir='.') + '/worker.json'
        done = subprocess.run(
            [DROVER, 'load', 'worker', '--source', self.source, '--connection-string',
             (address or self.address).format(self.database), '--workload', workload, '--duration', DURATION,
             '--concurrency', '3', '--metrics-output', result, *flags],
            capture_output=True, text=True, timeout=240)
        require(done.returncode in (range(1, 20) if fails else [0]) and re.search(says, done.stderr),
                f'{workload}: exit code {done.returncode}: {done.stderr}')
        if fails:
            return None
        with open(result) as f:
            return {k['name']: dict(k, histogram=None) for k in json.load(f)['mixed']['by_operation']}


def counts_match_the_rows_and_the_weights(t):
    t.sql('CREATE TABLE log (id BIGINT PRIMARY KEY, operation INT)')
    weights = {'1': 0.7, '2': 0.25, '3': 0.05}
    workload = saved('operations:\n' + ''.join(
        f'- {{name: "{name}", weight: {weight}, sql: "INSERT INTO log VALUES (:id, {name})", expect: 1,'
        ' parameters: {id: {new_key: log.id}}}\n' for name, weight in weights.items()))
    with ThreadPoolExecutor() as pool:
        runs = list(pool.map(lambda i: t.run(workload, '--workers', '2', '--worker-id', i), '12'))
    runs.append(t.run(workload, '--seed', '7'))
    rows = {name: int(n) for name, n in t.sql('SELECT operation, COUNT(*) FROM log GROUP BY operation')}
    n = sum(rows.values())
    require(n > 0, 'nothing ran')
    for name, p in weights.items():
        same(sum(run[name]['operations'] for run in runs), rows.get(name, 0))
        require(abs(rows.get(name, 0) - n * p) <= 6 * math.sqrt(n * p * (1 - p)) + 3, rows)


TEXTS = ["'); DROP TABLE source; --", '\\', "\\' OR 1=1", ':t ? $1 %s', '"`', 'NULL', '', '007', '12',
         ' a\n\tb ', 'größe 🐑', 'long' * 500]


def values_arrive_unchanged(t):
    columns = ('(id BIGINT PRIMARY KEY, t TEXT, b BLOB, d DECIMAL(12,2), r DOUBLE PRECISION, n INT,'
               ' happened DATETIME(6))')
    if t.postgresql:
        columns = columns.replace('BLOB', 'BYTEA').replace('DATETIME', 'TIMESTAMP')
    else:
        columns += ' CHARACTER SET utf8mb4 COLLATE utf8mb4_bin'
    t.sql(f'CREATE TABLE source {columns}; CREATE TABLE copied {columns}')
    insert = 'INSERT INTO source VALUES (:id, :t, :b, :d, :r, :n, :at)'
    body = f'''transaction:
  - {insert}
  - sql: SELECT * FROM source WHERE id = :id
    into: [id2, t2, b2, d2, r2, n2, at2]
  - INSERT INTO copied VALUES (:id2, :t2, :b2, :d2, :r2, :n2, :at2)''' if t.transactions else 'sql: ' + insert
    repeat = ''.join(f'''
- name: text{i}
  parameters:
    id: {{new_key: source.id}}
    t: {{type: static, value: {json.dumps(text, ensure_ascii=False)}}}
    b: {{type: bytes}}
    d: {{type: decimal_range, min: -5.25, max: -5.25}}
    r: {{type: float_range, min: 0, max: 1}}
    n: {{type: int, nulls: 0.5, generator: {{type: static, value: {i}}}}}
    at: {{type: timestamp_range, start: 2024-01-01, end: 2025-01-01}}
  {body}''' for i, text in enumerate(TEXTS))
    workload, ran, seed = saved('operations:' + repeat), set(), 0
    while len(ran) < len(TEXTS):
        seed += 1
        ran |= {name for name, k in t.run(workload, '--seed', str(seed)).items() if k['operations']}
        require(seed < 50, ran)
    in_hex = "encode(convert_to(t, 'UTF8'), 'hex')" if t.postgresql else 'HEX(t)'
    rows = t.sql(f'SELECT DISTINCT {in_hex}, d, COALESCE(n, -1) FROM source')
    same({bytes.fromhex(row[0]).decode() for row in rows}, set(TEXTS))
    for text, d, n in rows:
        require(d == '-5.25' and int(n) in (-1, TEXTS.index(bytes.fromhex(text).decode())), (text, d, n))
    same(t.number('SELECT COUNT(*) FROM source WHERE LENGTH(b) NOT BETWEEN 16 AND 64'), 0)
    if t.transactions:
        same(t.number('SELECT COUNT(*) FROM source s JOIN copied c ON s.id = c.id AND s.t = c.t AND s.b = c.b'
                      ' AND s.d = c.d AND s.r = c.r AND COALESCE(s.n, -1) = COALESCE(c.n, -1)'
                      ' AND s.happened = c.happened'), t.number('SELECT COUNT(*) FROM source'))


def failures_are_reported_by_line(t):
    t.sql('CREATE TABLE two (id INT PRIMARY KEY, n INT); INSERT INTO two VALUES (1, 0), (2, 0)')
    add = '- {name: add, weight: 1, sql: UPDATE two SET n = n + 1}\n'
    for wrong in ['SELECT absent FROM two', 'UPDATE nowhere SET n = 1', 'DELETE FROM two WHERE']:
        t.run(saved(f'operations:\n{add}- {{name: o, weight: 0, sql: {wrong}}}'),
              fails=True, says=r'\.yaml:3: ')
    t.run(saved('operations:\n- {name: o, sql: UPDATE two SET n = 1 WHERE id = 3, expect: 1}'),
          fails=True, says=r'\.yaml:2: the statement changed 0 rows')
    t.run(saved('operations:\n- {name: o, sql: SELECT * FROM two, expect: 1}'),
          fails=True, says=r'\.yaml:2: the statement returned 2 rows')
    t.run(saved('operations:\n- {name: o, sql: UPDATE two SET n = n, expect: 2}'))
    t.run(saved('operations:\n- name: o\n  transaction:\n  - UPDATE two SET n = n + 1\n'
                '  - INSERT INTO two VALUES (1, 1)'),
          fails=True, says=r"'o': \S+\.yaml:5: " if t.transactions else "'o' is a transaction")
    same(t.number('SELECT SUM(n) FROM two'), 0)


def the_manuals_examples_run(t):
    for block in '123' if t.transactions else '12':
        text = subprocess.check_output([ROOT + '/scripts/examples', '--block', block,
                                        ROOT + '/docs/load/workloads.md'], text=True)
        t.run(saved(text), '--schema', ROOT + '/ini/load/shop.yaml', '--row-count', '200', '--append',
              '--update-existing')


def ycsb_runs(t):
    inserted = 0
    for letter in 'abcdef' if t.transactions else 'abcde':
        counts = t.run(f'{SHIPPED}ycsb-{letter}.yaml', '--schema', SHIPPED + 'ycsb-schema.yaml',
                       '--row-count', '200', '--append', '--update-existing')
        inserted += counts['insert']['operations'] if 'insert' in counts else 0
    same(t.number('SELECT COUNT(*) FROM usertable WHERE LENGTH(field0) = 100 AND LENGTH(field9) = 100'),
         200 + inserted)


@contextlib.contextmanager
def cutting_proxy(t, spared):
    """Yields an address whose connections are cut at random, before or after a request gets through."""
    url = urlsplit(t.address)
    upstream = (url.hostname, url.port)
    listener = socket.socket()
    while True:
        with contextlib.suppress(OSError):
            listener.bind(('127.0.0.1', random.randrange(10000, 32000)))
            break
    listener.listen()

    def relay(client, chance):
        with contextlib.suppress(OSError), client, socket.create_connection(upstream) as server:
            requests = 0
            while True:
                side = select.select([client, server], [], [])[0][0]
                data = side.recv(65536)
                requests += side is client
                # The first requests log in and prepare the statements.
                cut = requests > spared and chance.random() < (0.2 if b'COMMIT' in data else 0.01)
                if not data or (cut and chance.random() < 0.5):
                    return
                (server if side is client else client).sendall(data)
                if cut:
                    return

    def accept():
        with contextlib.suppress(OSError):
            for seed in range(100000):
                threading.Thread(target=relay, args=(listener.accept()[0], random.Random(seed)),
                                 daemon=True).start()

    threading.Thread(target=accept, daemon=True).start()
    with listener:
        yield t.address.replace(f':{url.port}/', f':{listener.getsockname()[1]}/')
        listener.shutdown(socket.SHUT_RDWR)


def scaled_down(name):
    """A hundredth of the customers, orders and items."""
    sizes = {'3000': '30', '3001': '31', '2101': '22', '900': '9', '100000': '1000', '100100': '1001'}
    with open(SHIPPED + name) as f:
        return saved(re.sub(r'\b\d+\b', lambda m: sizes.get(m[0], m[0]), f.read()))


# Each query counts violations: conditions 1 to 4 of TPC-C's clause 3.3.2, and the balance of all money.
CONSISTENCY = '''
SELECT COUNT(*) FROM warehouse
  WHERE ABS(w_ytd - (SELECT SUM(d_ytd) FROM district WHERE d_w_id = w_id)) > 0.001;
SELECT COUNT(*) FROM district
  WHERE d_next_o_id - 1 <> (SELECT MAX(o_id) FROM orders WHERE o_w_id = d_w_id AND o_d_id = d_id)
  OR d_next_o_id - 1 <> (SELECT MAX(no_o_id) FROM new_order WHERE no_w_id = d_w_id AND no_d_id = d_id);
SELECT COUNT(*) FROM (SELECT MAX(no_o_id) - MIN(no_o_id) + 1 - COUNT(*) AS gaps FROM new_order
  GROUP BY no_w_id, no_d_id) x WHERE gaps <> 0;
SELECT COUNT(*) FROM orders WHERE o_ol_cnt <> (SELECT COUNT(*) FROM order_line
  WHERE ol_w_id = o_w_id AND ol_d_id = o_d_id AND ol_o_id = o_id);
SELECT COUNT(*) FROM (SELECT SUM(c_balance + c_ytd_payment) AS billed FROM customer) x
  WHERE ABS(billed - (SELECT SUM(ol_amount) FROM order_line WHERE ol_delivery_d IS NOT NULL)) > 0.001;
SELECT COUNT(*) FROM (SELECT SUM(w_ytd - 300000) AS paid FROM warehouse) x
  WHERE ABS(paid - (SELECT SUM(h_amount - 10) + 10 * (COUNT(*) - 600) FROM history)) > 0.001;
'''


def in_doubt(counts):
    """Operations whose last attempt failed."""
    return counts['errors'] - counts['retries']


def tpcc_stays_consistent(t, address=None):
    counts = t.run(scaled_down('tpcc.yaml'), '--schema', scaled_down('tpcc-schema.yaml'), '--row-count', '2',
                   '--replace', address=address)
    same(t.sql(CONSISTENCY), [['0']] * 6)
    unreported = t.number('SELECT COUNT(*) FROM history') - 600 - counts['payment']['operations']
    require(0 <= unreported <= in_doubt(counts['payment']), (unreported, counts['payment']))
    return counts


def tpcc_stays_consistent_when_connections_are_cut(t):
    with cutting_proxy(t, spared=80) as address:
        require(any(in_doubt(k) for _ in range(10) for k in tpcc_stays_consistent(t, address).values()),
                'no COMMIT was cut')


def lost_connections_repeat_no_commit(t):
    t.sql('CREATE TABLE counter (id INT PRIMARY KEY, n INT); INSERT INTO counter VALUES (1, 0), (2, 0)')
    workload = saved('''operations:
- {name: '1', sql: UPDATE counter SET n = n + 1 WHERE id = 1}
- {name: '2', transaction: [UPDATE counter SET n = n + 1 WHERE id = 2]}''')
    runs = []
    with cutting_proxy(t, spared=20) as address:
        while not any(in_doubt(run['2']) for run in runs):
            require(len(runs) < 50, 'no COMMIT was cut')
            runs.append(t.run(workload, address=address))
    for name, n in t.sql('SELECT id, n FROM counter'):
        unreported = int(n) - sum(run[name]['operations'] for run in runs)
        require(0 <= unreported <= sum(in_doubt(run[name]) for run in runs), (name, unreported))


def conflicts_are_retried(t):
    t.sql('CREATE TABLE pair (id INT PRIMARY KEY, n INT); INSERT INTO pair VALUES (1, 0), (2, 0)')
    workload = saved('''isolation: serializable
operations:
- name: add
  parameters: {id: {type: int_range, min: 1, max: 2}}
  transaction:
  - {sql: 'SELECT n + 1 FROM pair WHERE id = :id', into: n}
  - UPDATE pair SET n = :n WHERE id = :id''')
    runs = []
    while not any(run['retries'] for run in runs):
        require(len(runs) < 50, 'there was no conflict')
        runs.append(t.run(workload)['add'])
    same(t.number('SELECT SUM(n) FROM pair'), sum(run['operations'] for run in runs))


def the_server_counts_the_same_statements(t):
    def executed():
        return int(t.sql("SHOW GLOBAL STATUS LIKE 'Com_stmt_execute'")[0][1])

    before = executed()
    counts = t.run(saved('operations:\n- {name: one, sql: SELECT 1}\n'
                         '- {name: five, transaction: [{repeat: 5, sql: SELECT 5}]}'))
    same(executed() - before, counts['one']['operations'] + 5 * counts['five']['operations'])


def all_results_of_a_procedure_are_fetched(t):
    t.sql('DELIMITER //\nCREATE PROCEDURE three(n INT) BEGIN SELECT n + 1; SELECT 1 UNION SELECT 2; END//')
    t.run(saved('''operations:
- name: call
  transaction:
  - {sql: CALL three(4), into: n, expect: 3}
  - {sql: 'SELECT 1 FROM DUAL WHERE :n = 5', expect: 1}'''))


def returning_gives_values(t):
    t.sql('CREATE TABLE ticket (id INT PRIMARY KEY, n INT); INSERT INTO ticket VALUES (1, 0);'
          'CREATE TABLE issued (n INT PRIMARY KEY)')
    counts = t.run(saved('''operations:
- name: take
  transaction:
  - {sql: UPDATE ticket SET n = n + 1 RETURNING n, into: n}
  - INSERT INTO issued VALUES (:n)'''))
    same(t.sql('SELECT COUNT(*), MAX(n) FROM issued'), [[str(counts['take']['operations'])] * 2])


def large_results_are_complete_or_refused(t):
    t.sql('CREATE TABLE many (id INT PRIMARY KEY); INSERT INTO many VALUES ' +
          ','.join(f'({i})' for i in range(400)))
    workload = saved('operations:\n'
                     '- {name: all, sql: SELECT a.id FROM many a CROSS JOIN many b, expect: 160000}')
    t.run(workload, **({} if t.transactions else {'fails': True, 'says': 'more rows|100,?000'}))


def checks_for(t):
    over_tcp = t.address.startswith(('mysql', 'postgresql'))
    checks = [(counts_match_the_rows_and_the_weights, True), (values_arrive_unchanged, True),
              (failures_are_reported_by_line, THOROUGH or t.source == 'drover'),
              (lost_connections_repeat_no_commit, over_tcp),
              (conflicts_are_retried, over_tcp),
              (the_server_counts_the_same_statements, t.source == 'mysql'),
              (all_results_of_a_procedure_are_fetched, t.address.startswith('mysql')),
              (returning_gives_values, t.transactions and not t.address.startswith('mysql')),
              (the_manuals_examples_run, THOROUGH or t.postgresql),
              (ycsb_runs, THOROUGH or t.source == 'mysql'),
              (tpcc_stays_consistent, t.transactions and (THOROUGH or t.postgresql)),
              (tpcc_stays_consistent_when_connections_are_cut, THOROUGH and over_tcp),
              (large_results_are_complete_or_refused, THOROUGH)]
    return [f for f, applies in checks if applies and re.search(os.environ.get('ONLY', ''), f.__name__)]


def check(description):
    t = Target(description)
    for f in checks_for(t):
        name = f'{t.name}: {f.__name__.replace("_", " ")}'
        try:
            f(t)
            line = f'ok\t{name}'
        except AssertionError as e:
            line = f'failed\t{name}\t{" ".join(str(e).split())[:1000]}'
        print(line + '\n', end='', flush=True)


with ThreadPoolExecutor(len(sys.argv)) as targets:
    list(targets.map(check, sys.argv[3:]))
