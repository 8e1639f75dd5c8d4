"""Files that are small enough to travel in the log, and larger ones that are stored as chunks."""
import errors
import hostile
from errors import expect
from job import operation
from schema import VOLUME
from snapshots import FILES, digest

ANYWHERE = True
PAUSE_S = 0.4
FILES_MAX = 6


def new_name(job):
    return hostile.name(job.rng, f"f{job.fresh()}").replace("/", "|")


def any_file(job):
    return job.rng.choice([name for _, _, name in job.owned])


def change(job, changes, *command):
    """A command takes several steps, so any error leaves its outcome open."""
    job.world.log(f"fs {command}")
    job.commit({(*FILES, name): value for name, value in changes.items()},
               lambda: job.world.command("fs", *command), is_open=lambda error: True)


@operation(errors.COMMAND, least=2, size=(2_000, 200_000))
def put(job, size):
    name = any_file(job) if len(job.owned) > job.rng.randrange(FILES_MAX) else new_name(job)
    content, path = job.rng.randbytes(job.rng.randint(size // 2, size)), job.world.directory / job.name
    path.write_bytes(content)
    change(job, {name: digest(content)}, "put", path, f"{VOLUME}:/{name}")


@operation(errors.COMMAND)
def rename(job):
    if not job.owned:
        return False
    old, new = any_file(job), new_name(job)
    change(job, {old: None, new: job.owned[(*FILES, old)]}, "mv", f"{VOLUME}:/{old}", f"{VOLUME}:/{new}")


@operation(errors.COMMAND)
def remove(job):
    if len(job.owned) < 2:
        return False
    name = any_file(job)
    change(job, {name: None}, "rm", f"{VOLUME}:/{name}")


@operation(errors.COMMAND, least=2)
def read(job):
    if not job.owned:
        return False
    name = any_file(job)
    content = job.world.command("fs", "cat", f"{VOLUME}:/{name}").stdout
    expect(digest(content), job.owned[(*FILES, name)], f"the digest of {name}")
