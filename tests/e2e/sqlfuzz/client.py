"""A MySQL client for text and prepared statements. PyMySQL has no prepared statements."""
import collections
import decimal
import hashlib
import socket
import struct

# `error` is 0 or MySQL's number. A statement without a result set has one row: the rows affected.
Result = collections.namedtuple('Result', 'error rows message', defaults=((), ''))

INTEGERS = {1: 1, 2: 2, 13: 2, 3: 4, 9: 4, 8: 8}  # type: bytes
FLOAT, DOUBLE, TIMESTAMP, DATE, TIME, DATETIME = 4, 5, 7, 10, 11, 12


class Packet:
    def __init__(self, data):
        self.data, self.at = data, 0

    def take(self, n):
        self.at += n
        return self.data[self.at - n:self.at]

    def length(self):
        first = self.take(1)[0]
        if first <= 251:
            return None if first == 251 else first
        return int.from_bytes(self.take({252: 2, 253: 3, 254: 8}[first]), 'little')

    def string(self):
        n = self.length()
        return None if n is None else self.take(n)


def shown(value, kind):
    """The last digits of a double depend on the math library and on the order of a sum."""
    if value is None:
        return None
    if kind in (FLOAT, DOUBLE):
        return f'{float(value) + 0.0:.{6 if kind == FLOAT else 12}g}'
    return value.decode(errors='backslashreplace')


def binary_value(packet, kind, flags):
    if kind in INTEGERS:
        return str(int.from_bytes(packet.take(INTEGERS[kind]), 'little', signed=not flags & 32))
    if kind == FLOAT:
        return shown(struct.unpack('<f', packet.take(4))[0], kind)
    if kind == DOUBLE:
        return shown(struct.unpack('<d', packet.take(8))[0], kind)
    data = packet.string()
    if kind == TIME:
        sign, days, hours, *rest = struct.unpack('<BIBBBI', data.ljust(12, b'\0'))
        return '%s%d:%02d:%02d.%06d' % ('-' * sign, days * 24 + hours, *rest)
    if kind in (TIMESTAMP, DATE, DATETIME):
        return '%04d-%02d-%02d %02d:%02d:%02d.%06d' % struct.unpack('<HBBBBBI', data.ljust(11, b'\0'))
    return shown(data, kind)


def encode(value):
    """Returns a parameter's type and bytes."""
    if value is None:
        return 6, b''
    if isinstance(value, int) and -2**63 <= value < 2**64:
        return 0x8008 if value >= 2**63 else 8, (value % 2**64).to_bytes(8, 'little')
    if isinstance(value, float):
        return DOUBLE, struct.pack('<d', value)
    if isinstance(value, (int, decimal.Decimal)):
        kind, data = 246, f'{decimal.Decimal(value):f}'.encode()
    else:
        kind, data = (252, value) if isinstance(value, bytes) else (253, value.encode())
    return kind, struct.pack('<BH', 252, len(data)) + data


def scramble(password, nonce):
    """For mysql_native_password."""
    once = hashlib.sha1(password.encode()).digest()
    mask = hashlib.sha1(nonce + hashlib.sha1(once).digest()).digest()
    return bytes(a ^ b for a, b in zip(once, mask)) if password else b''


class Client:
    def __init__(self, port, user='root', password=''):
        self.socket = socket.create_connection(('127.0.0.1', port), timeout=120)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.input = self.socket.makefile('rb')
        self.insert_id, self.info = 0, ''  # of the last OK packet
        self.columns = []  # the last result's or prepared statement's definitions, as packets
        greeting = self.receive().partition(b'\0')[2]
        proof = scramble(password, greeting[4:12] + greeting[31:43])
        method = b'mysql_native_password' if password else b'caching_sha2_password'
        self.send(struct.pack('<IIB23x', 0x8a205, 1 << 24, 45) +
                  b'%s\0%c%s%s\0' % (user.encode(), len(proof), proof, method), 1)
        reply = self.receive()
        if reply[0] == 0xfe:
            self.send(scramble(password, reply[-21:-1]), 3)
            reply = self.receive()
        if reply[0]:
            raise ConnectionError(reply)

    def send(self, data, sequence=0):
        self.socket.sendall(struct.pack('<I', len(data) | sequence << 24) + data)

    def receive(self):
        header = self.input.read(4)
        if not header:
            raise ConnectionError('the server closed the connection')
        return self.input.read(int.from_bytes(header[:3], 'little'))

    def until_end(self):
        packets = []
        while not ((data := self.receive())[0] == 0xfe and len(data) < 9):
            packets.append(data)
            if data[0] == 0xff:
                break
        return packets

    def result(self, first, binary):
        self.columns = []
        if first[0] == 0xff:
            return Result(int.from_bytes(first[1:3], 'little'), (), first[9:].decode(errors='replace'))
        if first[0] == 0:
            packet = Packet(first[1:])
            changed, self.insert_id = packet.length(), packet.length()
            self.info = packet.data[packet.at + 5:].decode(errors='replace')  # after status, warnings, length
            return Result(0, [(str(changed),)])
        self.columns = self.until_end()
        columns = [struct.unpack('<BH', data[-6:-3]) for data in self.columns]
        rows = []
        for data in self.until_end():
            if data[0] == 0xff:
                return self.result(data, binary)
            packet = Packet(data)
            if binary:
                nulls = int.from_bytes(packet.take(1 + (len(columns) + 9) // 8), 'little') >> 10
                rows.append(tuple(None if nulls >> i & 1 else binary_value(packet, *column)
                                  for i, column in enumerate(columns)))
            else:
                rows.append(tuple(shown(packet.string(), kind) for kind, _ in columns))
        return Result(0, rows)

    def prepare(self, sql):
        """Returns the statement's handle, or a Result with the error."""
        self.send(b'\x16' + sql.encode())
        first = self.receive()
        if first[0] == 0xff:
            return self.result(first, False)
        columns, parameters = struct.unpack('<HH', first[5:9])
        if parameters:
            self.until_end()
        self.columns = self.until_end() if columns else []
        return first[1:5]

    def execute(self, handle, parameters):
        request = b'\x17' + handle + b'\0\1\0\0\0'
        if parameters:
            kinds, values = zip(*map(encode, parameters))
            nulls = sum(1 << i for i, value in enumerate(parameters) if value is None)
            request += nulls.to_bytes((len(kinds) + 7) // 8, 'little')
            request += struct.pack(f'<B{len(kinds)}H', 1, *kinds) + b''.join(values)
        self.send(request)
        return self.result(self.receive(), True)

    def deallocate(self, handle):
        self.send(b'\x19' + handle)

    def run(self, sql, parameters=None):
        """With a list of parameters, even an empty one, the statement is prepared."""
        if parameters is None:
            self.send(b'\x03' + sql.encode())
            return self.result(self.receive(), False)
        handle = self.prepare(sql)
        if isinstance(handle, Result):
            return handle
        result = self.execute(handle, parameters)
        self.deallocate(handle)
        return result

    def require(self, sql):
        """Returns the rows of a statement that must succeed."""
        result = self.run(sql)
        if result.error:
            raise RuntimeError(f'error {result.error}, {result.message}: {sql[:1000]}')
        return result.rows
