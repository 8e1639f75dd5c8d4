#!/usr/bin/python3
"""A MongoDB server for tests that keeps documents in memory.

MockupDB takes the wire protocol apart and PyMongo's BSON library the documents, so wrong framing
and wrong types show. What the server answers is made up here: it knows the commands that drover
uses and refuses all others.

  mongodb_mock.py PORT

After the command {loseConnection: N} the server stores N more documents and then hangs up once, also
in the middle of an insert.
"""
import signal
import sys
from collections import OrderedDict

import mockupdb
from bson.codec_options import CodecOptions
from bson.binary import UuidRepresentation

# Binaries stay what they are, with their subtypes.
mockupdb.CODEC_OPTIONS = CodecOptions(
    document_class=OrderedDict, tz_aware=True, uuid_representation=UuidRepresentation.UNSPECIFIED)

BATCH = 1000
collections = {}
cursors = {}
lose_after = None


def find(documents, query):
    if set(query) == {"_id"}:
        found = documents.get(repr(query["_id"]))
        return [found] if found else []
    if query:
        raise ValueError(f"this mock finds by _id only, not {query}")
    return list(documents.values())


def insert(request, name, command):
    global lose_after
    documents = collections.setdefault(name, OrderedDict())
    errors = []
    stored = 0
    for index, document in enumerate(command["documents"]):
        if stored == lose_after:
            lose_after = None
            return request.hangup()
        if repr(document["_id"]) in documents:
            errors.append({"index": index, "code": 11000,
                           "errmsg": f"E11000 duplicate key error collection: {name}"})
            if command.get("ordered", True):
                break
            continue
        documents[repr(document["_id"])] = document
        stored += 1
    if lose_after is not None:
        lose_after -= stored
    return request.replies({"n": stored, "writeErrors": errors} if errors else {"n": stored})


def update(request, name, command):
    matched = 0
    for change in command["updates"]:
        if set(change["u"]) != {"$set"}:
            return request.command_err(9, "this mock knows $set only")
        for document in find(collections.get(name, {}), change["q"]):
            document.update(change["u"]["$set"])
            matched += 1
    return request.replies({"n": matched, "nModified": matched})


def batch(request, name, number, documents, key):
    """Answers with the first of them; the rest stays for getMore."""
    if len(documents) > BATCH:
        cursors[number] = documents[BATCH:]
    return request.replies({"cursor": {"id": number if len(documents) > BATCH else 0,
                                       "ns": name, key: documents[:BATCH]}})


def answer(request):
    global lose_after
    command = request.doc
    verb = next(iter(command))
    database = request.namespace.split(".")[0]
    name = f"{database}.{command[verb]}"
    if verb.lower() == "ismaster":
        return request.replies({"ismaster": True, "minWireVersion": 0, "maxWireVersion": 13,
                                "maxBsonObjectSize": 16777216, "maxMessageSizeBytes": 48000000,
                                "maxWriteBatchSize": 100000})
    if verb in ("ping", "endSessions"):
        return request.ok()
    if verb == "buildInfo":
        return request.replies({"version": "0.0.0-mock"})
    if verb == "loseConnection":
        lose_after = command[verb]
        return request.ok()
    if verb == "create":
        if name in collections:
            return request.command_err(48, f"Collection already exists. NS: {name}")
        collections[name] = OrderedDict()
        return request.ok()
    if verb == "drop":
        if collections.pop(name, None) is None:
            return request.command_err(26, "ns not found")
        return request.ok()
    if verb == "listCollections":
        wanted = f"{database}.{command['filter']['name']}"
        return batch(request, name, 0, [{"name": wanted}] if wanted in collections else [],
                     "firstBatch")
    if verb == "count":
        return request.replies({"n": len(collections.get(name, {}))})
    if verb == "insert":
        return insert(request, name, command)
    if verb == "update":
        return update(request, name, command)
    if verb == "find":
        found = find(collections.get(name, {}), command.get("filter", {}))
        return batch(request, name, len(cursors) + 1, found, "firstBatch")
    if verb == "getMore":
        return batch(request, f"{database}.{command['collection']}", command[verb],
                     cursors.pop(command[verb]), "nextBatch")
    return request.command_err(59, f"no such command: '{verb}'")


server = mockupdb.MockupDB(port=int(sys.argv[1]))
server.autoresponds(answer)
server.run()
print("ready", flush=True)
signal.pause()
