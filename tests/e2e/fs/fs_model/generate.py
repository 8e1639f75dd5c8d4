"""Makes a list of steps from a seed.

A step is a line such as `B1 write 2 16000 500`: user 1 on mount B writes 500 bytes at offset 16000 through
its descriptor 2. User 0 is root, and `-` is the test itself. A profile concentrates on a few operations,
files and processes, because a bug needs several related steps in a row.
"""
import random

OPERATIONS = {
    'open': 12, 'close': 8, 'write': 8, 'append': 8, 'read': 8, 'cat': 5, 'fsync': 3, 'fstat': 3, 'stat': 4,
    'ftruncate': 2, 'truncate': 2, 'fallocate': 1, 'mapread': 3, 'mapwrite': 3, 'setappend': 1, 'lock': 8,
    'getlock': 1, 'unlink': 2, 'link': 2, 'rename': 3, 'chmod': 3, 'chown': 1, 'list': 2, 'opendir': 2,
    'readdir': 4, 'send': 3, 'seekend': 3,
    # Several steps in a row: `>`, `>>`, saving as an editor does, a write or a read under a lock, and the
    # beginning of a listing.
    'put': 3, 'add': 3, 'replace': 2, 'locked': 3, 'refresh': 3, 'scan': 1}
# The operations, the number of names, and whether there are several users.
PROFILES = {
    'all': (' '.join(OPERATIONS), 4, True),
    'contents': ('open close write append read cat fsync fstat stat ftruncate truncate fallocate mapread '
                 'mapwrite setappend lock send seekend', 1, False),
    'growth': ('open close add put append write refresh read send seekend fstat', 1, False),
    'append': ('open close append add fsync locked read', 1, False),
    'write': ('open close write fsync locked read', 1, False),
    'ranges': ('open close locked', 1, False),
    'mmap': ('open close write read fsync lock ftruncate mapread mapwrite cat', 1, False),
    'locks': ('open close lock getlock write read', 1, True),
    'listing': ('add scan readdir', 3, False),
    'create': ('open close put stat unlink chmod chown', 4, True),
    'private': ('put stat unlink', 4, True),
    'replace': ('replace list cat', 2, False),
    'names': ('open close write put rename link unlink list stat cat', 3, False),
}
FAULTS = ('kill', 'endsession', 'fill', 'restore')
INLINE_MAX = 16384


class Generator:
    """Tracks names and descriptors roughly, only so that most steps are not skipped."""

    def __init__(self, seed, mounts, profile):
        self.dice = dice = random.Random(seed)
        operations, names, several_users = PROFILES[profile]
        self.operations = operations.split()
        self.weights = [OPERATIONS[operation] * dice.choice((1, 1, 3)) for operation in self.operations]
        self.letters = 'ABC'[:mounts]
        self.processes = [f'{letter}{user}' for letter in self.letters
                          for user in (dice.sample((0, 1, 2), 2) if several_users else (0,))]
        self.names = ['a', 'b', 'c', 'd/e'][:names]
        self.modes = ('666', '666', '644', '600', '622', '400') if several_users and names > 1 else ('666',)
        self.scale = dice.choice((40, 40, 6000, INLINE_MAX, INLINE_MAX, 60000, 300000))
        self.existing, self.descriptors, self.unlocks = set(), {}, []

    def offset(self):
        near_edge = self.dice.choice((4096, INLINE_MAX)) + self.dice.randint(-20, 1)
        return self.dice.choice((0, self.dice.randint(0, self.scale), self.dice.randint(0, self.scale),
                                 near_edge if self.scale > 4096 else 0))

    def length(self):
        return self.dice.randint(8, self.dice.choice((30, self.scale // 2)))

    def name(self):
        exists = self.existing and self.dice.random() < 0.8
        return self.dice.choice(sorted(self.existing) if exists else self.names)

    def open(self, process):
        dice, name = self.dice, self.dice.choice(self.names)
        slot = min(set(range(1, 5)) - {slot for owner, slot in self.descriptors if owner == process})
        if slot == 4:
            return self.use('close')
        appends = 0 if 'append' not in self.operations else 0.4 if 'write' in self.operations else 0.9
        chances = {'CREAT': 0.4 if name in self.existing else 0.9, 'EXCL': 0.1, 'TRUNC': 0.15,
                   'APPEND': appends, 'SYNC': 0.05}
        flags = [dice.choice(('RDWR', 'RDWR', 'RDWR', 'WRONLY', 'RDONLY'))]
        flags += [flag for flag, chance in chances.items() if dice.random() < chance]
        if not {'CREAT', 'EXCL'} <= set(flags) if name in self.existing else 'CREAT' in flags:
            self.existing.add(name)
            self.descriptors[process, slot] = flags
        return process, 'open', slot, name, '|'.join(flags), dice.choice(self.modes)

    def lock(self, operation):
        kind = self.dice.choice(('posix', 'ofd') if operation == 'getlock' else ('flock', 'posix', 'ofd'))
        how = self.dice.choice(('shared', 'exclusive') + ('unlock', 'unlock') * (operation == 'lock'))
        if kind == 'flock' or self.dice.random() < 0.4:
            return kind, how, 0, 0
        return kind, how, self.dice.randrange(0, 40, 10), self.dice.randrange(0, 30, 10)

    def use(self, operation):
        """A step on a descriptor."""
        fitting = [key for key, flags in self.descriptors.items()
                   if operation not in ('write', 'append') or ('APPEND' in flags) == (operation == 'append')]
        if not fitting:
            return None
        process, slot = key = self.dice.choice(fitting)
        arguments = ()
        if operation == 'close':
            del self.descriptors[key]
        elif operation == 'setappend':
            self.descriptors[key].append('APPEND')
        elif operation in ('read', 'send', 'mapread') and self.dice.random() < 0.6:
            arguments = 0, 1000000
        elif operation in ('read', 'send', 'mapread', 'write', 'mapwrite'):
            arguments = self.offset(), self.length()
        elif operation in ('append', 'ftruncate', 'fallocate'):
            arguments = (self.length() if operation == 'append' else self.offset(),)
        elif operation in ('lock', 'getlock'):
            arguments = self.lock(operation)
        return process, operation, slot, *arguments

    def put(self, process, name, flag='TRUNC'):
        self.existing.add(name)
        write = ('write', 9, 0) if flag == 'TRUNC' else ('append', 9)
        return [(process, 'open', 9, name, f'WRONLY|CREAT|{flag}', self.dice.choice(self.modes)),
                (process, *write, self.length()), (process, 'close', 9)]

    def locked(self):
        if not self.descriptors:
            return []
        (process, slot), flags = self.dice.choice(list(self.descriptors.items()))
        kind, offset, length = self.dice.choice(('flock', 'posix', 'ofd')), self.offset(), self.length()
        region = (0, 0) if kind == 'flock' or 'APPEND' in flags else (offset, length)
        write = ('append', slot) if 'APPEND' in flags else ('write', slot, offset)
        self.unlocks.append((process, 'lock', slot, kind, 'unlock', *region))
        return [(process, 'lock', slot, kind, 'exclusive', *region), (process, *write, length)]

    def refresh(self):
        if not self.descriptors:
            return []
        process, slot = self.dice.choice(list(self.descriptors))
        look = self.dice.choice((('read', slot, 0, 1000000), ('send', slot, 0, 1000000), ('seekend', slot)))
        return [(process, 'lock', slot, 'flock', 'shared', 0, 0), (process, *look),
                (process, 'lock', slot, 'flock', 'unlock', 0, 0)]

    def steps(self):
        if self.unlocks and self.dice.random() < 0.5:
            return [self.unlocks.pop(0)]
        operation, = self.dice.choices(self.operations, self.weights)
        process = self.dice.choice(self.processes)
        if operation in ('put', 'add'):
            return self.put(process, self.dice.choice(self.names),
                            'TRUNC' if operation == 'put' else 'APPEND')
        if operation == 'replace':
            steps = self.put(process, 'new') + [(process, 'rename', 'new', self.name(), 'replace')]
            self.existing.remove('new')
            return steps
        if operation == 'scan':
            return [(process, 'opendir', '.'), (process, 'readdir', 2)]
        if operation in ('locked', 'refresh'):
            return getattr(self, operation)()
        return filter(None, [self.step(process, operation, self.name())])

    def step(self, process, operation, name):
        dice = self.dice
        if operation == 'open':
            return self.open(process)
        if operation in ('link', 'rename'):
            to = dice.choice(self.names)
            how = dice.choice(('replace', 'replace', 'replace', 'noreplace', 'exchange'))
            if name in self.existing:
                self.existing -= {name} if operation == 'rename' and how == 'replace' else set()
                self.existing.add(to)
            return process, operation, name, to, *[how] * (operation == 'rename')
        if operation == 'unlink':
            self.existing.discard(name)
        arguments = {'cat': (name,), 'stat': (dice.choice(self.names),), 'unlink': (name,),
                     'truncate': (name, self.offset()), 'chmod': (name, dice.choice(self.modes)),
                     'chown': (name, dice.randrange(3)), 'list': (dice.choice('...d'),),
                     'opendir': (dice.choice('...d'),), 'readdir': (dice.randint(1, 3),)}
        return (process, operation, *arguments[operation]) if operation in arguments else self.use(operation)

    def fault(self, kind):
        """The steps of one fault, in order."""
        return {'kill': [('kill', self.dice.choice(('leader', 1, 2, 3))), ('start',)],
                'endsession': [('endsession', self.dice.choice(self.letters)), ('recover',)],
                'fill': [('fill',), ('recover',)],
                'restore': [('backup',), ('restore',), ('recover',)]}[kind]


def generate(seed, mounts, profile, length, faults=(), pauses=0):
    """Without a profile, the seed selects one. Each of `faults` occurs once."""
    generator = Generator(seed, mounts, profile or ('all', 'contents', *PROFILES)[seed % (len(PROFILES) + 2)])
    dice, steps = generator.dice, []
    for name in generator.names:
        steps += generator.put('A0', name) if dice.random() < 0.5 else []
    while len(steps) < length:
        steps += generator.steps()
    # The first pause outlasts cached attributes, and the second the delay of unsaved writes.
    for extra in [*map(generator.fault, faults),
                  *([('pause', dice.choice((1200, 2500)))] for _ in range(pauses))]:
        for place, step in zip(sorted(dice.sample(range(length // 5, len(steps)), len(extra))), extra):
            steps.insert(place, ('-', *step))
    return [' '.join(map(str, step)) for step in steps]
