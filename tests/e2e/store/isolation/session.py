"""A MySQL session at an isolation level, on drover or MariaDB."""
import os

import pymysql

PATIENCE = int(os.environ.get('E2E_PATIENCE', 1))
# OFF is REPEATABLE READ with innodb_snapshot_isolation = OFF.
LEVELS = {'RC': 'READ COMMITTED', 'OFF': 'REPEATABLE READ', 'RR': 'REPEATABLE READ', 'SER': 'SERIALIZABLE'}


class Failure(Exception):
    """The server did something that is not allowed."""


def require(condition, complaint):
    if not condition:
        raise Failure(complaint)


class Session:
    def __init__(self, port, database='main', user='root', password=''):
        self.port, self.message = port, ''
        self.connection = pymysql.connect(host='127.0.0.1', port=port, user=user, password=password,
                                          database=database, autocommit=True, read_timeout=60 * PATIENCE)
        self.is_mariadb = 'MariaDB' in self.connection.get_server_info()
        self.run('SET drover_read_consistency = linearizable')  # MariaDB rejects it

    def configure(self, level, lock_timeout_s):
        self.must(f'SET SESSION TRANSACTION ISOLATION LEVEL {LEVELS[level]}',
                  f'SET innodb_snapshot_isolation = {"OFF" if level == "OFF" else "ON"}',
                  f'SET innodb_lock_wait_timeout = {lock_timeout_s}')

    def run(self, sql):
        """Returns sorted rows ('1,10 2,20' or 'none'), affected rows ('ok 1') or an error ('error 1213')."""
        try:
            with self.connection.cursor() as cursor:
                count = cursor.execute(sql)
                self.rows, self.message = cursor.fetchall(), ''
                if not cursor.description:
                    return f'ok {count}'
                return ' '.join(sorted(','.join(map(str, row)) for row in self.rows)) or 'none'
        except pymysql.MySQLError as error:
            self.message = f' ({error.args[-1]})'
            return f'error {error.args[0]}'

    def must(self, *statements):
        """Returns the rows of the last statement."""
        for sql in statements:
            result = self.run(sql)
            require(not result.startswith('error'), f'{sql}: {result}{self.message}')
        return self.rows
