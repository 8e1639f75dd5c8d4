"""Damages the files of a cluster's nodes as a disk would, and observes what the nodes do about it."""
import contextlib
import json
import sqlite3
from pathlib import Path

import scrubber
from cluster import eventually
from proxied import cluster

PAGE = 4096
HOME = Path(cluster.ini).parent


def data(node):
    return HOME / f"node{node}" / "data"


def log(node):
    return (HOME / f"node{node}" / "droverd.log").read_text()


def repairs(node):
    return log(node).count("repaired namespace")


def status():
    return json.loads(cluster.run("status", "-o", "json", allowed=(0, 3, 4)))


def problems(node):
    """Returns the node's problems by kind."""
    found = next(n for n in status()["nodes"] if n["id"] == node)
    return {problem["kind"]: problem for problem in found.get("problems") or []}


def await_problem(node, kind):
    eventually(lambda: kind in problems(node), True)
    return problems(node)[kind]


def await_agreement():
    eventually(lambda: json.loads(cluster.run("verify", "-o", "json"))["ok"], True)


def await_recorded_agreement(*nodes):
    """Only then can a later difference be blamed on one copy, which is then repaired without an order.

    Each node fetches the others' digests by itself, and may do so after `drover verify` has ended.
    """
    def unconfirmed():
        for node in nodes:
            for path in data(node).glob("group-*/group.db"):
                with contextlib.closing(sqlite3.connect(f"file:{path}?mode=ro", uri=True)) as db:
                    yield from db.execute("SELECT ?, ns FROM copies WHERE NOT agreed", (node,)).fetchall()

    await_agreement()
    eventually(lambda: list(unconfirmed()), [])


def scrub(node):
    began = scrubber.begin(cluster.run)
    eventually(lambda: scrubber.has_ended(cluster.base_port + 4 * node - 2, began), True)


@contextlib.contextmanager
def stopped(*nodes):
    """Within the block, all pages of these nodes are in their database files."""
    cluster.run("stop", *nodes, "--yes")
    for node in nodes:
        for path in data(node).glob("group-*/*.db"):
            with contextlib.closing(sqlite3.connect(path)) as db:
                db.execute("PRAGMA wal_checkpoint(TRUNCATE)")
    yield
    cluster.run("start", *nodes)


def find(node, text):
    """Returns the file and the offset of a text that is stored once."""
    places = [(path, at) for path in data(node).glob("group-*/*.db")
              if (at := path.read_bytes().find(text.encode())) >= 0]
    assert len(places) == 1, places
    return places[0]


def overwrite(path, at, content):
    with open(path, "r+b") as file:
        file.seek(at)
        file.write(content)


def flip(node, text):
    overwrite(*find(node, text), b"#")


def page_with(node, text):
    """Returns the arguments with which `overwrite` puts that page back."""
    path, at = find(node, text)
    at -= at % PAGE
    return path, at, path.read_bytes()[at:at + PAGE]
