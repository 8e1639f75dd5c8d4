"""Reduces a failing case until no single statement, clause or operand can be removed."""
import dataclasses

from oracles import judge
from tree import simpler


def is_same(finding, original):
    """An error's detail begins with its number, which must stay."""
    return bool(finding) and finding.verdict == original.verdict and (
        finding.detail.split()[0] == original.detail.split()[0])


def shrink_step(step, fails):
    """One pass: a variant that has not failed is not tried again after another has."""
    tried = 0
    while True:
        variants = [dataclasses.replace(step, tree=tree) for tree in simpler(step.tree)]
        variants += [dataclasses.replace(step, prepared=False)] * step.prepared
        tried = next((i for i in range(tried, len(variants)) if fails(variants[i])), None)
        if tried is None:
            return step
        step = variants[tried]


def drop_steps(steps, fails):
    size = len(steps)
    while size > 1:
        size, at = (size + 1) // 2, 0
        while at < len(steps) - 1:
            fewer = steps[:at] + steps[min(at + size, len(steps) - 1):]
            if fails(fewer):
                steps = fewer
            else:
                at += size
    return steps


def replay(steps, servers):
    """Returns the finding of the last step, if the others have none."""
    for server in servers:
        server.reset()
    return None if any(judge(step, *servers) for step in steps[:-1]) else judge(steps[-1], *servers)


def reduce(steps, finding, servers):
    """The last step has the finding. Returns the smallest steps and their finding."""
    def fails(candidate):
        return is_same(replay(candidate, servers), finding)

    steps = [step for step in steps[:-1] if not step.reads] + steps[-1:]
    if steps[-1].reads and fails(steps):  # a query leaves the tables as they are, so they need no replay
        steps[-1] = shrink_step(steps[-1], lambda step: is_same(judge(step, *servers), finding))
    before = None
    while steps != before:
        before = list(steps)
        steps = drop_steps(steps, fails)
        for i in reversed(range(len(steps))):
            steps[i] = shrink_step(steps[i], lambda step: fails(steps[:i] + [step] + steps[i + 1:]))
    return steps, replay(steps, servers) or finding
