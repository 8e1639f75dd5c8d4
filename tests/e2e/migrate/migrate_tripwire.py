"""Runs a command behind a proxy for a MySQL server, which disturbs one of its statements.

usage: migrate_tripwire.py PORT SERVER_PORT PATTERNS FAULT SCRIPT COMMAND...

PATTERNS are regular expressions, separated by ' => ', that statements must match in this order. At the
last one the shell SCRIPT runs, and FAULT happens:

  before  nothing else; the statement waits for the script
  during  the script runs after 4 MiB of the result
  unsent  the connection ends before the statement
  unseen  the connection ends in place of the response
  kill    the command is killed in place of the response

The exit code is the command's, or 90 if the statement never came or the script failed.
"""
import contextlib
import re
import socket
import subprocess
import sys
import threading

port, server_port, patterns, fault, script = sys.argv[1:6]
patterns = patterns.encode().split(b' => ')
tripped = threading.Event()


def trip():
    """Returns whether the connection continues."""
    if subprocess.run(['bash', '-c', script], stdout=sys.stderr).returncode == 0:
        tripped.set()
    if fault == 'kill':
        command.kill()
        command.wait()
    return fault in ('before', 'during')


class Connection:
    def __init__(self, client):
        self.client = client
        self.server = socket.create_connection(('127.0.0.1', int(server_port)))
        self.bytes_left = float('inf')
        for side, relay in (self.client, self.requests), (self.server, self.responses):
            side.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            threading.Thread(target=self.run, args=(relay,), daemon=True).start()

    def run(self, relay):
        with contextlib.suppress(OSError):
            relay()
        for side in self.client, self.server:
            with contextlib.suppress(OSError):
                side.shutdown(socket.SHUT_RDWR)

    def requests(self):
        stream = self.client.makefile('rb')
        while header := stream.read(4):
            packet = stream.read(int.from_bytes(header[:3], 'little'))
            if patterns and re.search(patterns[0], packet[1:1000]) and patterns.pop(0) and not patterns:
                if fault not in ('before', 'unsent'):
                    self.bytes_left = 4 << 20 if fault == 'during' else 0
                elif not trip():
                    return
            self.server.sendall(header + packet)

    def responses(self):
        while data := self.server.recv(1 << 16):
            self.bytes_left -= len(data)
            if self.bytes_left < 0:
                self.bytes_left = float('inf')
                if not trip():
                    return
            self.client.sendall(data)


def serve():
    while True:
        with contextlib.suppress(ConnectionError):
            Connection(listener.accept()[0])


listener = socket.create_server(('127.0.0.1', int(port)))
command = subprocess.Popen(sys.argv[6:])
threading.Thread(target=serve, daemon=True).start()
code = command.wait()
sys.exit(90 if not tripped.is_set() else code if code >= 0 else 128 - code)
