"""As much of the MySQL protocol as is needed to pass commands on and to understand their responses."""
import contextlib
import dataclasses
import hashlib
import io
import re
import socket
import struct

QUIT, INIT_DB, QUERY, FIELD_LIST, STATISTICS, CHANGE_USER = 1, 2, 3, 4, 9, 17
PREPARE, EXECUTE, LONG_DATA, CLOSE, RESET, SET_OPTION, FETCH, RESET_CONNECTION = *range(22, 29), 31
IN_TRANSACTION, MORE_RESULTS, CURSOR_EXISTS = 1, 8, 64
# Without TLS, compression, attributes, session tracking and CLIENT_DEPRECATE_EOF.
CAPABILITIES, WITH_DATABASE, PLUGIN_AUTH = 0xFF7DF, 8, 1 << 19
PLUGIN = b"mysql_native_password\0"
LARGEST_PACKET = 0xFFFFFF
TYPES = {1: "TINYINT", 2: "SMALLINT", 3: "INT", 4: "FLOAT", 5: "DOUBLE", 6: "NULL", 7: "TIMESTAMP",
         8: "BIGINT", 9: "MEDIUMINT", 10: "DATE", 11: "TIME", 12: "DATETIME", 13: "YEAR", 15: "VARCHAR",
         16: "BIT", 245: "JSON", 246: "DECIMAL", 249: "TEXT", 250: "TEXT", 251: "TEXT", 252: "TEXT",
         253: "VARCHAR", 254: "CHAR", 255: "GEOMETRY"}
NUMBERS = {"TINYINT": "b", "SMALLINT": "h", "YEAR": "h", "INT": "i", "MEDIUMINT": "i", "BIGINT": "q",
           "FLOAT": "f", "DOUBLE": "d"}


def scramble(password, nonce):
    first = hashlib.sha1(password.encode()).digest()
    mask = hashlib.sha1(nonce + hashlib.sha1(first).digest()).digest()
    return bytes(a ^ b for a, b in zip(first, mask)) if password else b""


class Reader(io.BytesIO):
    def unpack(self, layout):
        return struct.unpack("<" + layout, self.read(struct.calcsize("<" + layout)))

    def fixed(self, size):
        return int.from_bytes(self.read(size), "little")

    def number(self):
        first = self.read(1)[0]
        return first if first < 251 else None if first == 251 else self.fixed((2, 3, 8)[first - 252])

    def string(self):
        size = self.number()
        return None if size is None else self.read(size)

    def terminated(self):
        return self.read(self.getvalue().index(0, self.tell()) - self.tell() + 1)[:-1]

    def value(self, kind, unsigned):
        """A value of the binary protocol, as a number or as bytes."""
        if kind in NUMBERS:
            return self.unpack(NUMBERS[kind].upper() if unsigned and "INT" in kind else NUMBERS[kind])[0]
        data = None if kind == "NULL" else self.string()
        if kind in ("DATE", "DATETIME", "TIMESTAMP"):
            return b"%04d-%02d-%02d %02d:%02d:%02d.%06d" % struct.unpack("<H5BI", data.ljust(11, b"\0"))
        if kind == "TIME":
            negative, *parts = struct.unpack("<BI3BI", data.ljust(12, b"\0"))
            return b"-" * negative + b"%d %02d:%02d:%02d.%06d" % tuple(parts)
        return data


class Column:
    def __init__(self, packet):
        reader = Reader(packet)
        _, self.database, _, self.table, self.name, _ = (reader.string() for _ in range(6))
        charset, kind, flags, self.scale = reader.unpack("xH4xBHB")
        self.kind, self.unsigned, self.binary = TYPES[kind], bool(flags & 32), charset == 63


@dataclasses.dataclass
class Result:
    error: int = 0
    message: str = ""
    count: int = 0  # of changed rows, or of a prepared statement's parameters
    id: int = 0
    status: int = 0
    columns: list = ()
    rows: list = ()


class Channel:
    """Raises ConnectionError once the other side has closed."""

    def __init__(self, connected):
        self.socket, self.file, self.sequence = connected, connected.makefile("rb"), 0

    def close(self):
        self.file.close()
        self.socket.close()

    def receive(self):
        head = self.file.read(4)
        size = int.from_bytes(head[:3], "little")
        packet = self.file.read(size)
        if len(head) + len(packet) < 4 + size:
            raise ConnectionResetError
        self.sequence = head[3] + 1
        return packet + Channel.receive(self) if size == LARGEST_PACKET else packet

    def send(self, *packets):
        data = bytearray()
        for packet in packets:
            for at in range(0, len(packet) + 1, LARGEST_PACKET):
                part = packet[at:at + LARGEST_PACKET]
                data += struct.pack("<I", len(part) | self.sequence % 256 << 24) + part
                self.sequence += 1
        self.socket.sendall(data)


class Server(Channel):
    """A connection to a Unix socket. `packets` holds the last response, without requests for files."""

    def __init__(self, path):
        super().__init__(socket.socket(socket.AF_UNIX))
        self.socket.connect(str(path))
        self.packets, self.status = [], 0
        greeting = Reader(self.receive()[1:])
        self.version = greeting.terminated()
        self.id, first, self.charset, second = greeting.unpack("I8s3xB15x12s")
        self.nonce = first + second

    def receive(self):
        self.packets.append(super().receive())
        return self.packets[-1]

    def log_in(self, user, password, database, capabilities=CAPABILITIES, charset=255):
        proof = scramble(password, self.nonce)
        self.send(struct.pack("<IIB23x", capabilities | WITH_DATABASE | PLUGIN_AUTH, 1 << 30, charset) +
                  b"%s\0%c%s%s\0" % (user, len(proof), proof, database) + PLUGIN)
        packet = self.receive()
        if packet[0] == 254:
            self.send(scramble(password, packet[-21:-1]))
            packet = self.receive()
        self.packets = [packet]
        return [self.ending(packet)]

    def begin(self, command):
        self.sequence, self.packets = 0, []
        with contextlib.suppress(ConnectionError):  # results() reports it
            self.send(command)

    def query(self, sql):
        self.begin(bytes([QUERY]) + sql)
        return self.results(QUERY)[0]

    def results(self, code, read_file=None, cursor_columns=()):
        """Reads the response to a command. `read_file` turns a request for a file into its packets."""
        try:
            results = [self.result(code, read_file, cursor_columns)]
            while results[-1].status & MORE_RESULTS:
                results.append(self.result(code, read_file, cursor_columns))
            return results
        except ConnectionError:
            self.packets = [struct.pack("<BH", 255, 2013) + b"#HY000The server has closed the connection"]
            return [self.ending(self.packets[0])]

    def result(self, code, read_file, cursor_columns):
        if code == FETCH:
            return self.rows(cursor_columns, binary=True)
        if code == FIELD_LIST:
            return self.columns()
        packet = self.receive()
        if packet[0] == 251:
            self.send(*read_file(self.packets.pop()), b"")
            packet = self.receive()
        if code == STATISTICS:
            return Result()
        if code == PREPARE and packet[0] == 0:
            columns, parameters = struct.unpack_from("<HH", packet, 5)
            for _ in filter(None, (parameters, columns)):
                self.columns()
            return Result(count=parameters)
        if packet[0] in (0, 254, 255):
            return self.ending(packet)
        head = self.columns()
        return head if head.error or head.status & CURSOR_EXISTS else self.rows(head.columns, code == EXECUTE)

    def ending(self, packet):
        reader = Reader(packet[1:])
        if packet[0] == 255:
            return Result(error=reader.fixed(2), message=re.sub(r"\s+", " ", packet[9:].decode("latin1")))
        counts = {"count": reader.number(), "id": reader.number()} if packet[0] == 0 else {}
        self.status, = reader.unpack("H" if counts else "2xH")
        return Result(status=self.status, **counts)

    def until_ending(self, decode):
        items = []
        while (packet := self.receive())[0] != 255 and (packet[0] != 254 or len(packet) >= 9):
            items.append(decode(packet))
        return self.ending(packet), items

    def columns(self):
        result, result.columns = self.until_ending(Column)
        return result

    def rows(self, columns, binary):
        def decode(packet):
            reader = Reader(packet)
            if not binary:
                return tuple(reader.string() for _ in columns)
            nulls = reader.fixed(1 + (len(columns) + 9) // 8) >> 10
            return tuple(None if nulls >> i & 1 else reader.value(column.kind, column.unsigned)
                         for i, column in enumerate(columns))

        result, result.rows = self.until_ending(decode)
        result.columns = columns
        return result
