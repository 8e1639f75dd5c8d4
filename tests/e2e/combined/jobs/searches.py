"""Rows with words, a point and an indexed array. Each node's full-text index has to follow them."""
import math
import struct

import errors
from errors import expect
from job import operation
from schema import UNEXPORTED
from sessions import MYSQL, THREE

WITHIN = UNEXPORTED
PAUSE_S = 0.3
WORDS = ("hill", "lake", "waterfall", "wood")


@operation(errors.WRITE, least=3, protocol=THREE)
def write(job):
    key, words = job.rng.randrange(12), " ".join(job.rng.choices(WORDS, k=3))
    point = struct.pack("<IBIdd", 4326, 1, 1, key, 0).hex()
    job.session.run(f"REPLACE INTO places(id, words, at, tags) "
                    f"VALUES ({key}, '{words}', x'{point}', '[{key}]')")
    if job.rng.random() < 0.3:
        job.session.run(f"DELETE FROM places WHERE id = {job.rng.randrange(12)}")


@operation(errors.READ, least=3, protocol=MYSQL)
def rank(job):
    word = job.rng.choice(WORDS)
    rows = job.session.run("SELECT id, words, MATCH (words) AGAINST (%s), ST_Longitude(at), "
                           "id MEMBER OF (tags) FROM places", [word]).rows
    having = sum(word in row[1] for row in rows)
    for key, words, relevance, longitude, is_member in rows:
        wanted = words.count(word) * math.log10(len(rows) / max(having, 1)) ** 2
        expect((abs(float(relevance) - wanted) < 1e-5, float(longitude), int(is_member)), (True, int(key), 1),
               f"place {key} in a search for {word} among {rows}")
    return having > 0
