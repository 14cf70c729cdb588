"""Workers that follow the exactly-once recipes of docs/guide/python.md and queues.md. A result is a copy of its job."""

import sys

import gfs

QUEUE = "/site/queue/producer/jobs"
LEASE = 5  # seconds; with the default, each round would wait 30 s for the jobs of killed workers


def results_of(group: str) -> str:
    return f"/site/queue/{group}.results"


# The command of the workers in each consumer group.
GROUPS = {
    "python": [sys.executable, __file__],
    "shell": ["gfs-cli", "consume", QUEUE, "--group", "shell", "--lease", f"{LEASE}s", "--exec",
              f"gfs-cli rappend {results_of('shell')} --client $GFS_JOB"],
}


def main() -> None:
    with gfs.Client() as client, client.consume(QUEUE, "python", lease=LEASE) as queue:
        for record in queue:
            client.append(results_of("python"), record.data, writer=record.job, sequence=1)
            queue.done(record)


if __name__ == "__main__":
    main()
