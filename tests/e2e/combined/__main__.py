"""Runs all features at once against three voters, two replicas and a proxy. Exits with 1 on a fault.

A round lasts until every kind of fault has happened and every operation has succeeded often enough. A short
round needs only one success of each feature. Then the clients stop, and the oracles run.

    jobs/        one module per feature, each with its own threads; job.py says how to add one
    faults.py    kills, stops and partitions
    ledger.py    what the clients were told, and whether a snapshot agrees with it
    oracles.py   the ledger, verify, dump and reload, and restore
    names.py     the current names of the shared tables, which reshape.py changes
    errors.py    the errors that an operation can list as allowed
    schema.py    the tables, and what holds in every snapshot of them
"""
import argparse
import importlib
import itertools
import os
import sys
import time
from pathlib import Path

import faults
import job
import oracles
import schema
import servers
from world import PROXY, World


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    for name in ("drover", "ini", "base_port", "spare_port", "server_port"):
        parser.add_argument(name)
    parser.add_argument("--seed", type=int, required=True)
    parser.add_argument("--duration", type=int, default=0, help="seconds after which no round begins")
    parser.add_argument("--short", action="store_true", help="a round needs only one success of each feature")
    parser.add_argument("--jobs", default="", help="modules of jobs/, separated by commas; default: all")
    parser.add_argument("--crashes", required=True, help="matches what only a bug leaves in a log")
    return parser.parse_args()


def load_modules(names):
    names = names or sorted(path.stem for path in Path(__file__).with_name("jobs").glob("*.py"))
    return [importlib.import_module(f"jobs.{name}") for name in names]


def functions_named(name, modules):
    return [getattr(module, name) for module in modules if hasattr(module, name)]


def run_round(world, jobs, checks, number, short):
    began = time.monotonic()
    world.tally.begin_round(goal for each in jobs for goal in each.goals())
    world.resting.clear()
    threads = [world.spawn(each.name, each.run) for each in jobs]
    faults.inject_all(world, number)
    world.wait_for_work(world.tally.missing_features if short else world.tally.missing)
    world.resting.set()
    world.wait_for_work(lambda: [f"the end of {thread.name}" for thread in threads if thread.is_alive()])
    worked = time.monotonic()
    oracles.run_all(world, number, began, worked, checks)
    print(f"round {number}: {worked - began:.0f} s of work, {time.monotonic() - worked:.0f} s of checks",
          flush=True)


def run(world, arguments):
    end = time.monotonic() + arguments.duration
    schema.create(world)
    modules = load_modules([name for name in arguments.jobs.split(",") if name])
    for prepare in functions_named("prepare", modules):
        prepare(world)
    jobs = [job.Job(world, module, i) for module in modules for i in range(getattr(module, "THREADS", 1))]
    for number in itertools.count(1):
        run_round(world, jobs, functions_named("check_at_rest", modules), number, arguments.short)
        if time.monotonic() >= end:
            break
    world.shut_down()


def main():
    arguments = parse_arguments()
    world = World(arguments)
    with servers.proxy(world, world.port(PROXY, "mysql"), world.directory, "--tls", "yes"):
        world.spawn("watcher", world.watch)
        world.spawn("main", lambda: run(world, arguments), last=True)
        world.ended.wait()
        print(world.report(), flush=True)
    sys.stderr.flush()
    os._exit(bool(world.failure))  # after a failure, threads may still be waiting for a node


main()
