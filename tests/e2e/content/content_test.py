"""A file has one content, one size and one kind of offset, whichever interface writes or reads it.

Each step makes a random change through one interface, with its default options. Then the shell, C, Python, JavaScript,
fsspec, a mount, S3, the page and the splits must agree with an array of bytes. Snapshots are compared in the same way,
and events and two mirrors after each round of steps. Chunks are small, so that gaps, holes and retention are frequent.

The seed determines the steps, but not the moment within a step at which a machine goes off.
"""

import argparse
import sys
import time
import traceback
from pathlib import Path
from random import Random

sys.path += [str(Path(__file__).resolve().parents[2] / folder) for folder in ("e2e", "library")]
import source_package  # noqa: E402, F401; first, because it selects the package and the library
from changes import Changes  # noqa: E402
from comparisons import Comparisons  # noqa: E402
from installation import Installation, Outages  # noqa: E402
from mirrors import Mirrors  # noqa: E402
from mounts import exit_if_impossible  # noqa: E402

STEPS_PER_ROUND = 50
REQUIRED = "gaps", "holes", "retention", "events"


def run(installation, options, changes, comparisons):
    mirrors = Mirrors(installation)
    outages = Outages(installation.cluster, Random(f"outages {options.seed}"))
    while changes.step < options.steps:
        for path in changes.make_one():
            comparisons.compare(path, changes.files.get(path) or changes.frozen.get(path))
        if changes.step % STEPS_PER_ROUND == 0 or changes.step == options.steps:
            comparisons.compare_events()
            mirrors.compare(changes.files)
        if options.outage_every and changes.step % (options.outage_every // 2) == 0 and changes.step < options.steps:
            changes.note(outages.switch())
        if changes.step % 1000 == 0:
            print(f"{time.strftime('%T')} {changes.step} steps")
    print(f"{changes.step} steps, seed {options.seed}, {outages.count} outages. Seen: {dict(comparisons.seen)}")
    missing = [name for name in REQUIRED if not comparisons.seen[name]]
    assert not missing, f"the run was too short for {' and '.join(missing)}"


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--steps", type=int, default=100)
    parser.add_argument("--outage-every", type=int, default=0, metavar="STEPS",
                        help="one of three machines goes off this often, for half of that time")
    parser.add_argument("--chunk-size", type=int, default=64 << 10, metavar="BYTES",
                        help="programs before 0.8.0 need 67108864")
    options = parser.parse_args()
    exit_if_impossible()
    with Installation() as installation:
        installation.start(options.chunk_size, masters=3 if options.outage_every else 1)
        comparisons = Comparisons(installation, Random(f"comparisons {options.seed}"))
        changes = Changes(installation, comparisons, Random(options.seed))
        try:
            run(installation, options, changes, comparisons)
        except Exception:
            print(installation.cluster.logs(), "--- The last steps", *changes.log, traceback.format_exc(), sep="\n")
            print(f"Step {changes.step} failed. To repeat it: {sys.argv[0]} --seed {options.seed} --steps "
                  f"{options.steps} --outage-every {options.outage_every} --chunk-size {options.chunk_size}")
            return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
