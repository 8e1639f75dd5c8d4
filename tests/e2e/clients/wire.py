"""A client of the MySQL protocol that reads a result only as far as it is told to."""
import socket
import struct
import zlib


class Wire:
    def __init__(self, port, compress=False, capabilities=0):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=120)
        self.file = self.socket.makefile("rb")
        self.compressed, self.unpacked, self.at = False, b"", 0
        self.id = struct.unpack_from("<I", self.packet().split(b"\0", 1)[1])[0]
        self.send(struct.pack("<IIB23x", 0xB8209 | 0x20 * compress | capabilities, 1 << 24, 45) +
                  b"root\0\0main\0mysql_native_password\0", 1)
        assert self.packet()[0] == 0, "root cannot log in"
        self.compressed = compress

    def close(self):
        self.file.close()
        self.socket.close()

    def send(self, body, number=0):
        data = struct.pack("<I", len(body) | number << 24) + body
        self.socket.sendall(struct.pack("<I3x", len(data)) + data if self.compressed else data)

    def raw(self, n):
        data = self.file.read(n)
        if len(data) < n:
            raise ConnectionResetError
        return data

    def read(self, n):
        if not self.compressed:
            return self.raw(n)
        while len(self.unpacked) - self.at < n:
            head = self.raw(7)
            frame = self.raw(int.from_bytes(head[:3], "little"))
            self.unpacked = self.unpacked[self.at:] + (zlib.decompress(frame) if any(head[4:]) else frame)
            self.at = 0
        self.at += n
        return self.unpacked[self.at - n:self.at]

    def packet(self):
        return self.read(int.from_bytes(self.read(4)[:3], "little"))

    def rows(self):
        """Returns the packets up to an end, and that: "end", "closed" or the number of an error."""
        rows = []
        try:
            while True:
                p = self.packet()
                if p[0] == 255:
                    return rows, struct.unpack_from("<H", p, 1)[0]
                if p[0] == 254 and len(p) < 9:
                    self.status = struct.unpack_from("<H", p, 3)[0]
                    return rows, "end"
                rows.append(p)
        except ConnectionResetError:
            return rows, "closed"

    def begin(self, sql):
        """Sends a query and reads its columns; returns as the second value of rows()."""
        self.send(b"\3" + sql.encode())
        return self.rows()[1]

    def do(self, sql):
        self.send(b"\3" + sql.encode())
        answer = self.packet()
        assert answer[0] == 0, answer

    def execute(self, sql, cursor=False):
        """As begin(), for a prepared statement without parameters."""
        self.send(b"\x16" + sql.encode())
        self.statement = self.rows()[0][0][1:5]
        self.send(b"\x17" + self.statement + struct.pack("<BI", cursor, 1))
        return self.rows()[1]

    def fetch(self, n):
        """Returns rows of the cursor, and whether they are its last."""
        self.send(b"\x1c" + self.statement + struct.pack("<I", n))
        return self.rows()[0], bool(self.status & 0x80)
