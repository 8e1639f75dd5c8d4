"""Runs the statements of tests/data/mysql/first_release.txt, and prints those with other results.

    first_release.py PORT FILE old|new

`old` expects the results of release 0.1.0, `new` the corrected ones where the file has them.
"""
import sys

import pymysql


def text(value):
    if isinstance(value, bytes):
        return value.decode(errors='backslashreplace')
    return 'NULL' if value is None else value.replace('\n', '\\n')


def result(cursor, sql):
    try:
        cursor.execute(sql)
    except pymysql.MySQLError as e:
        return f'error {e.args[0]}'
    if not cursor.description:
        return 'ok'
    return '; '.join(', '.join(text(v) or "''" for v in row) for row in cursor.fetchall()) or 'no rows'


def cases(path, marks):
    found = []
    for line in open(path, encoding='utf-8').read().splitlines():
        if line[:2] in marks:
            found[-1][1] = line[2:]
        elif line and line[:2] not in ('# ', '! '):
            found.append([line, 'ok'])
    return found


def main():
    cursor = pymysql.connect(host='127.0.0.1', port=int(sys.argv[1]), user='root', database='main',
                             autocommit=True, conv={}).cursor()
    everything = cases(sys.argv[2], ['> '] if sys.argv[3] == 'old' else ['> ', '! '])
    for sql, wanted in everything:
        got = result(cursor, sql)
        if got != wanted:
            print(f'{sql}\n  wanted {wanted}\n  got    {got}')
    print('ran', len(everything))


if __name__ == '__main__':
    main()
