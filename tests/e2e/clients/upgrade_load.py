"""Load for a rolling upgrade: clients at every node that keep track of what was acknowledged.

    upgrade_load.py BASE_PORT DIRECTORY NAMESPACE USER...

MySQL clients move money between accounts and log each transfer in the same transaction. HTTP clients
insert into the users' own tables in NAMESPACE. Each acknowledged write appends a line to DIRECTORY/mysqlN
or httpN, where N is the node. When DIRECTORY/stop appears, every node is checked. Each violation is
printed, and so is each error that a restart or a conflict does not explain.
"""
import base64
import http.client
import itertools
import json
import os
import random
import sys
import threading
import time

import pymysql

BASE, DIRECTORY, NAMESPACE, USERS = int(sys.argv[1]), sys.argv[2], sys.argv[3], sys.argv[4:]
NODES, ACCOUNTS, OPENING_BALANCE = (1, 2, 3), 20, 100
DEADLINE = time.monotonic() + 900
LEVELS = ('READ COMMITTED', 'REPEATABLE READ', 'SERIALIZABLE', 'REPEATABLE READ')
# The errors that the manual tells clients to retry.
MYSQL_RETRY = (1205, 1213, 1290, 2003, 2006, 2013)
HTTP_RETRY = ('CONFLICT', 'NO_LEADER', 'TIMEOUT', 'TOO_MANY_REQUESTS', 'UNKNOWN_OUTCOME')


def connect(node):
    return pymysql.connect(host='127.0.0.1', port=BASE + 4 * node - 1, user='root', database='main',
                           read_timeout=60)


def post(node, user, sql):
    connection = http.client.HTTPConnection('127.0.0.1', BASE + 4 * node - 2, timeout=60)
    try:
        connection.request('POST', '/v1/api/sql', json.dumps({'sql': sql, 'namespace_id': NAMESPACE}), {
            'Authorization': 'Basic ' + base64.b64encode(f'{user}:{user}-password'.encode()).decode(),
            'X-Drover-Read': 'linearizable'})
        return json.load(connection.getresponse())
    finally:
        connection.close()


def transfer(node, key):
    source, target = random.Random(key).sample(range(ACCOUNTS), 2)
    with connect(node) as connection, connection.cursor() as cursor:
        cursor.execute(f'SET TRANSACTION ISOLATION LEVEL {LEVELS[key % len(LEVELS)]}')
        cursor.execute('UPDATE accounts SET balance = balance - 0.25 WHERE id = %s', source)
        cursor.execute('UPDATE accounts SET balance = balance + 0.25 WHERE id = %s', target)
        cursor.execute('INSERT INTO transfers VALUES (%s, %s, %s)', (key, source, target))
        connection.commit()
    return True


def add_note(node, key):
    response = post(node, USERS[key % len(USERS)], f'INSERT INTO notes VALUES({key})')
    if response['status'] != 'success' and response['error']['code'] not in HTTP_RETRY:
        print(f'node {node}: {response}', flush=True)
    return response['status'] == 'success'


def repeat(name, write, node):
    with open(f'{DIRECTORY}/{name}{node}', 'w', buffering=1) as log:
        for key in itertools.count(node, len(NODES)):
            if os.path.exists(f'{DIRECTORY}/stop') or time.monotonic() > DEADLINE:
                return
            try:
                if write(node, key):
                    print(key, file=log)
            except pymysql.MySQLError as error:
                if error.args[0] not in MYSQL_RETRY and 'Outcome unknown' not in str(error):
                    print(f'node {node}: {error!r}', flush=True)
            except (OSError, http.client.HTTPException):
                pass  # The node restarts; such a write may or may not be there.
            time.sleep(0.1)


def acknowledged(name):
    keys = set()
    for node in NODES:
        with open(f'{DIRECTORY}/{name}{node}') as log:
            keys.update(int(line) for line in log)
    return keys


def check(node):
    notes = {int(row[0]) for user in USERS
             for row in post(node, user, 'SELECT id FROM notes')['results'][0]['rows']}
    with connect(node) as connection, connection.cursor() as cursor:
        cursor.execute('SELECT id, source, target FROM transfers')
        transfers = cursor.fetchall()
        cursor.execute('SELECT id, balance * 4 FROM accounts')
        quarters = dict(cursor.fetchall())
    expected = dict.fromkeys(range(ACCOUNTS), 4 * OPENING_BALANCE)
    for _, source, target in transfers:
        expected[source] -= 1
        expected[target] += 1
    for what, wrong in (('lost notes', acknowledged('http') - notes),
                        ('lost transfers', acknowledged('mysql') - {row[0] for row in transfers}),
                        ('wrong balances', {i for i in expected if quarters[i] != expected[i]})):
        if wrong:
            print(f'node {node}: {what}: {sorted(wrong)}')


threads = [threading.Thread(target=repeat, args=(name, write, node))
           for name, write in (('mysql', transfer), ('http', add_note)) for node in NODES]
for thread in threads:
    thread.start()
for thread in threads:
    thread.join()
for node in NODES:
    check(node)
print('checked')
