"""A DNS server on 127.0.0.1 that answers every SRV query with one host and these ports.

  srv_dns.py HOST PORT...
"""
import socket
import struct
import sys

SRV = 33
target = b"".join(bytes([len(label)]) + label.encode() for label in sys.argv[1].split(".")) + b"\0"
server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
server.bind(("127.0.0.1", 53))
print("ready", flush=True)
while True:
    query, client = server.recvfrom(512)
    question = query[12:query.index(0, 12) + 5]
    ports = sys.argv[2:] if struct.unpack(">H", question[-4:-2])[0] == SRV else []
    records = [struct.pack(">HHHIHHHH", 0xC00C, SRV, 1, 60, 6 + len(target), 0, 0, int(port)) + target
               for port in ports]
    header = query[:2] + struct.pack(">HHHHH", 0x8580, 1, len(records), 0, 0)
    server.sendto(header + question + b"".join(records), client)
