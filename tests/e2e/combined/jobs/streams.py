"""Results that are too large for one part. Each must be one snapshot that agrees with the ledger."""
import time

import errors
from errors import expect
from job import operation
from schema import ACCOUNTS, COLUMNS, SUM, TABLES, check_sums, to_row
from sessions import THREE

PAUSE_S = 0.5
PADDING = 40_000  # for each account; a part has at most 1 MiB
STOPPING = errors.Kind("stream ended by a stop", ("exit 1", "incomplete after .* this node is stopping"))
# The first part is only padding, and a result that has begun cannot continue on another node.
DAMAGED = errors.Kind("stream ended by damage", (1030, "has damaged data"),
                      ("INTERNAL_ERROR", "has damaged data"),
                      ("exit 1", "incomplete after .* has damaged data"))


def stream(job, sql):
    try:
        return job.session.run(sql, streamed=True).rows
    except errors.Failed as error:
        has_begun = error.after_rows or error.code == "exit 1"
        if DAMAGED.matches(error) and not (has_begun and job.world.has_damage):
            raise errors.Wrong(f"a query that had sent no rows, or met no damage, got {error}") from None
        raise


@operation((*errors.READ, STOPPING, DAMAGED), protocol=THREE, table=TABLES)
def whole_table(job, table):
    padding = f"REPEAT('x', {PADDING})" if job.session.is_mysql else f"printf('%.*c', {PADDING}, 'x')"
    began = time.monotonic()
    lines = stream(
        job,
        f"SELECT a.id AS owner, a.{SUM[table]}, CASE n WHEN 0 THEN {padding} END AS padding, t.{COLUMNS} "
        "FROM accounts a CROSS JOIN (SELECT 0 AS n UNION ALL SELECT 1) k "
        f"LEFT JOIN {table} t ON n = 1 AND t.account = a.id")
    ended, reader = time.monotonic(), f"a stream from n{job.session.node}"
    rows = [to_row(line[3:]) for line in lines if line[3] is not None]
    expect(sum(line[2] == "x" * PADDING for line in lines), len(ACCOUNTS), f"{reader}: padded rows")
    expect(len({row.id for row in rows}), len(rows), f"{reader}: distinct keys")
    job.world.ledger.check({(job.database, table): {row.id: row for row in rows}}, began, ended, reader)
    check_sums(table, rows, {int(line[0]): line[1] for line in lines}, reader)
