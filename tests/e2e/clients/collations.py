"""Prints the lines "COLLATION DIGEST..." of a file with the digests of what a server makes of random strings.

Usage: collations.py FILE PORT [MARIADB-PORT]. With MySQL and MariaDB (for uca1400) it records them.
Their indexes miss rows of LIKE where two letters count as one, so their table has none.
"""
import random
import sys
import zlib

from round_trip import Client, query

PIECES = [*'aAbcCdDeghHiIjlLnoOsuUvwyYzZ1 -_', *'äÄåæáàâăąçčćđðéěęėğıİíłľñňöÖøõőóœřßšşśþüÜűúůýžźżĉơư·',
          *'аАеёЁийїαάΣςאبپ', *'ch Ch cH CH ll aa Aa aA ae oe ue ss cs dz dzs ccs ddzs gy sz th'.split()]
UNICODE = ['a\u030a', 'o\u0308', 'c\u030c', 'и\u0306', 'เก', 'ก', '語', '😀', '🫠', 'ẞ', '\u00ad', '\t']
CODECS = {'latin1': 'cp1252', 'koi8r': 'koi8_r', 'utf8mb3': 'utf8', 'utf8mb4': 'utf8'}
QUERIES = ['SELECT id FROM t ORDER BY s, id',
           'SELECT MIN(id), COUNT(*) FROM t GROUP BY s ORDER BY 1',
           'SELECT id FROM u ORDER BY id',
           "SELECT id FROM t WHERE s = 'I' OR s = 'aa' OR s BETWEEN 'h' AND 'i' OR s > 'z' ORDER BY id",
           ' UNION ALL '.join(f"SELECT {i}, id FROM t WHERE s LIKE '{start}%'"
                              for i, start in enumerate(['c', 'ch', 'a', 'I', 'l', 'dz'])) + ' ORDER BY 1, 2',
           "SELECT LENGTH(g) - LENGTH(REPLACE(g, ',', '')) FROM (SELECT GROUP_CONCAT(DISTINCT s) g FROM t) x"]


def strings(charset):
    codec, dice = CODECS.get(charset, charset), random.Random(1)
    pieces = [x for x in PIECES + UNICODE * (charset == 'utf8mb4') if x.encode(codec, 'ignore')]
    return pieces + [''.join(dice.choices(pieces, k=dice.randint(2, 3))) for _ in range(200)]


def digests(client, collation, key):
    values = ','.join(f"({i}, '{s}')" for i, s in enumerate(strings(collation.split('_')[0])))
    for table, keys in ('t', key), ('u', ', UNIQUE (s)'):
        query(client, f'CREATE TABLE {table} (id INT PRIMARY KEY, s VARCHAR(40) COLLATE {collation}{keys})')
        query(client, f'INSERT IGNORE INTO {table} VALUES {values}')
    found = [f'{zlib.crc32(repr(query(client, sql)).encode()):08x}' for sql in QUERIES]
    query(client, 'DROP TABLE t, u')
    return found


def main():
    clients = [Client(int(port)) for port in sys.argv[2:]]
    for client in clients:
        for sql in 'CREATE DATABASE dumps_sorted', 'USE dumps_sorted', 'SET group_concat_max_len = 99999':
            query(client, sql)
    for line in open(sys.argv[1]):
        name = line.split()[0]
        print(name, *digests(clients[-('uca1400' in name)], name, ', KEY (s)' * (len(clients) == 1)))
    for client in clients:
        query(client, 'DROP DATABASE dumps_sorted')


main()
