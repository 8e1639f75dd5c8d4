"""Checks mounts of one file system against a model of its guarantees. It needs root.

Each mode prints "ok NAME", or "not ok NAME" and the evidence. The same directory of a local disk may be given
in place of the mounts, which checks the model itself.
"""
import argparse
import multiprocessing
import os
import sys

import workloads
from cluster import Cluster
from contents import Violation
from generate import FAULTS, PROFILES, generate
from sequence import Runner
from worker import Stuck


def parse_arguments():
    parser = argparse.ArgumentParser(prog='fs_model', description=__doc__)
    parser.add_argument('mode', choices=('steps', 'replay', 'concurrent'),
                        help='run random steps, the steps on standard input, or concurrent workloads')
    parser.add_argument('mount_points', nargs='+', type=os.path.abspath,
                        help='one to three mounts: A, B and C')
    parser.add_argument('--seed', type=int, default=1, help='the first seed (1)')
    parser.add_argument('--seeds', type=int, default=1, help='the number of seeds (1)')
    parser.add_argument('--length', type=int, default=60,
                        help='steps in a sequence, or rounds of a workload (60)')
    parser.add_argument('--profile', choices=(*PROFILES, *workloads.WORKLOADS),
                        help='only this profile or workload')
    parser.add_argument('--fault', choices=FAULTS, action='append', default=[], help='may be repeated')
    parser.add_argument('--pauses', type=int, default=0,
                        help='pauses in a sequence, during which caches expire (0)')
    parser.add_argument('--cluster', type=os.path.abspath, help='the directory of the cluster, for faults')
    parser.add_argument('--expire', action='store_true',
                        help='wait until a session expires, instead of ending it')
    parser.add_argument('--keep-going', action='store_true', help='try the remaining seeds after a failure')
    parser.add_argument('--match', default='', metavar='REGEX',
                        help='look only for failures that match, as "STEP; STEP; KIND in OPERATION"')
    return parser.parse_args()


def report(name, failure):
    """The output can be given to `replay`."""
    print(f'not ok {name}: {failure.summary()}')
    for number, step in enumerate(failure.steps, 1):
        print(f'    {step:48} # {number}')
    print(f'    # the last step failed: {failure.details}')
    if failure.kind == 'stuck':
        end(False)


def run_steps(options, cluster, title):
    runner, passed = Runner(options.mount_points, cluster), True
    for seed in range(options.seed, options.seed + options.seeds):
        failure = runner.run(generate(seed, len(options.mount_points), options.profile, options.length,
                                      options.fault, options.pauses), hurry=bool(options.match))
        if failure and (failure.kind == 'stuck' or failure.matches(options.match)):
            report(f'{title}, seed {seed}',
                   failure if options.expire else runner.reduce(failure, options.match))
            passed = False
            if not options.keep_going:
                break
    if passed:
        print(f'ok {title}: {runner.count} steps from seeds {options.seed} to {seed}'
              + f', {runner.fault_errors} failed by faults' * bool(options.fault))
    return passed


def replay(options, cluster, title):
    """Sequences are separated by empty lines. The first line names a sequence if it is a comment.

    Steps may have the prefix that they get in a test's log.
    """
    runner, passed = Runner(options.mount_points, cluster), True
    for text in sys.stdin.read().replace('#     ', '').strip().split('\n\n'):
        name = text.split('\n')[0][1:].strip() if text.startswith('#') else title
        failure = runner.run([step for line in text.split('\n') if (step := line.partition('#')[0].strip())])
        if failure:
            report(name, failure)
            passed = False
        else:
            print(f'ok {name}')
    return passed


def run_concurrent(options, cluster, title):
    runner, passed = Runner(options.mount_points, cluster), True
    for name in [options.profile] if options.profile else workloads.WORKLOADS:
        try:
            for seed in range(options.seed, options.seed + options.seeds):
                for fault in options.fault or [None]:
                    runner.settle()
                    workloads.run(name, cluster, seed, options.length, fault)
            print(f'ok {title}: {name}')
        except (Violation, Stuck, OSError) as error:
            print(f'not ok {title}: {name}, seed {seed}: {type(error).__name__.lower()}\n    # {error}')
            passed = False
            if isinstance(error, Stuck):
                break
    return passed


def end(passed):
    """Does not wait for the workers, which may be stuck in a mount."""
    sys.stdout.flush()
    for child in multiprocessing.active_children():
        child.kill()
    os._exit(0 if passed else 1)


def main():
    options = parse_arguments()
    sys.stdout.reconfigure(line_buffering=True)
    os.umask(0)
    count = len(options.mount_points)
    title = ', '.join([f'{options.mode} on {count} mount{"s" * (count > 1)}', *options.fault])
    mode = {'steps': run_steps, 'replay': replay, 'concurrent': run_concurrent}[options.mode]
    end(mode(options, Cluster(options.cluster, options.mount_points, options.expire), title))


main()
