"""Kills, stops, partitions and disk faults. At most one voter is affected at a time, so the others can work.

A fault lasts until the cluster has done some work without the node, however long that takes.
"""
import contextlib
import random

import scrubber
from world import FILTERED, REPLICA, VOTERS

SUCCESSES = 40  # during each fault, and after it
EXTRA_KILLS = 5


def let_work(world):
    goal = world.tally.features.total() + SUCCESSES
    world.wait_for_work(lambda: ["an operation"] * (goal - world.tally.features.total()))


@contextlib.contextmanager
def ended(world, node, how):
    world.log(f"{how} n{node}; n{world.leader} leads")
    world.end_node(node, how)
    yield
    world.start_node(node)
    world.log(f"n{node} runs again")


@contextlib.contextmanager
def isolated(world, *nodes):
    world.log(f"isolate {nodes}; n{world.leader} leads")
    world.command("partition", "isolate", *nodes, "--for", "1h", "--yes")
    world.cut_off = set(nodes)
    yield
    world.cut_off = set()
    world.command("heal")
    world.log("healed")


def follower(world, rng):
    return rng.choice([node for node in VOTERS if node != world.leader])


def kill_leader(world, rng):
    with ended(world, world.leader, "kill"):
        let_work(world)


def kill_follower_and_filtered_replica(world, rng):
    with ended(world, follower(world, rng), "kill"), ended(world, FILTERED, "kill"):
        let_work(world)


def stop_voter(world, rng):
    with ended(world, rng.choice(VOTERS), "stop"):
        let_work(world)


def isolate_leader(world, rng):
    with isolated(world, world.leader):
        let_work(world)


def isolate_follower_and_replica(world, rng):
    """The replica queues writes, and must keep them when it is killed."""
    with isolated(world, follower(world, rng), REPLICA):
        world.wait_for_work(lambda: world.tally.missing("offline queue"))
        with ended(world, REPLICA, "kill"):
            let_work(world)


def damage(world, rng, *nodes):
    world.has_damage = True
    for node in nodes:
        kind = rng.choice(("flip-byte", "zero-page", "misplace-page"))
        world.log(f"{kind} on n{node}; n{world.leader} leads")
        world.command("fault", "add", node, kind, 8, "--seed", rng.randrange(1, 1 << 30), "--yes")
    let_work(world)
    began = scrubber.begin(world.command)
    world.wait_for_work(lambda: [f"the repair of n{node}" for node in nodes
                                 if not scrubber.has_ended(world.port(node, "http"), began)])


def damage_leader_and_another(world, rng):
    """The only fault of two voters at once. The third stays intact."""
    damage(world, rng, world.leader, rng.choice((follower(world, rng), REPLICA)))


def inject_all(world, number):
    rng = random.Random(f"{world.seed} faults {number}")
    kinds = [kill_leader, kill_follower_and_filtered_replica, stop_voter, isolate_leader,
             isolate_follower_and_replica, damage_leader_and_another]
    for fault in rng.sample(kinds, len(kinds)):
        let_work(world)
        fault(world, rng)
        world.tally.count(("faults",))
    let_work(world)
    # The proxy's job may have prepared its session only after the last change of leader.
    for _ in range(EXTRA_KILLS):
        if world.tally.missing("proxy state_moves"):
            kill_leader(world, rng)
            let_work(world)
