"""A MySQL client that logs in step by step, checks packet numbers, and shows responses packet by packet."""
import socket
import ssl
import struct

from pymysql._auth import scramble_caching_sha2, scramble_native_password

TLS, SESSION_TRACK, DEPRECATE_EOF = 1 << 11, 1 << 23, 1 << 24
NATIVE, SHA2 = b"mysql_native_password", b"caching_sha2_password"
# MySQL's hash of the password "pw".
IMPORTED = ("IDENTIFIED WITH caching_sha2_password AS 0x24412430303524114E7E5B717F3D423459045B286E6E156911"
            "4B5A5941573347504F6D7374594B7355636E6A65597755645A76414F336F317A712F76714F6F4C6E2E52302E42")


class Client:
    """Has been greeted. Like libmysqlclient, it claims capabilities whether or not they were offered."""

    def __init__(self, address, claims=0):
        self.socket = socket.socket(socket.AF_UNIX if isinstance(address, str) else socket.AF_INET)
        self.socket.settimeout(120)
        self.socket.connect(address)
        self.number, self.claims, self.certificate = 0, 0xFA209 | claims, None
        self.greeting = self.receive()
        if self.greeting[0] == 10:
            rest = self.greeting.split(b"\0", 1)[1]
            first, low, high, second = struct.unpack_from("<4x8sxH3xH11x12s", rest)
            self.salt, self.offered = first + second, low | high << 16

    def read(self, size):
        data = b""
        while len(data) < size:
            if not (more := self.socket.recv(size - len(data))):
                raise ConnectionResetError
            data += more
        return data

    def receive(self):
        head = self.read(4)
        assert head[3] == self.number % 256, f"packet number {head[3]} in place of {self.number}"
        self.number += 1
        return self.read(int.from_bytes(head[:3], "little"))

    def frame(self, body):
        self.number += 1
        return struct.pack("<I", len(body) | self.number - 1 << 24) + body

    def exchange(self, body):
        self.socket.sendall(self.frame(body))
        return self.receive()

    def head(self):
        return struct.pack("<IIB23x", self.claims, 1 << 24, 45)

    def request_tls(self):
        self.claims |= TLS
        return self.frame(self.head())

    def start_tls(self):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        self.socket.sendall(self.request_tls())
        self.socket = context.wrap_socket(self.socket, suppress_ragged_eofs=False)
        self.certificate = self.socket.getpeercert(binary_form=True)
        return self

    def proof(self, plugin, password):
        return (scramble_native_password if plugin == NATIVE else scramble_caching_sha2)(password, self.salt)

    def login_packet(self, user, password, plugin=NATIVE):
        proof = self.proof(plugin, password)
        return self.head() + b"%s\0%c%smain\0%s\0" % (user, len(proof), proof, plugin)

    def finish(self, packet, password):
        """Continues a login as MySQL's clients do by default. Returns 0, or the number of the error."""
        while packet[0] == 254:
            plugin, salt = packet[1:].split(b"\0", 1)
            self.salt = salt[:20]
            packet = self.exchange(self.proof(plugin, password))
        if packet == b"\1\4":
            if not self.certificate and self.socket.family != socket.AF_UNIX:
                return 2061  # "Authentication requires secure connection"
            packet = self.exchange(password + b"\0")
        self.ending = self.receive() if packet == b"\1\3" else packet
        return error_of(self.ending)

    def log_in(self, user, password, plugin=NATIVE):
        return self.finish(self.exchange(self.login_packet(user, password, plugin)), password)

    def change_user(self, user, plugin=NATIVE):
        """Returns the first response."""
        self.number = 0
        return self.exchange(b"\x11%s\0\0main\0\x2d\0%s\0" % (user, plugin))

    def response(self, command):
        """All packets of the response, without understanding them: they end where the next one's begin."""
        self.number = 0
        self.socket.sendall(self.frame(command) + b"\1\0\0\0\x09")  # COM_STATISTICS
        packets = []
        while True:
            head = self.read(4)
            packet = self.read(int.from_bytes(head[:3], "little"))
            if packet.startswith(b"Uptime: "):
                return packets
            packets.append(packet)
            assert head[3] == len(packets) % 256, "a packet is out of order"

    def value(self, sql):
        """The last value of a single row, read in the format that was negotiated."""
        packets = self.response(b"\3" + sql.encode())
        skipped = 1 + packets[0][0] + (not self.offered & self.claims & DEPRECATE_EOF)
        assert len(packets) == skipped + 2, packets
        row = packets[skipped]
        while len(row) > 1 + row[0]:
            row = row[1 + row[0]:]
        return row[1:].decode()


def error_of(packet):
    return struct.unpack_from("<H", packet, 1)[0] if packet[0] == 255 else 0
