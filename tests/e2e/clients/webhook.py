"""An HTTP or HTTPS receiver for alerts, on loopback."""
import http.server
import json
import ssl
import threading

HANG = 0  # instead of a status


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        length = int(self.headers["Content-Length"])
        body, status = self.rfile.read(length), self.server.status
        if len(body) < length:  # the sender was killed
            return
        message = {**json.loads(body), "path": self.path, "authorization": self.headers["Authorization"]}
        (self.server.accepted if status == 200 else self.server.refused).append(message)
        if status == HANG:
            self.rfile.read()
            return
        self.send_response(status)
        self.send_header("Location", "/moved")
        self.end_headers()
        self.wfile.write(self.path.encode())

    def handle(self):
        try:
            super().handle()
        except (ConnectionError, ssl.SSLError):  # the sender was killed, or distrusts the certificate
            pass

    def log_message(self, *_):
        pass


class Receiver(http.server.ThreadingHTTPServer):
    def __init__(self, port, certificate=None, key=None):
        super().__init__(("127.0.0.1", port), Handler)
        self.url = f"http{'s' if certificate else ''}://127.0.0.1:{port}"
        self.status, self.accepted, self.refused = 200, [], []
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(certificate, key)
            self.socket = context.wrap_socket(self.socket, server_side=True)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def messages(self, *states):
        return [each for each in self.accepted if each["state"] in (states or ("firing", "resolved"))]
