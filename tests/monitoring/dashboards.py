"""Reads the Grafana dashboards of examples/monitoring, and renders query results as their panels specify.

This models value mappings, thresholds and legends. It does not run Grafana."""

import json
import math
import re
from collections.abc import Callable
from pathlib import Path
from typing import Any

from watching import harness

EXAMPLES = Path(harness.SOURCE) / "examples/monitoring"
DASHBOARDS = {path.stem: json.loads(path.read_text(encoding="utf-8")) for path in EXAMPLES.glob("grafana/*.json")}
# The keys are like "overview/Health".
PANELS = {f"{name}/{panel['title']}": panel for name, one in sorted(DASHBOARDS.items()) for panel in one["panels"]}
Query = Callable[[str], Any]


def all_instances(dashboard: Any, query: Query) -> str:
    """Returns the value of $instance while "All" is selected."""
    for variable in dashboard["templating"]["list"]:
        if variable["name"] == "instance":
            selector = re.findall(r"^label_values\((.*), instance\)$", variable["query"])[0]
            return "|".join(one["metric"]["instance"] for one in query(f"last_over_time({selector}[6h])"))
    return ""


def series_of(panel: Any, query: Query) -> dict[str, float]:
    """Returns the value of each series by its legend. NaN and infinity are gaps in a plot, so they are left out."""
    series = {}
    for target in panel["targets"]:
        for one in query(target["expr"]):
            legend = re.sub(r"{{(\w+)}}", lambda label: str(one["metric"].get(label[1], "")),
                            target["legendFormat"]).strip()
            assert legend and legend not in series, f"{panel['title']} has an empty or repeated legend: '{legend}'"
            series[legend] = float(one["value"][1])
    return {legend: number for legend, number in series.items() if math.isfinite(number)}


def colours_of(panel: Any, series: dict[str, float]) -> dict[str, str]:
    """Returns the colour of each text that a stat panel shows."""
    field = panel["fieldConfig"]["defaults"]
    steps = field["thresholds"]["steps"] if "thresholds" in field else [{"color": field["color"]["fixedColor"]}]
    mappings = {float(key): one for mapping in field.get("mappings", []) for key, one in mapping["options"].items()}
    mode = panel.get("options", {}).get("textMode")
    shown = {}
    for legend, number in series.items():
        colour = [steps[0], *(step for step in steps[1:] if number >= step["value"])][-1]["color"]
        value = mappings.get(number, {"text": f"{number:g}", "color": colour})
        shown[{"name": legend, "value_and_name": f"{legend} {value['text']}"}.get(mode, value["text"])] = value["color"]
    return shown or {field["noValue"]: steps[0]["color"]}


def render(name: str, query: Query) -> dict[str, str] | dict[str, float]:
    """Returns {text: colour} for a stat panel, and {legend: value} for a plot."""
    panel = PANELS[name]
    instances = all_instances(DASHBOARDS[name.split("/")[0]], query)
    series = series_of(panel, lambda expr: query(expr.replace("$instance", instances)))
    return colours_of(panel, series) if panel["type"] == "stat" else series
