"""Runs generated statements with the planner's rewrites on and off, and prints each difference as a minimal
script. Rows, errors, column definitions and changed rows must be equal.

Each statement runs several times with other values, as text and prepared. The exit status is 1 if a result
differs, if a rule never fired, or if too many statements were rejected.
"""
import argparse
import collections
import dataclasses
import itertools
import re
import sys

from client import Client, Result
from oracles import Finding
from reduce import shrink_step
from rewrite_statements import Statements
from rewrite_tables import RESET
from tree import literal, render

# The names in Last_query_rewrites. Each must occur in a run, and no other may.
RULES = ('fold_constants', 'push_not', 'inner_join', 'anti_join', 'flatten_join', 'merge_derived',
         'merge_cte', 'push_condition', 'push_join_key', 'exists_to_in', 'correlate_in', 'row_not_in',
         'expression_join', 'rare_values', 'binary_search', 'generated_column', 'drop_grouping')

SWITCH = 'drover_rewrites'
STATEMENTS_PER_SEED = 50
REJECTED_MAX = .05  # the share of statements that may fail, since they compare little

# MySQL's own rewrites have faults, so a result is accepted if MySQL gives it with or without them.
MYSQL_UNOPTIMIZED = "SET optimizer_switch = '{}'".format(','.join(f'{flag}=off' for flag in (
    'semijoin', 'materialization', 'derived_merge', 'derived_condition_pushdown', 'block_nested_loop')))
MYSQL_REFUSALS = 1030, 1093, 1235  # an internal error, a write that reads its table, an unsupported feature
TIMED_OUT = 3024
TIME_LIMIT = 'SET max_execution_time = 2000'  # a rare join of joins has more rows than fit into memory
LONGER_LIMIT = 'SET max_execution_time = 8000'
TOO_COMPLEX = 1104  # for SQLite; a rewrite may cure this error, but not cause it

# The `rows` of a write are its counts, and then the tables that it may have changed.
Outcome = collections.namedtuple('Outcome', 'error rows columns message')


def executions(statement):
    """Returns the SQL with placeholders, and the distinct lists of parameters."""
    values = []
    sql = render(statement.tree, values)
    return sql, list(dict.fromkeys(tuple(value[at] for value in values) for at in statement.rounds))


def with_literals(sql, parameters):
    return sql.replace('%', '%%').replace('?', '%s') % tuple(map(literal, parameters))


def comparable(statement, rows):
    if statement.is_loose:
        rows = [tuple(value and value.lower().replace('á', 'a').rstrip() for value in row) for row in rows]
    return rows if statement.kind == 'sorted' else sorted(rows, key=repr)


class Session:
    def __init__(self, port, database, *settings, reports_rules=False):
        self.client = Client(port)
        self.reports_rules = reports_rules
        self.fired = set()  # the rules that changed any execution of the last statement
        self.require(f'CREATE DATABASE IF NOT EXISTS {database}', f'USE {database}', *settings)

    def require(self, *statements):
        for sql in statements:
            self.client.require(sql)

    def create(self, setup):
        """Returns whether every step succeeded."""
        self.require(*RESET)
        return not any([self.client.run(render(step.tree)).error for step in setup])

    def observe(self, statement, execute):
        client = self.client
        if not statement.reads:
            client.require('BEGIN')
        error, rows, message = execute()
        rows, columns = comparable(statement, rows), client.columns
        if self.reports_rules and not error:
            (_, names), = client.require("SHOW SESSION STATUS LIKE 'Last_query_rewrites'")
            self.fired.update(filter(None, names.split(',')))
        if not statement.reads:
            for table in statement.table.split() * (not error):
                rows += [(table, *row) for row in comparable(statement, client.run(f'TABLE {table}').rows)]
            client.require('ROLLBACK')
        return Outcome(error, rows, columns, message)

    def run(self, statement, sql, rounds):
        """Returns an Outcome for each round."""
        client = self.client
        self.fired = set()
        if not statement.prepared:
            return [self.observe(statement, lambda: client.run(with_literals(sql, values)))
                    for values in rounds]
        handle = client.prepare(sql)
        if isinstance(handle, Result):
            return [Outcome(handle.error, [], [], handle.message)] * len(rounds)
        announced = client.columns
        outcomes = [self.observe(statement, lambda: client.execute(handle, values)) for values in rounds]
        client.deallocate(handle)
        return [outcome._replace(columns=announced + outcome.columns) for outcome in outcomes]


def difference(got, expected):
    """Returns what differs in two outcomes, apart from their columns, and how."""
    if got.error != expected.error:
        return f'error ({got.error} for {expected.error})', f'{got.message!r} instead of {expected.message!r}'
    if got.rows != expected.rows:
        ours, theirs = collections.Counter(got.rows), collections.Counter(expected.rows)
        if ours == theirs:
            return 'order', f'{got.rows[:8]} instead of {expected.rows[:8]}'
        extra, missing = list((ours - theirs).elements()), list((theirs - ours).elements())
        return 'rows', f'extra {extra[:8]}, missing {missing[:8]}'
    return None


class Comparison:
    def __init__(self, o):
        reports_rules = o.switch == SWITCH
        self.on, self.off = (Session(o.drover, o.database, f'SET {o.switch} = {state}', TIME_LIMIT,
                                     reports_rules=reports_rules) for state in ('ON', 'OFF'))
        self.mysql = [Session(o.mysql, o.database, *settings)
                      for settings in ([MYSQL_UNOPTIMIZED], [])] if o.mysql else []
        self.outcomes = []  # of the last statement, with the rewrites

    def configure(self, settings):
        for session in self.on, self.off, *self.mysql:
            session.require(*settings)

    def create(self, setup):
        return all([session.create(setup) for session in (self.on, *self.mysql[:1])])

    def run_patiently(self, statement, sql, values):
        """A result that just fits the time limit without the rewrites may just miss it with them."""
        self.on.require(LONGER_LIMIT)
        outcome, = self.on.run(statement, sql, [values])
        self.on.require(TIME_LIMIT)
        return outcome

    def judge(self, statement):
        """Returns a Finding or None."""
        sql, rounds = executions(statement)
        self.outcomes = self.on.run(statement, sql, rounds)
        self.off.reports_rules = bool(self.on.fired)
        for number, (on, off) in enumerate(zip(self.outcomes, self.off.run(statement, sql, rounds)), 1):
            if off.error == TIMED_OUT:
                self.outcomes = [off]  # it counts as rejected
                return None
            if on.error == TIMED_OUT:
                on = self.run_patiently(statement, sql, rounds[number - 1])
            if off.error == TOO_COMPLEX:
                continue
            if found := difference(on, off):
                return Finding(f'the rewrites change the {found[0]}', f'execution {number}: {found[1]}')
            if on.columns != off.columns:
                ours, theirs = next(pair for pair in itertools.zip_longest(on.columns, off.columns)
                                    if pair[0] != pair[1])
                return Finding('the rewrites change the columns', f'{ours} instead of {theirs}')
        if self.off.fired:
            return Finding('rules fire although they are off', ', '.join(sorted(self.off.fired)))
        return self.judge_by_mysql(statement, sql, rounds) if self.mysql else None

    def judge_by_mysql(self, statement, sql, rounds):
        """MySQL gets each round by itself, since it converts parameters to the types of earlier ones."""
        for number, (ours, values) in enumerate(zip(self.outcomes, rounds), 1):
            for session in self.mysql:
                theirs, = session.run(statement, sql, [values])
                if theirs.error in MYSQL_REFUSALS or not (found := difference(ours, theirs)):
                    break
            else:
                return Finding(f'MySQL differs in the {found[0]}', f'execution {number}: {found[1]}')
        return None

    def reduce(self, setup, statement, finding):
        """Returns the smallest setup and statement with the same verdict, and their finding."""
        errors = {outcome.error for outcome in self.outcomes} | {0}

        def fails(candidate):
            found = self.judge(candidate)
            return bool(found) and found.verdict == finding.verdict and all(
                outcome.error in errors for outcome in self.outcomes)

        def fails_after(steps):
            return self.create(steps) and fails(statement)

        single = (dataclasses.replace(statement, rounds=(at,)) for at in statement.rounds)
        statement = next(filter(fails, single), statement)
        while (smaller := shrink_step(statement, fails)) != statement:
            statement = smaller
        setup = list(setup)
        for at in reversed(range(len(setup))):  # from the end, since a step needs only earlier ones
            before, after = setup[:at], setup[at + 1:]
            if fails_after(before + after):
                del setup[at]
            else:
                setup[at] = shrink_step(setup[at], lambda step: fails_after([*before, step, *after]))
        self.create(setup)
        return setup, statement, self.judge(statement) or finding


def script(statement):
    sql, rounds = executions(statement)
    if statement.prepared:
        return [f'{sql}; -- prepared', *(f'-- with {", ".join(map(literal, values))}' for values in rounds)]
    return [with_literals(sql, values) + ';' for values in rounds]


class Run:
    def __init__(self, o):
        self.options, self.comparison = o, Comparison(o)
        self.counts, self.fired, self.errors = (collections.Counter() for _ in range(3))
        self.known = re.findall(r'(?m)^\d+:\d+', o.skip.read()) if o.skip else []

    def create(self, seed, case):
        if not self.comparison.create(case.setup):
            sys.exit('\n'.join([f'-- seed {seed}: a step fails', *map(str, case.setup)]))

    def report(self, place, case, statement, finding):
        self.counts['differ'] += 1
        setup = []
        if self.counts['differ'] <= self.options.reduce:
            setup, statement, finding = self.comparison.reduce(case.setup, statement, finding)
        print(f'-- seed {place}: {finding.verdict}, {finding.detail}',
              f'-- rules: {", ".join(sorted(self.comparison.on.fired)) or "none"}',
              *(f'{sql};' for sql in case.settings), *setup, *script(statement), '', sep='\n', flush=True)

    def check(self, seed, number, case, statement):
        comparison, fired = self.comparison, set()
        for variant in statement, dataclasses.replace(statement, prepared=True):
            try:
                finding = comparison.judge(variant)
            except OSError as error:
                print(*(f'{sql};' for sql in case.settings), *case.setup, *script(variant), sep='\n')
                sys.exit(f'seed {seed}:{number}: {error}')
            fired |= comparison.on.fired
            if finding and finding.verdict.startswith('MySQL') and f'{seed}:{number}' in self.known:
                self.counts['known to differ from MySQL'] += 1
                break
            if finding:
                self.report(f'{seed}:{number}', case, variant, finding)
                self.create(seed, case)
                break
        else:
            outcomes = comparison.outcomes
            if all(outcome.error for outcome in outcomes):
                self.counts['rejected'] += 1
                self.errors[f'#{outcomes[0].error}'] += 1
                if self.options.show_rejected:
                    print(f'-- seed {seed}:{number}: {outcomes[0].message}', script(statement)[0], sep='\n')
            elif any(outcome.rows and (statement.reads or outcome.rows[0] != ('0',)) for outcome in outcomes):
                self.counts['equal with rows'] += 1
            else:
                self.counts['equal and empty'] += 1
        self.fired.update(fired)

    def run(self):
        """Returns the reasons why the run has failed."""
        o = self.options
        for seed, done in enumerate(range(0, o.statements, STATEMENTS_PER_SEED), o.seed):
            case = Statements(seed, for_mysql=bool(o.mysql))
            self.comparison.configure(case.settings)
            self.create(seed, case)
            for number in range(min(STATEMENTS_PER_SEED, o.statements - done)):
                self.check(seed, number, case, case.statement())
        for title, counts in ('statements', self.counts), ('errors', self.errors), ('rules', self.fired):
            print(f'{title}:', ', '.join(f'{what} {n}' for what, n in counts.most_common()) or 'none')
        failures = ['results differ'] * bool(self.counts['differ'])
        if self.counts['rejected'] > REJECTED_MAX * o.statements:
            failures.append('too many statements were rejected')
        if o.switch == SWITCH:
            failures += [f'the rule {rule} never fired' for rule in RULES if rule not in self.fired]
            failures += [f'the rule {rule} is not in RULES' for rule in self.fired if rule not in RULES]
            failures += ['no rule fired'] * (not self.fired)
        return failures


def options():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('drover', type=int, help="drover's MySQL port")
    parser.add_argument('--mysql', type=int, help="MySQL 8.4's port, to compare rows and errors with it too; "
                        'the seeds then give other statements')
    parser.add_argument('--database', default='rewrites', help='to use on both servers')
    parser.add_argument('--seed', type=int, default=1,
                        help=f'the first one; each makes tables and {STATEMENTS_PER_SEED} statements')
    parser.add_argument('--statements', type=int, default=1000)
    parser.add_argument('--switch', default=SWITCH, help='the session variable to turn on and off')
    parser.add_argument('--skip', type=argparse.FileType(),
                        help='a file whose lines begin with SEED:NUMBER of known differences from MySQL')
    parser.add_argument('--reduce', type=int, default=5, help='how many findings to reduce')
    parser.add_argument('--show-rejected', action='store_true', help='print the statements that always fail')
    return parser.parse_args()


if __name__ == '__main__':
    sys.exit('\n'.join(Run(options()).run()) or None)
