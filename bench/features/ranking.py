"""Collects the times of all setups, and ranks them by their distance from a reference."""

import statistics

from harness import ratio

WORST_ROWS = 12


class Ranking:
    def __init__(self):
        self.seconds = {}  # for each feature and interface: for each setup, the runs
        self.references = {}  # for each feature and interface: the one that it is compared with
        self.waits = set()  # the features that are shown in milliseconds, and not as rates

    def add(self, kind, row, seconds, reference=None, is_wait=False):
        """Adds one run. `row` and `reference` are a feature and an interface; `seconds` is for one unit."""
        self.seconds.setdefault(row, {}).setdefault(kind, []).append(seconds)
        if reference:
            self.references[row] = reference
        if is_wait:
            self.waits.add(row[0])

    def gap(self, row):
        ours, theirs = self.seconds[row], self.seconds[self.references[row]]
        worst = max(ours, key=lambda kind: statistics.median(ours[kind]) / statistics.median(theirs[kind]))
        each = [ratio(ours[kind], theirs[kind])["ratio"] for kind in ours]
        feature, interface = self.references[row]
        return {
            "Feature": row[0],
            "Interface": row[1],
            "Compared with": interface if feature == row[0] else f"{interface}: {feature}",
            "Times as long": {"ratio": statistics.median(each), "lowest": min(each), "highest": max(each)},
            "Worst setup": str(worst),
        }

    def report(self, results, kinds):
        features = list(dict.fromkeys(feature for feature, _ in self.seconds))
        for feature, interface in sorted(self.seconds, key=lambda row: features.index(row[0])):
            is_wait, cells = feature in self.waits, {"Feature": feature, "Interface": interface}
            for kind in kinds:
                runs = self.seconds[feature, interface].get(kind)
                cells[str(kind)] = runs and [1000 * seconds if is_wait else 1 / seconds for seconds in runs]
            results.add("feature-times" if is_wait else "feature-rates", cells)
        gaps = sorted(map(self.gap, self.references), key=lambda gap: -gap["Times as long"]["ratio"])
        for place, gap in enumerate(gaps):
            results.add("feature-gaps" if place < WORST_ROWS else "feature-gaps-rest", gap)
