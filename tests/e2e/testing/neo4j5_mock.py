#!/usr/bin/python3
"""Answers as Neo4j 5 does over HTTP, as far as drover looks at it, and prints each Cypher statement.
It runs none of them: this shows which statements a new server gets.

  neo4j5_mock.py PORT
"""
import json
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if self.path != "/db/neo4j/tx/commit":
            return self.answer(404, {"errors": [{
                "code": "Neo.ClientError.Database.DatabaseNotFound",
                "message": "The database requested does not exist."}]})
        statement = body["statements"][0]["statement"]
        print(statement, flush=True)
        value = "5.15.0" if "dbms.components" in statement else 0
        self.answer(200, {"results": [{"columns": ["x"], "data": [{"row": [value]}]}],
                          "errors": []})

    def answer(self, status, content):
        text = json.dumps(content).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def log_message(self, *_):
        pass


HTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
