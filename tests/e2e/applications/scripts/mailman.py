# Packages: mailman3
"""Mailman 3 (SQLAlchemy and Alembic), through its commands and REST API."""
import base64

from steps import PASSWORD, Browser, check, create_database, daemon, sh, shows, write

MAILMAN, RUNNER = "/usr/lib/mailman3/bin/mailman --run-as-root", "/usr/lib/mailman3/bin/runner -C mailman.cfg"
create_database("mailman")
write("mailman.cfg", f"""[mailman]\nlayout: here
    [database]\nclass: mailman.database.mysql.MySQLDatabase
    url: mysql+pymysql://mailman:{PASSWORD}@127.0.0.1/mailman?charset=utf8mb4
    [mta]\nincoming: mailman.mta.null.NullMTA\n[webservice]\nworkers: 1""")
shows("install", sh(f"{MAILMAN} create cooks@a.example"), "Created mailing list")
sh(f"{MAILMAN} addmembers - cooks@a.example", "Ann <ann@a.example>\nbob@a.example\n")
sh(f"{MAILMAN} inject cooks@a.example; {RUNNER} -r in -o",
   "From: eve@b.example\nTo: cooks@a.example\nSubject: Pears\n\nHello\n")

api = Browser(8001, {"Authorization": "Basic " + base64.b64encode(b"restadmin:restpass").decode()}).json
LIST = "3.1/lists/cooks.a.example"
with daemon(f"{RUNNER} -r rest", 8001):
    held, = api(f"{LIST}/held")["entries"]
    check("a stranger's message is held", held["subject"], "Pears")
    api(f"{LIST}/held/{held['request_id']}", {"action": "accept"})
    check("and accepted", api(f"{LIST}/held")["total_size"], 0)
    api(f"{LIST}/config", {"description": "Crêpes", "subscription_policy": "moderate"}, "PATCH")
    check("settings", api(f"{LIST}/config")["description"], "Crêpes")
    request = api("3.1/members",
                  {"list_id": "cooks.a.example", "subscriber": "cy@a.example", "pre_verified": "true"})
    api(f"{LIST}/requests/{request['token']}", {"action": "accept"})
    api("3.1/users/bob@a.example", method="DELETE")
    check("members", [one["email"] for one in api(f"{LIST}/roster/member")["entries"]],
          ["ann@a.example", "cy@a.example"])
    check("search", api("3.1/members/find", {"subscriber": "*@a.example"})["total_size"], 2)

sh("python3", """from mailman.core.initialize import initialize; initialize()
from mailman.database.alembic import alembic_cfg; import alembic.command
alembic.command.downgrade(alembic_cfg, '-5')""")
shows("the last five migrations, down and up", sh(f"{MAILMAN} members cooks@a.example"), "Ann <ann@.*cy@")
