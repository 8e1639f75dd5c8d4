"""Rotates the password of an account that has a session at the proxy."""
import contextlib

import errors
from errors import Failed, expect
from job import operation
from sessions import ADMIN, TEXT, Text
from world import PROXY

ANYWHERE = True
PAUSE_S = 2
DENIED = errors.Kind("denied", (1045, ""))


class Account(Text):
    def __init__(self, job, user, password):
        super().__init__(job.world, PROXY, job.database, user, job.world.log)
        self.password = password

    def login(self):
        return {"user": self.user, "password": self.password}

    def is_admitted(self):
        try:
            self.run("DO 1")
        except Failed as error:
            if not DENIED.matches(error):
                raise
            return False
        return True


def await_login(job, user, password, admitted):
    """A node checks a login against its own copy of the accounts, which may be behind."""
    def problems():
        with contextlib.closing(Account(job, user, password)) as session:
            return [f"{user} with {password}: {admitted}"] * (session.is_admitted() != admitted)
    job.world.wait_for_work(problems)


@operation(errors.WRITE, protocol=[TEXT], user=[ADMIN])
def rotate(job):
    user, admin = f"rotated{job.fresh()}", job.session
    admin.run(f"CREATE USER {user} IDENTIFIED BY 'old' ROLE reader")
    with contextlib.closing(Account(job, user, "old")) as held:
        job.world.wait_for_work(lambda: [f"the account {user}"] * (not held.is_admitted()))
        before = held.run("SELECT CONNECTION_ID()").rows
        admin.run(f"ALTER USER {user} IDENTIFIED BY 'new' RETAIN CURRENT PASSWORD")
        await_login(job, user, "new", True)
        await_login(job, user, "old", True)
        admin.run(f"ALTER USER {user} DISCARD OLD PASSWORD")
        await_login(job, user, "old", False)
        expect(held.run("SELECT CONNECTION_ID()").rows, before, "a session after a rotation")
    admin.run(f"DROP USER {user}")
