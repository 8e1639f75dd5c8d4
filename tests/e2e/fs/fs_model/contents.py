"""The contents that one file may have.

A write takes effect at an unknown time before its mount next flushes the file, so the model keeps every
state that is still possible, called a world. The set of worlds is closed: with each world it holds those
in which more of the pending writes have taken effect. A flush or an observation removes worlds, and an
observation that would remove the last one is a violation. With one mount, all worlds look the same.

The model assumes that a mount's writes to one file take effect in order, each as a whole.
"""
from collections import namedtuple
from mmap import PAGESIZE

# `applied` counts, for each mount, its pending writes that have taken effect or been dropped. `lost` has
# the numbers of the writes that were dropped.
World = namedtuple('World', 'data applied lost')
# `offset` is None for an append. A write that `may_fail` was made during a fault.
Write = namedtuple('Write', 'number offset data may_fail')


class Violation(Exception):
    """A result that the guarantees do not allow. The first argument is its kind, the second the details."""

    def __str__(self):
        return self.args[1]


def written(data, write):
    if write.offset is None or not write.data:
        return data + write.data
    return data[:write.offset].ljust(write.offset, b'\0') + write.data + data[write.offset + len(write.data):]


def resized(data, size):
    return data[:size].ljust(size, b'\0')


def replaced(counts, index, value):
    return counts[:index] + (value,) + counts[index + 1:]


def common_length(a, b):
    length = min(len(a), len(b))
    difference = int.from_bytes(a[:length], 'big') ^ int.from_bytes(b[:length], 'big')
    return length - (difference.bit_length() + 7) // 8


class Contents:
    def __init__(self, mounts):
        self.pending = [[] for _ in range(mounts)]
        self.update({World(b'', (0,) * mounts, frozenset())})

    def update(self, worlds):
        self.worlds, self.cached_views = set(worlds), {}
        todo = list(self.worlds)
        while todo:
            for world in self.successors(todo.pop()):
                if world not in self.worlds:
                    self.worlds.add(world)
                    todo.append(world)

    def successors(self, world):
        for mount, pending in enumerate(self.pending):
            if world.applied[mount] < len(pending):
                write = pending[world.applied[mount]]
                applied = replaced(world.applied, mount, world.applied[mount] + 1)
                yield World(written(world.data, write), applied, world.lost)
                if write.may_fail:
                    yield World(world.data, applied, world.lost | {write.number})

    def views(self, mount):
        """For each world, the file as this mount sees it: with its own pending writes."""
        if mount not in self.cached_views:
            self.cached_views[mount] = views = {}
            for world in self.worlds:
                views[world] = world.data
                for write in self.pending[mount][world.applied[mount]:]:
                    views[world] = written(views[world], write)
        return self.cached_views[mount]

    def sizes(self, mount):
        return {len(view) for view in self.views(mount).values()}

    def others_pending(self, mount):
        return any(pending for other, pending in enumerate(self.pending) if other != mount)

    def write(self, mount, write):
        self.pending[mount].append(write)
        self.update(self.worlds)

    def lose(self, write):
        self.update(world._replace(lost=world.lost | {write.number}) for world in self.worlds)

    def flush(self, mount, count=None):
        """The first `count` pending writes of the mount, or all of them, have taken effect or failed."""
        count = len(self.pending[mount]) if count is None else count
        del self.pending[mount][:count]
        self.update(world._replace(applied=replaced(world.applied, mount, world.applied[mount] - count))
                    for world in self.worlds if world.applied[mount] >= count)

    def discard(self, mount):
        """The mount's writes that have not taken effect never will."""
        pending, self.pending[mount] = self.pending[mount], []
        self.update(World(world.data, replaced(world.applied, mount, 0),
                          world.lost | {write.number for write in pending[world.applied[mount]:]})
                    for world in self.worlds)

    def endanger(self, mount):
        self.pending[mount] = [write._replace(may_fail=True) for write in self.pending[mount]]
        self.update(self.worlds)

    def resize(self, mount, size, shrink, may_fail):
        """Takes effect at once, after the mount's own appends."""
        appends = [i + 1 for i, write in enumerate(self.pending[mount]) if write.offset is None]
        self.flush(mount, None if may_fail else max(appends, default=0))
        if shrink:
            self.pending[mount] = [write._replace(data=write.data[:max(0, size - write.offset)])
                                   for write in self.pending[mount]]
        worlds = {world._replace(data=resized(world.data, size if shrink else max(size, len(world.data))))
                  for world in self.worlds}
        self.update(worlds | self.worlds if may_fail else worlds)

    def confirm(self, numbers):
        """The writer was told that these writes are saved."""
        worlds = {world for world in self.worlds if not world.lost & numbers}
        if not worlds:
            raise Violation('false success', 'it succeeded although a write through this descriptor was lost')
        self.update(worlds)

    def observe(self, mount, offset, length, data):
        """Keeps the worlds in which a current read returns `data`; returns False if there is none."""
        def shows_unplaced_append(world):
            size = len(world.data)
            for write in self.pending[mount][world.applied[mount]:]:
                if write.offset is None and max(size, offset) < min(size + len(write.data), offset + length):
                    return True
                size = max(size, (size if write.offset is None else write.offset) + len(write.data))
            return False

        worlds = {world for world, view in self.views(mount).items()
                  if view[offset:offset + length] == data and not shows_unplaced_append(world)}
        if worlds:
            self.update(worlds)
        return bool(worlds)


class Reader:
    """What a descriptor may read: any mixture of the versions since it was opened or revalidated.

    It is `current` for as long as no write of another mount can have taken effect since then.
    """

    def __init__(self, contents, mount):
        self.contents, self.mount = contents, mount
        self.versions, self.sizes, self.current = set(), set(), not contents.others_pending(mount)
        self.before_append = 0  # the largest size that it could see before an append of its mount
        self.follow()

    def follow(self):
        self.versions.update(self.contents.views(self.mount).values())
        self.sizes.update(self.contents.sizes(self.mount))

    def own_change(self, change):
        """A descriptor always sees the changes of its own mount."""
        self.versions = {change(version) for version in self.versions}
        self.sizes = {len(change(bytes(size))) for size in self.sizes}
        self.before_append = min(self.before_append, len(change(bytes(self.before_append))))

    def own_append(self):
        """The cluster chooses the position, so only the versions that are yet to come contain it."""
        self.before_append = max((self.before_append, *self.sizes))
        self.sizes = set()

    def check(self, offset, length, data, origin):
        """For a descriptor that is not current. origin(bytes) says which write they come from."""
        lengths = {max(0, min(length, size - offset)) for size in self.sizes}
        if offset + length <= self.before_append:
            lengths.add(length)
        # Cached pages are returned even if the next one shows that the file has become shorter.
        ends_at_page = (offset + len(data)) % PAGESIZE == 0 and len(data) > min(lengths, default=length)
        if len(data) not in lengths and not ends_at_page:
            raise Violation('wrong length', f'it returned {len(data)} bytes; allowed: {sorted(lengths)}')
        at = 0
        while at < len(data):
            candidates = {version[offset + at:offset + len(data)] for version in self.versions}
            matched = max(common_length(candidate, data[at:]) for candidate in candidates)
            if not matched:
                allowed = sorted({origin(candidate) for candidate in candidates if candidate})
                raise Violation('wrong data', f'offset {offset + at} has {origin(data[at:])}; allowed: '
                                + ', '.join(allowed))
            at += matched
