"""Prints the packets with which a server answers a prepared CALL that has OUT parameters.

    out_values.py PORT
"""
import struct
import sys

import pymysql
from pymysql.constants import CLIENT

MORE_RESULTS, OUT_PARAMS = 8, 4096


def connect(flags=CLIENT.PS_MULTI_RESULTS, **options):
    return pymysql.connect(host='127.0.0.1', port=int(sys.argv[1]), user='root', autocommit=True,
                           client_flag=flags, **options)


def ask(c, sql):
    with c.cursor() as cursor:
        try:
            cursor.execute(sql)
            print(sql, cursor.fetchall())
        except pymysql.MySQLError as e:
            print(sql, e.args[0])


def end(packet):
    status = struct.unpack('<H', packet._data[3:5])[0]
    print('end with the values' if status & OUT_PARAMS else 'end', status & MORE_RESULTS)
    return status & MORE_RESULTS


def result(c):
    """Is there another one?"""
    first = c._read_packet()
    if first._data[0] == 0:
        return end(first)
    for _ in range(first._data[0]):
        column = c._read_packet(pymysql.protocol.FieldDescriptorPacket)
        print('column', column.name, column.type_code, column.flags & 32)
    end(c._read_packet())
    while (row := c._read_packet())._data[0] != 0xfe:
        print('row', row._data)
    return end(row)


def call(c, sql, *numbers):
    print(sql)
    c._execute_command(0x16, sql)
    prepared = c._read_packet()._data
    for n in struct.unpack('<HH', prepared[5:9]):
        for _ in range(n + 1 if n else 0):
            c._read_packet()
    values = bytes((len(numbers) + 7) // 8) + b'\1' + b'\3\0' * len(numbers)
    c._execute_command(0x17, prepared[1:5] + struct.pack('<BI', 0, 1) + values
                       + struct.pack(f'<{len(numbers)}i', *numbers))
    try:
        while result(c):
            pass
    except pymysql.MySQLError as e:
        print('error', e.args[0])


c = connect()
for sql in (
        'CREATE DATABASE called CHARACTER SET utf8mb4', 'USE called',
        'CREATE PROCEDURE twice(INOUT n INT) SET n = 2 * n',
        'CREATE PROCEDURE several(a INT, OUT b VARCHAR(9), INOUT c INT) '
        "BEGIN SELECT 'own' AS r; SET b = CONCAT('é', a); CALL twice(c); END",
        'CREATE PROCEDURE types(OUT a DECIMAL(7, 2), OUT b DATETIME, OUT c DOUBLE, OUT d BIGINT UNSIGNED, '
        'OUT e INT, OUT f VARBINARY(3), OUT g DECIMAL(30, 1), OUT h DATE) '
        "SET a = -1.5, b = '2024-05-06 07:08:09', c = 0.25, d = 18446744073709551615, f = x'ff00', "
        "g = -12345678901234567890123.4, h = '2024-05-06'",
        "CREATE PROCEDURE fails(OUT a INT) BEGIN SET a = 1; SIGNAL SQLSTATE '45000'; END"):
    ask(c, sql)
call(c, 'CALL several(?, ?, ?)', 1, 2, 3)
call(c, 'CALL several(4, @b, ?)', 5)
call(c, 'CALL types(?, ?, ?, ?, ?, ?, ?, ?)', *range(8))
call(c, 'CALL several(?, @b, @c)', 6)
call(c, 'CALL fails(?)', 0)
call(connect(charset='latin1'), 'CALL called.several(?, ?, ?)', 1, 2, 3)
call(connect(flags=0), 'CALL called.twice(?)', 1)
for sql in ("PREPARE s FROM 'CALL twice(?)'", 'SET @n = 21', 'EXECUTE s USING @n', 'SELECT @n, @b',
            'EXECUTE s USING 5', 'DROP DATABASE called'):
    ask(c, sql)
