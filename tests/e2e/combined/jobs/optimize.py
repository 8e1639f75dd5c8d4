"""Has the nodes rewrite their files, with and without AUTO_INCREMENT counters, and then compares them."""
import errors
from draft import Draft
from job import operation
from schema import CHILD, ENTRIES, ITEMS, STRICT, TABLES, UNEXPORTED
from sessions import HTTP, NATIVE, TEXT
from world import VOTERS

ANYWHERE = True
WITHIN = UNEXPORTED
PAUSE_S = 2


def rewrites(job):
    return sum(job.world.log_of(node).count("rewrote its file") for node in VOTERS)


def rewrite(job, sql):
    """Leaves unused pages first, or there would be nothing to do."""
    draft, before = Draft(job), rewrites(job)
    job.write(draft, draft.insert(ITEMS, draft.new_row(data=bytes(300_000))))
    for row in draft.rows(ITEMS):
        draft = Draft(job)
        job.write(draft, draft.delete(ITEMS, row))
    for *_, kind, text in job.session.run(sql).rows:
        if kind.lower() == "error":
            raise errors.Failed("OPTIMIZE", text)
    job.world.command("verify", "--timeout", "5s", allowed=(0, 3))
    return rewrites(job) > before


def set_counter(job, attribute):
    job.session.run(f"ALTER TABLE {CHILD[ENTRIES]} MODIFY id BIGINT NOT NULL {attribute}")


@operation(errors.WRITE, protocol=[TEXT])
def with_counter(job):
    set_counter(job, "AUTO_INCREMENT")
    return rewrite(job, f"OPTIMIZE TABLE {job.rng.choice(TABLES)}")


@operation(errors.WRITE, protocol=[TEXT], database=[STRICT])  # the other has a counter for its conflicts
def after_last_counter(job):
    """The backup's copy of the file is not rewritten, and must still be equal."""
    set_counter(job, "AUTO_INCREMENT")
    set_counter(job, "")
    rewritten = rewrite(job, f"OPTIMIZE TABLE {job.rng.choice(TABLES)}")
    job.world.command("backup", "now")
    job.world.command("backup", "verify", job.world.repository, "--latest")
    return rewritten


@operation(errors.WRITE, protocol=(HTTP, NATIVE))
def vacuum(job):
    return rewrite(job, "VACUUM")
