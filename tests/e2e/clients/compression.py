"""Compressed connections whose clients number the packets inside the frames in their own ways."""
import struct
import sys
import zlib

from cluster import check
from wire import Wire

FRAME_MAX = 0xFFFFFF


class Framed(Wire):
    """Counts frames as the protocol demands, and gives packets the numbers of `numbering`."""

    def __init__(self, port, numbering):
        self.numbering, self.frame, self.packets = numbering, 0, 0
        super().__init__(port, compress=True, capabilities=0x80)  # CLIENT_LOCAL_FILES

    def put(self, body):
        data = b""
        for at in range(0, len(body) + 1, FRAME_MAX):
            part = body[at:at + FRAME_MAX]
            data += struct.pack("<I", len(part) | self.numbering(self.packets) % 256 << 24) + part
            self.packets += 1
        for at in range(0, len(data), FRAME_MAX):
            part = data[at:at + FRAME_MAX]
            packed = zlib.compress(part, 1)
            head = struct.pack("<I", len(packed) | self.frame % 256 << 24) + len(part).to_bytes(3, "little")
            self.socket.sendall(head + packed)
            self.frame += 1

    def get(self):
        """Returns a response of one frame, which must be numbered as MySQL does."""
        head = self.raw(7)
        data = self.raw(int.from_bytes(head[:3], "little"))
        data = zlib.decompress(data) if any(head[4:]) else data
        assert head[3] == data[3] == self.frame % 256, (head, data[:80], self.frame)
        self.frame += 1
        return data[4:]

    def query(self, sql):
        self.frame = self.packets = 0
        self.put(b"\3" + sql)
        return self.get()

    def load(self, parts):
        assert self.query(b"LOAD DATA LOCAL INFILE 'f' INTO TABLE framed")[0] == 0xFB
        for part in *parts, b"":
            self.put(part)
        return self.get()


port = int(sys.argv[3]) + 3
plain = Wire(port)
plain.do("SET GLOBAL local_infile = 1")
plain.do("CREATE TABLE framed (n INT)")
parts = [b"2", b"\n"] * 200  # the numbers wrap around
# MySqlConnector does not count the packets that it receives, so its file begins with packet 1.
numberings = {"of sent packets": lambda n: n, "that are all 0": lambda n: 0, "from 7": lambda n: 7 + n}
for name, numbering in numberings.items():
    wire = Framed(port, numbering)
    check(f"a query with numbers {name}", wire.query(b"INSERT INTO framed VALUES (1)")[:2], b"\0\1")
    check(f"LOAD DATA LOCAL with numbers {name}", wire.load(parts)[:2], b"\0\xc8")
    wire.close()

wire = Framed(port, lambda n: 0)
for size in FRAME_MAX - 4, FRAME_MAX, FRAME_MAX + 1:
    sql = b"INSERT INTO framed VALUES (4)".ljust(size - 1)
    check(f"a packet of {size} bytes", wire.query(sql)[:2], b"\0\1")
check("a packet beyond the limit is an error", wire.query(b" " * (FRAME_MAX + 100))[:3],
      struct.pack("<BH", 0xFF, 1153))

plain.send(b"\3DO 1", 1)
check("without compression, a wrong number is still an error", plain.rows()[1], 1156)
