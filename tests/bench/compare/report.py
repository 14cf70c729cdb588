"""Turns the samples of all runs into tables, a list of regressions and a plot."""

import statistics
from collections import defaultdict
from pathlib import Path

import measure
from measure import METRICS, Metric

GFS, KEYS = "gfs", ", keys"  # the working tree; the suffix of a cluster with three masters and keys
TOLERANCE = 1.15
# How many times as fast as MooseFS the mount should be.
SYNCED_JOBS = ("untar", "git-clone", "sqlite-delete", "sqlite-wal")
FAST_GOALS = dict.fromkeys(SYNCED_JOBS, 1.0) | {
    "ls-lR cold": 2, "ls-lR warm": 2, "git-status warm": 2, "read-tree cold": 1.3, "read-tree warm": 1.3,
    "read cold": 1.3, "random-4k cold": 1.0, "append-lines": 1.3, "rm-r": 0.7}
MOUNT_GOALS = {measure.MOUNT_JOBS[job]: goal for job, goal in FAST_GOALS.items()} | {
    measure.AT_PLACE[place, measure.MOUNT_JOBS[job]]: 1.5 for place in measure.PLACES for job in SYNCED_JOBS} | {
    measure.AT_PLACE[place, measure.MOUNT_JOBS[job]]: 1.0 for place in measure.PLACES
    for job in ("photos-300K", "photos-3M")}
MOUNT_WRITE_GOAL = 1.2  # a large write with fsync may take this many times as long as put
S3_GOALS = {measure.S3_PUT[0]: 0.8, measure.S3_GET[0]: 0.8, measure.S3_SMALL: 1.5}  # as ratios to SeaweedFS
PLOTTED = (measure.WRITE_CPU, measure.READ_CPU, measure.SMALL_ONE, measure.SMALL_MANY)


def figure(value: float) -> str:
    return f"{value:,.0f}" if value >= 100 else f"{value:.1f}" if value >= 10 else f"{value:.2f}"


def met(holds: bool) -> str:
    return "yes" if holds else "NO"


def table(head: list[str], rows: list[list[str]]) -> str:
    return "\n".join(["| " + " | ".join(head) + " |", "|---|" + "--:|" * (len(head) - 1),
                      *("| " + " | ".join(row) + " |" for row in rows if any(row[1:]))])


class Report:
    """`systems` are the columns in order. `against` is the name of the earlier version among them."""

    def __init__(self, systems: list[str], against: str) -> None:
        self.systems, self.against = systems, against
        self.samples: dict[tuple[Metric, str], dict[int, float]] = defaultdict(dict)

    def add(self, run: int, system: str, metric: Metric, value: float) -> None:
        self.samples[metric, system][run] = value

    def median(self, metric: Metric, system: str) -> float | None:
        values = self.samples[metric, system].values()
        return statistics.median(values) if values else None

    def ratios(self, metric: Metric, system: str, other: str) -> list[float]:
        """Only samples of the same run are compared, because the machine's speed drifts."""
        ours, theirs = self.samples[metric, system], self.samples[metric, other]
        return [ours[run] / theirs[run] for run in ours if theirs.get(run)]

    def medians_table(self) -> str:
        systems = [system for system in self.systems if any(self.samples[metric, system] for metric in METRICS)]
        rows = [[f"{metric.name} ({metric.unit})",
                 *("" if (value := self.median(metric, system)) is None else figure(value) for system in systems)]
                for metric in METRICS]
        return table(["median", *systems], rows)

    def ratios_table(self, pairs: list[tuple[str, str]]) -> str:
        def cell(ratios: list[float]) -> str:
            return f"{statistics.median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f})" if ratios else ""

        pairs = [pair for pair in pairs if any(self.ratios(metric, *pair) for metric in METRICS)]
        rows = [[metric.name, *(cell(self.ratios(metric, *pair)) for pair in pairs)] for metric in METRICS]
        return table(["ratio: median (range)", *(f"{ours} / {theirs}" for ours, theirs in pairs)], rows)

    def goals_table(self) -> str:
        rows = []
        for system in (GFS, GFS + KEYS):
            for metric, goal in (MOUNT_GOALS | S3_GOALS).items():
                peer = "SeaweedFS" if metric in S3_GOALS else "MooseFS"
                if ratios := self.ratios(metric, system, peer):
                    ratio = statistics.median(ratios)
                    bound, holds = ("least", ratio >= goal) if metric.more_is_better else ("most", ratio <= goal)
                    rows.append([f"{metric.name}: {system} / {peer}", f"{ratio:.2f}", f"at {bound} {goal}", met(holds)])
            puts = self.samples[measure.MOUNT_PUT, system]
            writes = self.samples[measure.MOUNT_JOBS["write-fsync"], system]
            if ratios := [puts[run] / writes[run] for run in puts if writes.get(run)]:
                ratio = statistics.median(ratios)
                rows.append([f"mount: time of a large write / put: {system}", f"{ratio:.2f}",
                             f"at most {MOUNT_WRITE_GOAL}", met(ratio <= MOUNT_WRITE_GOAL)])
        return table(["goal", "median ratio", "wanted", "met"], rows)

    def version_pairs(self) -> list[tuple[str, str]]:
        return [(GFS, self.against), (GFS + KEYS, self.against + KEYS)]

    def text(self) -> str:
        versions = {system for pair in self.version_pairs() for system in pair}
        others = [(GFS + KEYS, system) for system in self.systems if system not in versions]
        tables = [self.medians_table(), self.ratios_table(self.version_pairs()), self.ratios_table(others),
                  self.goals_table()]
        return "\n\n".join(one for one in tables if one.count("\n") > 1)  # some have no rows

    def regressions(self) -> list[str]:
        found = []
        for metric in METRICS:
            for ours, theirs in self.version_pairs():
                ratio = statistics.median(self.ratios(metric, ours, theirs) or [1])
                cost = 1 / ratio if metric.more_is_better else ratio
                if cost > TOLERANCE:
                    found.append(f"SLOWER: {metric.name}: {ours} is {cost - 1:.0%} slower than {theirs}")
        return found

    def plot(self, path: Path) -> None:
        from matplotlib.figure import Figure  # only --plot needs it

        picture = Figure(figsize=(10, 5.5), layout="constrained")
        for axes, metric in zip(picture.subplots(2, 2).flat, PLOTTED):
            bars = {system: value for system in self.systems if (value := self.median(metric, system)) is not None}
            colors = ["#1f6fb4" if system in (GFS, GFS + KEYS) else "#aab2ba" for system in bars]
            drawn = axes.barh(list(bars), list(bars.values()), color=colors)
            axes.bar_label(drawn, list(map(figure, bars.values())), padding=3)
            better = "more" if metric.more_is_better else "less"
            axes.set_title(f"{metric.name} ({metric.unit}; {better} is better)", fontsize=10, loc="left")
            axes.invert_yaxis()
            axes.margins(x=0.15)
            axes.xaxis.set_visible(False)
            axes.spines[["top", "right", "bottom"]].set_visible(False)
        picture.savefig(path, dpi=100)
