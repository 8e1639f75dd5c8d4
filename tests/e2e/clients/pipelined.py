"""Sends requests without waiting for the answers to those before: pipelined.py PORT.

Prints the number of answers. A server that leaves a request for its next round needs a second for each
pair, so it runs into the caller's deadline."""
import socket
import struct
import sys


def packet(number, body):
    return struct.pack('<I', len(body))[:3] + bytes([number]) + body


def read(f):
    head = f.read(4)
    return f.read(int.from_bytes(head[:3], 'little'))


s = socket.create_connection(('127.0.0.1', int(sys.argv[1])))
f = s.makefile('rb')
read(f)
s.sendall(packet(1, struct.pack('<IIB23x', 0x88201, 1 << 24, 45) + b'root\0\0mysql_native_password\0'))
assert read(f)[0] == 0, 'root cannot log in'
answers = 0
for _ in range(500):
    s.sendall(packet(0, b'\3SELECT 1') * 2)
    for _ in range(2 * 5):  # columns, a column, the end of them, a row, the end of these
        answers += read(f) == b'\0011'
print(answers)
