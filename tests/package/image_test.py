"""The unpacked image runs the command lines of examples/compose/ in namespaces: through restarts, new addresses and
lost volumes. A shared /etc/hosts stands in for the name server of a container runtime.

scripts/package builds the image first.
"""

import contextlib
import itertools
import json
import os
import shutil
import signal
import subprocess
import tarfile
import tempfile
import unittest
from pathlib import Path

import yaml

from boards_test import Manual
from machine import ROOT, Switch
from sandbox import TIMEOUT, Host, Sandbox, built, children, wait_for

EXAMPLE = ROOT / "examples/compose"
SERVICES = yaml.safe_load((EXAMPLE / "compose.yaml").read_text())["services"]
MACHINES = ("machine1", "machine2", "machine3")
SIZE_MAX = 25 << 20
# What Compose below implements, and what makes no difference to it.
KNOWN_KEYS = {"image", "command", "entrypoint", "environment", "volumes", "extra_hosts", "depends_on", "read_only",
              "cap_drop", "profiles", "ports", "restart", "stop_grace_period", "tmpfs"}


def image_json(name):
    with tarfile.open(built("oci.tar")) as archive:
        return json.load(archive.extractfile(name))


class Compose:
    """Does with the example what `docker compose` would. Each start of a container gets a new address."""

    def __init__(self, test):
        self.work = Path(test.enterContext(tempfile.TemporaryDirectory(prefix="gfs-image-")))
        self.switch = test.enterContext(Switch())
        with tarfile.open(built("oci.tar")) as archive:
            archive.extractall(self.work / "image")
        tag = image_json("index.json")["manifests"][0]["annotations"]["org.opencontainers.image.ref.name"]
        subprocess.run(["umoci", "unpack", "--image", f"{self.work}/image:{tag}", self.work / "bundle"], check=True)
        self.root = self.work / "bundle/rootfs"
        self.config = image_json(image_json("manifest.json")[0]["Config"])["config"]
        self.addresses = (f"10.77.0.{number}" for number in itertools.cycle(range(10, 250)))
        self.tools = test.enterContext(Host(self.switch, "10.77.0.2"))
        self.running = {}  # by service: its address, its process, and what ends them
        self.write_hosts()
        test.addCleanup(lambda: [stack.close() for _, _, stack in self.running.values()])

    def write_hosts(self):
        (self.work / "hosts").write_text("".join(f"{one[0]} {name}\n" for name, one in self.running.items()))

    def volume(self, name, place=None):
        """A new volume gets the owner of its place in the image, and otherwise belongs to root."""
        path = self.work / "volumes" / name
        path.mkdir(parents=True, exist_ok=True)
        if place and (model := self.root / place[1:]).exists() and model.stat().st_uid and not any(path.iterdir()):
            os.chown(path, model.stat().st_uid, model.stat().st_gid)
        return path

    def sandbox(self, name, host):
        service = SERVICES[name]
        mounts = {"/etc/hosts": self.work / "hosts"}
        if "extra_hosts" in service:
            mounts["/etc/hosts"] = self.work / "extra_hosts"
            mounts["/etc/hosts"].write_text("".join("{1} {0}\n".format(*one.split(":"))
                                                    for one in service["extra_hosts"]))
        for source, place, *_ in (one.split(":") for one in service["volumes"]):
            mounts[place] = EXAMPLE if source == "." else self.volume(source, place)
        for place in (one.split(":")[0] for one in service["tmpfs"]):
            mounts[place] = Path(tempfile.mkdtemp(dir=self.work))
            mounts[place].chmod(0o1777)
        variables = {**dict(one.split("=", 1) for one in self.config["Env"]), **service.get("environment", {})}
        # A container is named after its id.
        return Sandbox(self.root, host, "0123456789ab", variables, mounts, self.config["User"],
                       self.config["WorkingDir"])

    def up(self, name, address=None):
        if name in self.running:
            return
        stack = contextlib.ExitStack()
        host = stack.enter_context(Host(self.switch, address or next(self.addresses)))
        process = stack.enter_context(self.sandbox(name, host).start(SERVICES[name]["command"],
                                                                     self.work / f"{name}.log"))
        self.running[name] = (host.address, process, stack)
        self.write_hosts()

    def stop(self, name, number=signal.SIGTERM):
        _, process, stack = self.running.pop(name)
        with stack:
            status = process.stop(number)
        self.write_hosts()
        return status

    def run(self, name, *arguments):
        for other in SERVICES[name].get("depends_on", []):
            self.up(other)
        return self.sandbox(name, self.tools).run(*SERVICES[name]["entrypoint"], *arguments)

    def logs(self):
        return "".join(f"== {log.name}\n{log.read_text()[-2500:]}" for log in sorted(self.work.glob("*.log")))


class Image(unittest.TestCase):
    def test_it_is_small(self):
        self.assertLessEqual(built("oci.tar").stat().st_size, SIZE_MAX)

    def test_compose_accepts_the_example(self):
        subprocess.run(["docker-compose", "config", "--quiet"], cwd=EXAMPLE, check=True)
        for name, service in SERVICES.items():
            self.assertEqual([service["image"]], image_json("manifest.json")[0]["RepoTags"], name)
            self.assertLessEqual(set(service), KNOWN_KEYS, name)


class Example(unittest.TestCase):
    def setUp(self):
        self.compose = Compose(self)
        self.objects = []

    def follow(self, line, status=0, **words):
        """Runs a `docker compose run` command of the manual."""
        self.assertIn(line, Manual("containers.md").lines)
        arguments = [words.get(word, word) for word in line.removeprefix("docker compose run --rm ").split()]
        done = self.compose.run(*arguments)
        self.assertEqual(done.returncode, status, done.stderr + self.compose.logs())
        return done

    def rows(self, *command):
        return [json.loads(line) for line in self.compose.run("cli", "--json", *command).stdout.splitlines()]

    def wait_for(self, what, condition):
        wait_for(what, condition, self.compose.logs)

    def s3(self, path, *arguments):
        return self.compose.tools.s3(self.access_key, *arguments,
                                     f"http://{self.compose.running['gateway'][0]}:7590/{path}")

    def check_objects(self, name):
        """Stores one more object, and reads all of them."""
        self.wait_for(f"an upload {name}", lambda: self.s3(f"pictures/{name}", "-XPUT", "-d", name) is not None)
        self.objects.append(name)
        for one in self.objects:
            self.wait_for(f"the object {one}", lambda: self.s3(f"pictures/{one}") == one)

    def check_cluster(self, name):
        def machines():
            return [(one["name"], one["master"] in ("leader", "follower"), one["chunkserver"])
                    for one in self.rows("machine", "ls")]

        self.wait_for(f"three machines {name}", lambda: machines() == [(one, True, "up") for one in MACHINES])
        self.check_objects(name)
        self.wait_for(f"good health {name}", lambda: [one["health"] for one in self.rows("status")] == ["OK"])
        self.assertEqual(self.rows("status")[0]["cluster"], self.cluster)
        print(f"healthy: {name}", flush=True)

    def test_the_life_of_the_cluster(self):
        self.assertNotEqual(self.compose.sandbox("cli", self.compose.tools).output("id", "-u"), "0\n")
        self.access_key = self.follow("docker compose run --rm create").stdout
        self.wait_for("a bucket", lambda: self.s3("pictures", "-XPUT") is not None)
        self.cluster = self.rows("status")[0]["cluster"]
        self.check_cluster("created")
        self.follow("docker compose run --rm cli machine ls")
        worker = self.compose.run("cli", "consume", "/s3/pictures", "-n", "1", "--stdin", "--exec", "cat")
        self.assertEqual(worker.stdout, "created", worker.stderr)
        self.compose.run("cli", "group", "rm", "/s3/pictures", "default")
        self.assertIn("exists already", self.follow("docker compose run --rm create", 9).stderr)
        self.assertIn("is in use", self.follow("docker compose run --rm replace machine1", 9).stderr)
        self.follow("docker compose run --rm replace machine1", 2, machine1="machine9")
        self.all_get_new_addresses()
        self.two_swap_their_addresses()
        self.a_container_ends_with_one_daemon()
        self.the_first_machine_loses_its_volume()
        self.the_gateway_loses_its_volume()

    def all_get_new_addresses(self):
        names = list(self.compose.running)
        for name in names:
            self.assertEqual(self.compose.stop(name), 0, self.compose.logs())
        for name in MACHINES:
            self.assertEqual((self.compose.work / f"{name}.log").read_text().count("event=stopped"), 2)
        for name in reversed(names):
            self.compose.up(name)
        self.check_cluster("moved")

    def two_swap_their_addresses(self):
        addresses = {name: self.compose.running[name][0] for name in MACHINES[:2]}
        for name in addresses:
            self.compose.stop(name, signal.SIGKILL)
        for name, address in zip(addresses, reversed(addresses.values())):
            self.compose.up(name, address)
        self.check_cluster("swapped")

    def a_container_ends_with_one_daemon(self):
        outside = self.compose.running["machine3"][1].outside
        os.kill(children(children(outside.pid)[0])[0], signal.SIGKILL)
        self.assertEqual(outside.wait(timeout=TIMEOUT), 1)
        self.compose.stop("machine3")
        self.compose.up("machine3")
        self.check_cluster("crashed")

    def lose_volume(self, name):
        self.compose.stop(name, signal.SIGKILL)
        shutil.rmtree(self.compose.volume(name))
        (self.compose.work / f"{name}.log").unlink()
        self.compose.up(name)
        self.wait_for("its message", lambda: f"`replace {name}`" in (self.compose.work / f"{name}.log").read_text())

    def the_first_machine_loses_its_volume(self):
        self.lose_volume("machine1")
        self.assertIn("exists already", self.follow("docker compose run --rm create", 9).stderr)
        self.check_objects("degraded")
        self.assertEqual(list(self.compose.volume("machine1").iterdir()), [])
        self.follow("docker compose run --rm replace machine1")
        self.check_cluster("replaced")

    def the_gateway_loses_its_volume(self):
        self.lose_volume("gateway")
        self.follow("docker compose run --rm replace machine1", machine1="gateway")
        self.check_objects("new-gateway")
        self.assertEqual([one["name"] for one in self.rows("key", "ls")].count("gateway"), 1)


if __name__ == "__main__":
    built("oci.tar")  # nothing to do without it
    unittest.main()
