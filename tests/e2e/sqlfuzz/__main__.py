"""Runs generated cases on drover and on MySQL 8.4, and prints each wrong result as a minimal script.

The exit status is 1 if a result was wrong.
"""
import argparse
import collections
import itertools
import json
import lzma
import re
import sys

from cases import Case
from client import Result
from effects import Effects
from forms import Forms
from operands import Operands
from oracles import WRONG, Finding, Server, judge
from programs import Programs
from reduce import reduce
from structures import Structures
from tree import Step

GENERATORS = {'types': Case, 'structures': Structures, 'effects': Effects, 'programs': Programs,
              'forms': Forms, 'operands': Operands}


class Recording:
    """Stands in for the reference. With a server it records, and without one it replays."""

    def __init__(self, path, server):
        self.path, self.server, self.case = path, server, -1
        self.cases = [] if server else json.load(lzma.open(path))

    def reset(self):
        self.case += 1
        if self.server:
            self.server.reset()
            self.cases.append([])

    def observe(self, step, _):
        if self.server:
            observed = self.server.observe(step)
            self.cases[-1].append((str(step), *observed))
            return observed
        steps = self.cases[self.case]
        assert steps and steps[0][0] == str(step), f'{self.path} lacks {step}; record it again'
        _, (error, rows, message), finding = steps.pop(0)
        return Result(error, list(map(tuple, rows)), message), finding and Finding(*finding)

    def save(self):
        with lzma.open(self.path, 'wt') as out:
            json.dump(self.cases, out)


def undo(step, servers):
    """Deletes the row of an INSERT that had different results. Returns whether the tables agree again."""
    row = re.search(r' SET (id = \d+)', str(step))
    return row and not judge(Step('define', f'DELETE FROM {step.table} WHERE {row[1]}', step.table), *servers)


def run_case(case, servers, counts, known):
    """Returns the findings, each with its number and steps. `known` has the numbers to excuse. The case ends
    when the servers' tables may differ."""
    steps, found = [], []
    for server in servers:
        server.reset()
    for number, step in enumerate(case.steps()):
        steps.append(step)
        finding = judge(step, *servers)
        if finding and number in known:
            finding = finding._replace(verdict='known')
        counts[finding.verdict if finding else 'same'] += 1
        if finding:
            found.append((number, list(steps), finding))
            if not step.reads and step.kind != 'trial' and not undo(steps.pop(), servers):
                break
    return found


def options():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('drover', type=int, help="drover's MySQL port")
    parser.add_argument('--mysql', type=int, help="the reference's port")
    parser.add_argument('--database', default='sqlfuzz', help='to use on both servers')
    parser.add_argument('--recording', help="the reference's results: written with --mysql, else read")
    parser.add_argument('--generator', choices=GENERATORS, default='types',
                        help='many types, nested queries, writes with their effects, routines, '
                             "the values of web forms, or functions' results")
    parser.add_argument('--seed', type=int, default=1, help='of the first case')
    parser.add_argument('--skip', help='a file whose lines begin with SEED:STEP of known differences')
    parser.add_argument('--no-plan-cache', action='store_true', help="turn drover's off")
    parser.add_argument('--locking', action='store_true', help="drover's queries lock their rows")
    parser.add_argument('--statements', type=int, default=3000)
    parser.add_argument('--cases', type=int, help='run this many seeds instead')
    parser.add_argument('--wrong', nargs='+', default=WRONG, help='the verdicts that fail (oracles.py)')
    parser.add_argument('--show', nargs='+', help='the verdicts to print, instead of those')
    parser.add_argument('--reduce', type=int, default=20, help='how many findings to reduce')
    parsed = parser.parse_args()
    if not parsed.mysql and not parsed.recording:
        parser.error('give --mysql or --recording')
    return parsed


def main():
    o = options()
    reference = o.mysql and Server(o.mysql, o.database)
    if o.recording:
        reference = Recording(o.recording, reference)
    servers = Server(o.drover, o.database), reference
    if o.no_plan_cache:
        servers[0].require('SET drover_plan_cache = OFF')
    if o.locking:
        servers[0].lock = ' FOR UPDATE'
    counts = collections.Counter()
    shown = itertools.count()
    kind = GENERATORS[o.generator]
    known = collections.defaultdict(set)
    for seed, numbers in re.findall(r'(?m)^(\d+):([\d,]+)', open(o.skip).read()) if o.skip else ():
        known[int(seed)].update(map(int, numbers.split(',')))
    seeds = itertools.takewhile(lambda _: counts.total() < o.statements, itertools.count(o.seed))
    for seed in range(o.seed, o.seed + o.cases) if o.cases else seeds:
        for number, steps, finding in run_case(kind(seed), servers, counts, known[seed]):
            if finding.verdict not in (o.show or o.wrong):
                continue
            if not o.recording and next(shown) < o.reduce:
                steps, finding = reduce(steps, finding, servers)
            else:
                steps = steps[-1:]
            print(f'-- seed {seed}:{number}, {finding.verdict}: {finding.detail}', *steps, '',
                  sep='\n', flush=True)
    if o.recording and o.mysql:
        reference.save()
    print(', '.join(f'{n} {verdict}' for verdict, n in counts.most_common()))
    return any(counts[verdict] for verdict in o.wrong)


sys.exit(main())
