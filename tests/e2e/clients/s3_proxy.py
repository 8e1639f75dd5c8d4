"""Forwards HTTP to an S3 server's HTTPS on loopback, with faults: s3_proxy.py PORT SERVER_PORT CA FILE

Each request takes the first word out of FILE; a word that ends in '*' stays. FILE.log gets the client's
port, the method, the word and the path of each request. A line `WORD REGEX` in FILE.rules applies to
every request whose `METHOD PATH` matches. With an empty CA, the server has plain HTTP.

  STATUS:CODE  returns this error           drop    closes the connection
  stall        never responds               lose    forwards the request, then closes the connection
  cut          sends half of the body       half    the same, with a matching Content-Length
  v1           drops the continuation token pass    no fault
  slow         adds 100 ms
"""
import http.client
import http.server
import pathlib
import re
import ssl
import sys
import threading
import time

TLS = sys.argv[3] and ssl.create_default_context(cafile=sys.argv[3])
FAULTS = pathlib.Path(sys.argv[4])
RULES = pathlib.Path(f"{FAULTS}.rules")
LOCK = threading.Lock()


class Proxy(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle(self):
        address = "127.0.0.1", int(sys.argv[2])
        self.upstream = (http.client.HTTPSConnection(*address, context=TLS) if TLS else
                         http.client.HTTPConnection(*address))
        try:
            super().handle()
        except (OSError, http.client.HTTPException):
            pass  # the client sees the connection close, if it is still there
        self.upstream.close()

    def next_fault(self):
        with LOCK, open(f"{FAULTS}.log", "a") as log:
            word, *rest = FAULTS.read_text().split() or ["pass*"]
            if not word.endswith("*"):
                FAULTS.write_text(" ".join(rest))
            for fault, pattern in (line.split(" ", 1) for line in RULES.read_text().splitlines()):
                if re.search(pattern, f"{self.command} {self.path}"):
                    word = fault
            print(self.client_address[1], self.command, word, self.path, file=log)
        return word.rstrip("*")

    def respond(self, status, body, length=None, version=None):
        self.send_response_only(status)
        self.send_header("Content-Length", length or len(body))
        if version:
            self.send_header("x-amz-version-id", version)
        if status == 301:
            self.send_header("x-amz-bucket-region", "eu-north-1")
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        fault = self.next_fault()
        self.close_connection = fault in ("drop", "stall", "lose", "cut")
        if fault == "slow":
            time.sleep(0.1)
        if ":" in fault:
            status, code = fault.split(":")
            quoted = self.headers["Authorization"][:99]
            text = f"<Error><Code>{code}</Code><Message>{quoted}</Message></Error>"
            self.respond(int(status), text.encode())
        elif fault == "stall":
            self.rfile.read()
        elif fault != "drop":
            self.upstream.request(self.command, self.path, body, dict(self.headers))
            response = self.upstream.getresponse()
            body = response.read()
            if fault == "v1":
                body = body.replace(b"NextContinuationToken", b"NextMarker")
            if fault in ("cut", "half"):
                self.respond(response.status, body[:len(body) // 2], fault == "cut" and len(body))
            elif fault != "lose":
                self.respond(response.status, body, version=response.getheader("x-amz-version-id"))

    do_PUT = do_DELETE = do_GET


http.server.ThreadingHTTPServer.request_queue_size = 128
server = http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Proxy)
RULES.write_text("")
FAULTS.write_text("")
server.serve_forever()
