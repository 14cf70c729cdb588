"""Turns the results on limited links into tables and a plot."""

import os
import statistics
from collections.abc import Sequence
from pathlib import Path

from network_latency import Latency
from network_systems import EVENTS, Gfs, MooseFs
from network_throughput import Throughput
from report import table

COLORS = {Gfs.name: "#1f6fb4", MooseFs.name: "#8a929a"}


def columns(result: Throughput | Latency) -> dict[str, str]:
    has_events = isinstance(result, Latency) or result.system == Gfs.name
    trouble = {"failures": str(len(result.errors))}
    trouble |= {name: str(result.events[name]) if has_events else "" for name in EVENTS}
    if isinstance(result, Latency):
        return {"put of 100 kB": str(result.setup), "load": f"{result.uploaders or ''} {result.load}".strip(),
                "puts": str(len(result.times)), "median (s)": f"{statistics.median(result.times):.2f}",
                "maximum (s)": f"{max(result.times):.2f}", "link in use": f"{result.link_usage:.0%}", **trouble}
    for_clients = result.sent - result.idle_rate * result.seconds
    return {"setup": str(result.setup), "system": result.system, "operation": result.operation,
            "clients": str(result.clients), "seconds": f"{result.seconds:.1f}", "MB/s": f"{result.rate / 1e6:.2f}",
            "of the limit": f"{result.rate / result.setup.limit(result.operation, result.clients):.0%}",
            "sent / useful": f"{for_clients / result.useful:.2f}" if result.useful else "",
            "with idle traffic": f"{result.sent / result.useful:.2f}" if result.useful else "",
            **trouble, "CPU": f"{result.cpu_seconds / result.seconds / (os.cpu_count() or 1):.0%}"}


def progress(result: Throughput | Latency) -> str:
    line = "; ".join(f"{name}: {value}" for name, value in columns(result).items() if value)
    return line + (f"\n  first failure: {result.errors[0]}" if result.errors else "")


def tables(results: Sequence[Throughput | Latency]) -> str:
    groups = ([columns(one) for one in results if isinstance(one, kind)] for kind in (Throughput, Latency))
    return "\n\n".join(table(list(rows[0]), [list(row.values()) for row in rows]) for rows in groups if rows)


def plot(results: Sequence[Throughput], path: Path) -> None:
    from matplotlib.figure import Figure  # only --plot needs it

    setups = list(dict.fromkeys(one.setup for one in results))
    operations = list(dict.fromkeys(one.operation for one in results))
    counts = sorted({one.clients for one in results})
    picture = Figure(figsize=(1 + 3.3 * len(operations), 0.3 + 3 * len(setups)), layout="constrained")
    picture.supxlabel("The labels show the bytes sent per useful byte.", fontsize=9)
    for row, setup in zip(picture.subplots(len(setups), len(operations), squeeze=False), setups):
        for axes, operation in zip(row, operations):
            span = range(1, counts[-1] + 1)
            limits = [setup.limit(operation, count) / 1e6 for count in span]
            axes.plot(span, limits, "k--", linewidth=1, label="network limit")
            shown = [one for one in results if (one.setup, one.operation) == (setup, operation)]
            for system, color in COLORS.items():
                line = [one for one in shown if one.system == system]
                points = [(one.clients, one.rate / 1e6) for one in line]
                axes.plot(*zip(*points), marker="o", color=color, label=system, clip_on=False)
                for one, point in zip(line, points):
                    label = f"{len(one.errors)} failed" if one.errors else columns(one)["sent / useful"]
                    on_top = all(one.rate >= other.rate for other in shown if other.clients == one.clients)
                    axes.annotate(label, point, (0, 7 if on_top else -13), textcoords="offset points",
                                  ha="center", fontsize=8, color=color)
            axes.set_title(f"{operation}, {setup}", fontsize=10, loc="left")
            axes.set(xlabel="clients", ylabel="MB/s", xticks=counts, ylim=(0, 1.15 * limits[-1]))
            axes.spines[["top", "right"]].set_visible(False)
        row[0].legend(frameon=False, fontsize=8)
    picture.savefig(path, dpi=100)
