"""A MySQL proxy that loses the response to every COMMIT: lose_commit.py PORT NODE-PORT.

It forwards a connection until the node has answered COMMIT, then closes it without passing that response on,
so the client cannot know that its transaction was committed. It prints a line when it listens, and one for
each lost response.
"""
import select
import socket
import sys


def forward(client, node):
    committing = False
    while True:
        for source in select.select([client, node], [], [])[0]:
            data = source.recv(65536)
            if not data:
                return
            if source is client:
                committing = data[4:].strip() == b"\x03COMMIT"
                node.sendall(data)
            elif committing:
                print("lost", flush=True)
                return
            else:
                client.sendall(data)


server = socket.create_server(("127.0.0.1", int(sys.argv[1])))
print("listening", flush=True)
while True:
    with server.accept()[0] as client, socket.create_connection(("127.0.0.1", int(sys.argv[2]))) as node:
        forward(client, node)
