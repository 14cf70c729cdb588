"""Turns the samples of all runs into tables, a list of regressions and a plot."""

import re
import statistics
from collections import defaultdict
from collections.abc import Sequence
from pathlib import Path

import measure
from measure import METRICS, Metric, Waits

GFS, KEYS = "gfs", ", keys"  # the working tree; the suffix of a cluster with three masters and keys
ONE_MASTER = "gfs, keys, one master"
MOOSEFS, MOOSEFS_DEFAULTS, GLUSTERFS = "MooseFS, metadata synced", "MooseFS, defaults", "GlusterFS"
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
# Leads are counted with the variants of these jobs that call fsync, because systems promise different things at close.
UNSYNCED_PHOTOS = ("photos-300K", "photos-3M")
COUNTED = [metric for job, metric in measure.MOUNT_JOBS.items() if job not in UNSYNCED_PHOTOS]
COUNTED += [measure.AT_PLACE[place, metric] for place in measure.PLACES for metric in COUNTED]
PLOTTED = (measure.WRITE_CPU, measure.READ_CPU, measure.SMALL_ONE, measure.SMALL_MANY)


def figure(value: float) -> str:
    return f"{value:,.0f}" if value >= 100 else f"{value:.1f}" if value >= 10 else f"{value:.2f}"


def met(holds: bool) -> str:
    return "yes" if holds else "NO"


def table(head: list[str], rows: list[list[str]]) -> str:
    return "\n".join(["| " + " | ".join(head) + " |", "|---|" + "--:|" * (len(head) - 1),
                      *("| " + " | ".join(row) + " |" for row in rows if any(row[1:]))])


def label(metric: Metric) -> str:
    """Leaves out the words that the title of the metric's table has."""
    return re.sub(r"^(local |remote )?(mount: |S3 gateway: )?", "", metric.name)


def spread(ratios: list[float]) -> str:
    if len(ratios) < 2:
        return "".join(f"{ratio:.2f}" for ratio in ratios)
    low, median, high = statistics.quantiles(ratios, n=4, method="inclusive")
    return f"{median:.2f} ({low:.2f} to {high:.2f})"


def describe(waits: Waits) -> str:
    def syncs(roles: tuple[str, ...]) -> str:
        return f"{' and '.join(roles)} syncs" if roles else "no sync"

    remark = "" if waits.has_metadata_servers else " It has no metadata servers."
    return f"`fsync` waits for {syncs(waits.fsync)}, and `close` for {syncs(waits.close)}.{remark}"


class Report:
    """`systems` are the columns in order. `against` is the name of the earlier version among them."""

    def __init__(self, systems: list[str], against: str) -> None:
        self.systems, self.against = systems, against
        self.samples: dict[tuple[Metric, str], dict[tuple[int, int], float]] = defaultdict(dict)  # by run and turn
        self.waits: dict[str, Waits] = {}

    def add(self, run: int, system: str, metric: Metric, value: float) -> None:
        samples = self.samples[metric, system]
        samples[run, sum(earlier == run for earlier, _ in samples)] = value

    def median(self, metric: Metric, system: str) -> float | None:
        values = self.samples[metric, system].values()
        return statistics.median(values) if values else None

    def paired(self, first: tuple[Metric, str], second: tuple[Metric, str]) -> list[float]:
        """Only samples of the same turn are compared, because the machine's speed drifts."""
        ours, theirs = self.samples[first], self.samples[second]
        return [ours[turn] / theirs[turn] for turn in ours if theirs.get(turn)]

    def ratios(self, metric: Metric, system: str, other: str) -> list[float]:
        return self.paired((metric, system), (metric, other))

    def measured(self, metrics: Sequence[Metric]) -> list[str]:
        return [system for system in self.systems if any(self.samples[metric, system] for metric in metrics)]

    def medians_table(self, metrics: Sequence[Metric]) -> str:
        systems = self.measured(metrics)
        rows = [[f"{label(metric)} ({metric.unit})",
                 *("" if (value := self.median(metric, system)) is None else figure(value) for system in systems)]
                for metric in metrics]
        return table(["median", *systems], rows)

    def sync_notes(self, metrics: Sequence[Metric]) -> str:
        """Systems with the same result share a line."""
        systems: dict[Waits, list[str]] = defaultdict(list)
        for system in self.measured(metrics):
            if system in self.waits:
                systems[self.waits[system]].append(f"*{system}*")
        return "\n".join(f"* {'; '.join(names)}: {describe(waits)}" for waits, names in systems.items())

    def ratios_table(self, metrics: Sequence[Metric]) -> str:
        versions = {system for pair in self.version_pairs() for system in pair}
        pairs = self.version_pairs() + [(GFS + KEYS, system) for system in self.systems if system not in versions]
        pairs = [pair for pair in pairs if any(self.ratios(metric, *pair) for metric in metrics)]
        rows = [[label(metric), *(spread(self.ratios(metric, *pair)) for pair in pairs)] for metric in metrics]
        return table(["ratio: median (quartiles)", *(f"{ours} / {theirs}" for ours, theirs in pairs)], rows)

    def leads_table(self, metrics: Sequence[Metric]) -> str:
        def cell(system: str, peer: str) -> str:
            medians = [statistics.median(ratios) for metric in metrics
                       if metric in COUNTED and (ratios := self.ratios(metric, system, peer))]
            return f"{sum(median > 1 for median in medians)} of {len(medians)}" if medians else ""

        peers = [system for system in self.systems if system in (GLUSTERFS, MOOSEFS, MOOSEFS_DEFAULTS)]
        rows = [[system, *(cell(system, peer) for peer in peers)] for system in self.systems if system not in peers]
        return table(["mount jobs in the lead, counting photos with fsync", *(f"over {peer}" for peer in peers)], rows)

    def reader_table(self, metrics: Sequence[Metric]) -> str:
        systems = self.measured(metrics)
        rows = [[beside.name, *(spread(self.paired((beside, system), (alone, system))) for system in systems)]
                for alone, beside in measure.SHARED if beside in metrics]
        return table(["ratio to the same job alone: median (quartiles)", *systems], rows)

    def goals_table(self) -> str:
        rows = []
        for system in (GFS, GFS + KEYS):
            for metric, goal in (MOUNT_GOALS | S3_GOALS).items():
                peer = "SeaweedFS" if metric in S3_GOALS else MOOSEFS
                if ratios := self.ratios(metric, system, peer):
                    ratio = statistics.median(ratios)
                    bound, holds = ("least", ratio >= goal) if metric.more_is_better else ("most", ratio <= goal)
                    rows.append([f"{metric.name}: {system} / {peer}", f"{ratio:.2f}", f"at {bound} {goal}", met(holds)])
            if ratios := self.paired((measure.MOUNT_PUT, system), (measure.MOUNT_JOBS["write-fsync"], system)):
                ratio = statistics.median(ratios)
                rows.append([f"mount: time of a large write / put: {system}", f"{ratio:.2f}",
                             f"at most {MOUNT_WRITE_GOAL}", met(ratio <= MOUNT_WRITE_GOAL)])
        return table(["goal", "median ratio", "wanted", "met"], rows)

    def version_pairs(self) -> list[tuple[str, str]]:
        return [(GFS, self.against), (GFS + KEYS, self.against + KEYS)]

    def text(self) -> str:
        def with_rows(*tables: str) -> list[str]:
            return [one for one in tables if one.count("\n") > 1]

        parts = []
        for title, metrics in measure.TABLES.items():
            if self.measured(metrics):
                parts += [f"## {title}", self.medians_table(metrics), self.sync_notes(metrics),
                          *with_rows(self.ratios_table(metrics), self.leads_table(metrics), self.reader_table(metrics))]
        goals = with_rows(self.goals_table())
        return "\n\n".join(filter(None, [*parts, "## Goals" if goals else "", *goals]))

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
