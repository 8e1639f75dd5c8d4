"""Stores a MySQL variable in the cluster, and reads it on new connections."""
import contextlib

import errors
from errors import Failed, expect
from job import operation
from sessions import ADMIN, TEXT, Text
from world import PROXY, VOTERS

ANYWHERE = True
PAUSE_S = 1
NAME = "eq_range_index_dive_limit"  # it has no effect on the other jobs
unknown = set()  # values that may still take effect


@operation(errors.WRITE, least=2, protocol=[TEXT], user=[ADMIN], node=[PROXY, None])
def persist(job):
    """Counts only if every node has confirmed the value."""
    value, session = job.fresh(), job.session
    try:
        session.run(f"SET {'GLOBAL' if session.node == PROXY else 'PERSIST'} {NAME} = {value}")
    except Failed as error:
        if errors.leaves_outcome_open(error):
            unknown.add(value)
        raise
    if session.run("SHOW WARNINGS").rows:
        return False
    node = job.rng.choice((*VOTERS, PROXY))
    with contextlib.closing(Text(job.world, node, job.database, ADMIN, job.world.log)) as reader:
        (found,), = reader.run(f"SELECT @@{NAME}").rows
    if found not in unknown:
        expect(found, value, f"{NAME} on a new connection to n{node}")
    return True
