"""Runs scripts/NAME.py with the relay as its MySQL server, and prints its steps and the differences.

Start it through `enter`. Lines begin with "pass", "fail" or "note".
"""
import argparse
import multiprocessing
import os
import runpy
import traceback
from pathlib import Path

import report
import steps
from relay import Relay


def run(name):
    try:
        runpy.run_path(Path(__file__).with_name("scripts") / f"{name}.py")
    except Exception:
        steps.note(traceback.format_exc(-3)[-3000:])
        for log in Path().glob("*.log"):
            steps.note(f"{log}:\n{log.read_text(errors='replace')[-1500:]}")
        raise SystemExit(1)


parser = argparse.ArgumentParser(prog="applications", description=__doc__)
parser.add_argument("name")
parser.add_argument("--mysql", metavar="SOCKET", required=True)
parser.add_argument("--drover", metavar="SOCKET", required=True)
parser.add_argument("--respond", choices=("drover", "mysql", "mysql-alone"), default="drover",
                    help="whose responses the application gets")
options = parser.parse_args()
if os.getcwd() != "/run/application":
    parser.error("the scripts write to /etc, so start this through `enter`")

found = report.Report(report.excuses(options.name))
relay = Relay([options.mysql] + [options.drover] * (options.respond != "mysql-alone"),
              int(options.respond == "drover"), found)
relay.passwords |= {steps.PASSWORD, "radpass"}  # FreeRADIUS's setup has its own
relay.listen(("127.0.0.1", 3306))
relay.listen("/run/mysqld/mysqld.sock")
os.chmod("/run/mysqld/mysqld.sock", 0o777)
script = multiprocessing.get_context("fork").Process(target=run, args=(options.name,))
script.start()
script.join()
steps.check("the script runs to its end", script.exitcode, 0)
with relay.turn:
    for line in found.lines():
        print("fail", line)
    print(f"note {found.commands} commands, {found.excused} excused differences")
