"""Stands between clients and servers: passes each command to every server, and compares the responses.

Commands of all sessions take turns, so that the servers see them in one order. One that seems to wait for a
lock gives up its turn. The servers' clocks are set to the same second before a statement runs.
Clients log in as their own users, with a password that the relay knows. TLS and compression are not offered,
and COM_CHANGE_USER is reported as a failure of the relay.
"""
import contextlib
import functools
import re
import select
import socket
import struct
import threading
import time
import traceback

import protocol as p
import statements

NONCE = b"twenty bytes of text"
LOCK_WAIT_S, LOCK_WAIT_WITHOUT_TRANSACTION_S = 2, 30
READS_LAST_STATEMENT = re.compile(rb"(?i)ROW_COUNT|FOUND_ROWS\s*\(|WARNING|ERRORS|ERROR_COUNT|DIAGNOSTICS")


class Relay:
    def __init__(self, paths, responder, report):
        """`paths` are the sockets of MySQL and, optionally, drover. Clients hear paths[responder]."""
        self.paths, self.responder, self.report = paths, responder, report
        self.passwords, self.sessions, self.turn = {""}, set(), threading.Lock()

    def listen(self, address):
        def accept():
            while True:
                threading.Thread(target=Session(self, listener.accept()[0]).serve, daemon=True).start()

        family = socket.AF_INET if isinstance(address, tuple) else socket.AF_UNIX
        listener = socket.create_server(address, family=family)
        threading.Thread(target=accept, daemon=True).start()


class Prepared:
    def __init__(self, sql, parameters, ids):
        self.sql, self.parameters, self.ids = sql, parameters, ids  # by server, as are the columns
        self.types, self.long_data, self.columns = [], {}, {}

    def text(self, command):
        """The statement with the values of a COM_STMT_EXECUTE."""
        reader, sent, self.long_data = p.Reader(command[10:]), self.long_data, {}
        nulls = reader.fixed((self.parameters + 7) // 8)
        if reader.fixed(1):
            self.types = [reader.unpack("BB") for _ in range(self.parameters)]
        return statements.with_values(self.sql, [
            sent[i] if i in sent else None if nulls >> i & 1 else reader.value(p.TYPES.get(kind), flags & 128)
            for i, (kind, flags) in enumerate(self.types)])


class Session:
    def __init__(self, relay, connected):
        self.relay, self.client, self.servers = relay, p.Channel(connected), []
        self.prepared, self.clock = {}, None

    def serve(self):
        try:
            self.servers = [p.Server(path) for path in self.relay.paths]
            self.responder = self.servers[self.relay.responder]
            self.relay.sessions.add(self)
            with contextlib.suppress(ConnectionError):
                if self.log_in():
                    while (command := self.client.receive())[0] != p.QUIT:
                        with self.relay.turn:
                            response = self.execute(command)
                        self.client.send(*response)
        except Exception:
            self.relay.report.add("relay", b"", "", "see its traceback")
            traceback.print_exc()
        finally:
            self.relay.sessions.discard(self)
            for channel in self.client, *self.servers:
                channel.close()

    def log_in(self):
        self.client.send(b"\n%s\0" % self.responder.version + struct.pack(
            "<I8sxHBHHB10x12sx", self.responder.id, NONCE, p.CAPABILITIES & 0xFFFF, self.responder.charset, 2,
            p.CAPABILITIES >> 16, 21, NONCE[8:]) + p.PLUGIN)
        reader = p.Reader(self.client.receive())
        capabilities, charset = reader.unpack("I4xB23x")
        user, proof = reader.terminated(), reader.string()
        database = reader.terminated() if capabilities & p.WITH_DATABASE else b""
        password = {p.scramble(known, NONCE): known for known in self.relay.passwords}.get(proof, "wrong")
        responses = [server.log_in(user, password, database, capabilities & p.CAPABILITIES, charset)
                     for server in self.servers]
        self.relay.report.compare(b"LOGIN %s %s" % (user, database), responses, self.servers)
        self.client.send(*self.responder.packets)
        return not responses[self.relay.responder][0].error

    def execute(self, command):
        """Returns the packets for the client."""
        code = command[0]
        assert code != p.CHANGE_USER, "COM_CHANGE_USER is not supported"
        if code in (p.EXECUTE, p.LONG_DATA, p.CLOSE, p.RESET, p.FETCH) and command[1:5] in self.prepared:
            return self.execute_prepared(self.prepared[command[1:5]], command)
        sql = command[1:] if code in (p.QUERY, p.PREPARE) else b"COMMAND_%d %s" % (code, command[1:])
        responses = self.pass_on(code, sql, dict.fromkeys(self.servers, command), {})
        if code == p.PREPARE and not responses[self.responder][0].error:
            ids = {server: server.packets[0][1:5] for server in responses if not responses[server][0].error}
            self.prepared[ids[self.responder]] = Prepared(sql, responses[self.responder][0].count, ids)
        if code == p.RESET_CONNECTION:
            self.prepared, self.clock = {}, None
        return self.compare(sql, responses)

    def execute_prepared(self, prepared, command):
        code = command[0]
        sql = prepared.text(command) if code == p.EXECUTE else prepared.sql
        commands = {server: command[:1] + own + command[5:] for server, own in prepared.ids.items()}
        responses = self.pass_on(code, sql, commands, prepared.columns)
        if code == p.EXECUTE:
            prepared.columns = {server: results[0].columns for server, results in responses.items()}
        elif code == p.LONG_DATA:
            number, = struct.unpack_from("<H", command, 5)
            prepared.long_data[number] = prepared.long_data.get(number, b"") + command[7:]
        elif code == p.RESET:
            prepared.long_data = {}
        elif code == p.CLOSE:
            del self.prepared[command[1:5]]
        return self.compare(sql, responses)

    def compare(self, sql, responses):
        packets = self.responder.packets  # the comparison may run queries of its own
        self.relay.report.compare(sql, list(responses.values()), self.servers)
        return packets

    def pass_on(self, code, sql, commands, cursor_columns):
        @functools.cache
        def read_file(request):
            self.client.send(request)
            return list(iter(self.client.receive, b""))

        now, responses = int(time.time()), {}
        if code in (p.QUERY, p.EXECUTE) and now != self.clock and not READS_LAST_STATEMENT.search(sql[:100]):
            self.clock = now
            for server in self.servers:
                server.query(b"SET timestamp = %d" % now)
        for server, command in commands.items():
            server.begin(command)
            if code not in (p.LONG_DATA, p.CLOSE):
                self.wait_for(server)
                responses[server] = server.results(code, read_file, cursor_columns.get(server))
        return responses

    def wait_for(self, server):
        locked = any(other.responder.status & p.IN_TRANSACTION for other in self.relay.sessions - {self})
        limit_s = LOCK_WAIT_S if locked else LOCK_WAIT_WITHOUT_TRANSACTION_S
        if not select.select([server.socket], [], [], limit_s)[0]:
            self.relay.turn.release()
            select.select([server.socket], [], [])
            self.relay.turn.acquire()
