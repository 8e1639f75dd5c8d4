"""Counts successful work, and knows what a round still lacks."""
import collections
import threading


class Tally:
    def __init__(self):
        self.lock = threading.Lock()
        self.goals, self.round = {}, collections.Counter()
        self.features, self.errors = collections.Counter(), collections.Counter()  # of the whole run
        self.last_error = {}

    def begin_round(self, goals):
        """`goals` are pairs of a label, which is a tuple that begins with the feature, and a minimum."""
        with self.lock:
            self.goals, self.round = dict(goals), collections.Counter()

    def count(self, label, *more):
        """Counts one success of a feature, under one or more labels."""
        with self.lock:
            self.features[label[0]] += 1
            self.round.update([label, *more])

    def count_error(self, label, kind, error):
        with self.lock:
            self.errors[kind.name] += 1
            self.last_error[label] = error

    def lacks(self, label):
        return self.round[label] < self.goals.get(label, 0)

    def missing(self, prefix=""):
        return [f"{' '.join(map(str, label))} ({self.round[label]} of {least}; "
                f"last error: {self.last_error.get(label)})"
                for label, least in self.goals.items()
                if self.lacks(label) and " ".join(map(str, label)).startswith(prefix)]

    def missing_features(self):
        return sorted({label[0] for label in self.goals} - {label[0] for label in list(self.round)})

    def summary(self):
        with self.lock:
            return "\n".join(f"{title}: " + ", ".join(f"{name} {n}" for name, n in sorted(counts.items()))
                             for title, counts in (("successes", self.features), ("errors", self.errors)))
