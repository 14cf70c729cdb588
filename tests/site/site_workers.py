"""Workers that follow the exactly-once recipes of docs/guide/python.md and queues.md. A result is a copy of its job."""

import sys
from pathlib import Path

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

INBOX = "/site/inbox"
FILE_RESULTS = f"{INBOX}/.results"


def file_workers(logs: Path) -> dict[str, list[str]]:
    """Returns the commands of the workers of one group on INBOX, by language. A result is the content of a file."""
    store = f"gfs-cli rappend {FILE_RESULTS} --client $GFS_JOB"
    return {
        "python": [sys.executable, __file__, INBOX],
        "javascript": ["node", str(logs / "javascript/file_worker.mjs"), INBOX, FILE_RESULTS, str(LEASE)],
        "shell": ["gfs-cli", "consume", INBOX, "--group", "files", "--lease", f"{LEASE}s", "--exec",
                  f'content=$(gfs-cli cat "$GFS_PATH") && echo "$content" | {store}'],
    }


def process_files() -> None:
    with gfs.Client() as client, client.consume(INBOX, group="files", lease=LEASE) as jobs:
        for job in jobs:
            client.append(FILE_RESULTS, client.read(job.path), writer=job.job, sequence=1)
            jobs.done(job)


def process_records() -> None:
    with gfs.Client() as client, client.consume(QUEUE, "python", lease=LEASE) as queue:
        for record in queue:
            client.append(results_of("python"), record.data, writer=record.job, sequence=1)
            queue.done(record)


if __name__ == "__main__":
    process_files() if sys.argv[1:] else process_records()
