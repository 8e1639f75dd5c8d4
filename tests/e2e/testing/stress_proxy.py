"""A proxy between `drover stress` and one node, which mistreats some of the writes.

stress_proxy.py mysql|http PORT NODE_PORT FILE

The first line of FILE is "ACTION EVERY", and is read for each write. The action is applied to every EVERYth
write except the first of a run, and is recorded by appending a line to FILE. Over MySQL, a write is the
statement that commits.

  lose-request   the connection is closed before the node gets the write
  lose-response  the node executes the write, and the connection is closed
  lose-early     MySQL: the connection is closed in the transaction, before COMMIT
  late-N         as lose-request, but the node gets the writes, newest first, before page N of the check
  false-success  the node never gets the write, and the client is told that it succeeded
  false-failure  the node executes the write, and the client is told that there is no quorum
"""
import re
import socket
import sys
import threading

PROTOCOL, PORT, NODE_PORT, FILE = sys.argv[1], int(sys.argv[2]), int(sys.argv[3]), sys.argv[4]
WRITE = re.compile(rb"INSERT INTO \w+_keys|UPDATE \w+_hot|COMMIT")
PAGE = re.compile(rb"_keys WHERE \S+ > ")
lock = threading.Lock()
held = []
writes = pages = 0


def packet(body):
    return len(body).to_bytes(3, "little") + b"\1" + body


def response(status, body):
    return b"HTTP/1.1 %d X\r\nContent-Length: %d\r\n\r\n%s" % (status, len(body), body)


SUCCESS = {"mysql": packet(b"\0\1\0\2\0\0\0"), "http": response(200, b'{"status":"success"}')}[PROTOCOL]
FAILURE = {"mysql": packet(b"\xff\x0a\x05#HY000no quorum"),
           "http": response(503, b'{"error":{"code":"NO_LEADER","message":"no quorum"}}')}[PROTOCOL]


def read_request(stream):
    if PROTOCOL == "mysql":
        head = stream.read(4)
        return head + stream.read(int.from_bytes(head[:3], "little"))
    head = b""
    while (line := stream.readline()) and not (head := head + line).endswith(b"\r\n\r\n"):
        pass
    length = re.search(rb"(?i)content-length: (\d+)", head)
    return head + stream.read(int(length[1]) if length else 0)


def choose_action(request, in_transaction):
    global writes, pages
    with open(FILE) as f:
        action, every = f.readline().split()
    if b"CREATE TABLE" in request:
        writes = 0
    if PAGE.search(request):
        pages += 1
        while held and action == f"late-{pages}":
            held.pop()()
    early = in_transaction and b"COMMIT" not in request
    if not WRITE.search(request) or early != (action == "lose-early"):
        return None
    writes, pages = writes + 1, 0
    if writes == 1 or writes % int(every):
        return None
    with open(FILE, "a") as f:
        f.write("done\n")
    return action


class Connection:
    def __init__(self, client):
        self.client, self.node = client, socket.create_connection(("127.0.0.1", NODE_PORT))
        self.muted, self.answered = False, threading.Event()
        for s in client, self.node:
            s.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def pass_responses(self):
        while data := self.node.recv(1 << 20):
            if self.muted:
                self.answered.set()
            else:
                self.client.sendall(data)

    def execute(self, request):
        """The node executes it, and the client does not get the response. Then the node is disconnected."""
        self.muted = True
        self.node.sendall(request)
        assert self.answered.wait(60)
        self.node.shutdown(socket.SHUT_RDWR)

    def pass_requests(self):
        stream, in_transaction = self.client.makefile("rb"), False
        while request := read_request(stream):
            with lock:
                action = choose_action(request, in_transaction)
                if action and action.startswith("late-"):
                    held.append(lambda: self.execute(request))
            in_transaction = (in_transaction or b"BEGIN" in request) and b"COMMIT" not in request
            if action is None:
                self.node.sendall(request)
            elif action == "false-success":
                self.client.sendall(SUCCESS)
            else:
                if action in ("lose-response", "false-failure"):
                    self.execute(request)
                if action == "false-failure":
                    self.client.sendall(FAILURE)
                if action.startswith("lose-") and action != "lose-response":
                    self.node.shutdown(socket.SHUT_RDWR)
                self.client.shutdown(socket.SHUT_RDWR)
                return
        self.node.shutdown(socket.SHUT_RDWR)


listener = socket.create_server(("127.0.0.1", PORT))
print("listening", flush=True)
while True:
    connection = Connection(listener.accept()[0])
    for job in connection.pass_responses, connection.pass_requests:
        threading.Thread(target=job, daemon=True).start()
