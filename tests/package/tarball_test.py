"""The tarball needs nothing from its host: three machines, a mount and S3 run in a root that holds only BusyBox. On a
system with systemd and another C library, `setup` works from it.

scripts/package builds the tarball first.
"""

import json
import shutil
import subprocess
import sys
import tarfile
import tempfile
import unittest
from pathlib import Path

from boards_test import Manual, rows
from machine import Machine, Switch
from package_test import UNITS
from sandbox import Host, Sandbox, built, wait_for

VARIABLES = {"PATH": "/opt/gfs/bin:/bin", "HOME": "/data"}
WEBHOOK = """
import http.server, ssl, sys
class Accept(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response(204)
        self.end_headers()
    def log_message(self, *_):
        pass
server = http.server.HTTPServer(("127.0.0.1", 8443), Accept)
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain(sys.argv[1])
server.socket = tls.wrap_socket(server.socket, server_side=True)
print(flush=True)
server.serve_forever()
"""


class Contents(unittest.TestCase):
    def test_each_library_has_its_licence(self):
        with tarfile.open(built("tar.gz")) as archive:
            names = archive.getnames()
            sources = archive.extractfile("opt/gfs/share/licenses/SOURCES").read().decode()
        self.assertEqual([name for name in names if not f"{name}/".startswith("opt/gfs/")], [])
        libraries = {Path(name).name for name in names if name.startswith("opt/gfs/lib/lib")}
        self.assertEqual({line.partition(":")[0] for line in sources.splitlines()}, libraries | {"ca-certificates.crt"})
        self.assertLessEqual({"libcurl.so.4", "libmosquitto.so.1"}, libraries, "these are loaded at run time")
        self.assertIn("opt/gfs/share/units/gfs-watch@.service", names)
        for name in ("libc6.copyright", "libzmq5.copyright", "libfuse3-dev.copyright", "LGPL-2.1"):
            self.assertIn(f"opt/gfs/share/licenses/{name}", names)

    def test_each_library_is_a_file_of_a_debian_package(self):
        listed = subprocess.check_output(["dpkg-query", "--search", "/*-linux-gnu/*.so*"], text=True).splitlines()
        paths = [Path(line.rpartition(": ")[2]) for line in listed]
        packaged = [path for path in paths if path.is_file() and not path.is_symlink()]
        with tarfile.open(built("tar.gz")) as archive:
            for one in (one for one in archive if one.name.startswith("opt/gfs/lib/")):
                contents = [path.read_bytes() for path in packaged if path.stat().st_size == one.size]
                self.assertTrue(archive.extractfile(one).read() in contents, one.name)


class OnlyBusyBox(unittest.TestCase):
    def setUp(self):
        self.work = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="gfs-tarball-")))
        self.root = self.work / "root"
        for name in ("bin", "proc", "mnt"):
            (self.root / name).mkdir(parents=True)
        shutil.copy("/bin/busybox", self.root / "bin")
        for name in ("sh", "env"):
            (self.root / "bin" / name).symlink_to("busybox")
        subprocess.run(["busybox", "tar", "-xzf", built("tar.gz"), "-C", self.root], check=True)
        self.switch = self.enterContext(Switch())

    def machine(self, number):
        name = f"pi{number}"
        (self.work / name).mkdir()
        host = self.enterContext(Host(self.switch, f"10.77.0.{number}"))
        return Sandbox(self.root, host, name, dict(VARIABLES), {"/data": self.work / name})

    def start(self, machine, *words):
        self.enterContext(machine.start(list(words), self.work / "log"))

    def wait_for(self, what, condition):
        wait_for(what, condition, lambda: (self.work / "log").read_text()[-6000:])

    def first_machine(self, settings=""):
        first = self.machine(1)
        (self.work / "pi1/master.toml").write_text(settings)
        self.start(first, "env", "LD_PRELOAD=libtcmalloc_minimal.so.4", "gfs-master", "--config", "/data/master.toml",
                   "--data", "/data/master", "--listen", first.host.address, "--format")
        first.variables["GFS_KEY"] = "/data/master/admin.key"
        self.wait_for("the master", lambda: first.run("gfs-cli", "ls", "/").returncode == 0)
        return first

    def test_three_machines_a_mount_and_s3(self):
        first = self.first_machine()
        for machine in (first, self.machine(2), self.machine(3)):
            options = [] if machine is first else ["--master"]
            token = first.output("gfs-cli", "machine", "invite", machine.hostname, *options).strip()
            for name in ("chunkserver", "master") if options else ("chunkserver",):
                self.start(machine, f"gfs-{name}", "--data", f"/data/{name}", "--listen", machine.host.address,
                           "--join", token)

        def machines():
            listed = map(json.loads, first.output("gfs-cli", "--json", "machine", "ls").splitlines())
            return [(one["master"] in ("leader", "follower"), one["chunkserver"]) for one in listed]

        self.wait_for("three machines", lambda: machines() == [(True, "up")] * 3)
        access_key = first.output("gfs-cli", "s3", "key", "add", "apps", "--bucket", "pictures")
        self.start(first, "gfs-s3")
        bucket = "http://127.0.0.1:7590/pictures"
        self.wait_for("an upload", lambda: first.host.s3(access_key, "-XPUT", "-dby S3", f"{bucket}/a") is not None)
        script = "gfs-mount /s3/pictures /mnt; cat /mnt/a; echo by a mount >/mnt/b; sync /mnt/b; umount /mnt"
        self.assertEqual(first.output("sh", "-ec", script), "by S3")
        self.assertEqual(first.host.s3(access_key, f"{bucket}/b"), "by a mount\n")
        chunk = json.loads(first.output("gfs-cli", "--json", "chunk", "ls", "/s3/pictures/b"))
        self.assertEqual([one["state"] for one in chunk["members"]], ["ok"] * 3)

    def test_the_hosts_certificate_authorities_are_found(self):
        certificate = self.work / "hook.pem"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=hook", "-addext",
                        "subjectAltName=IP:127.0.0.1", "-keyout", certificate, "-out", certificate],
                       check=True, capture_output=True)
        first = self.first_machine('alert = "https://127.0.0.1:8443/"')
        hook = self.enterContext(subprocess.Popen([*first.host.enter, sys.executable, "-c", WEBHOOK, certificate],
                                                  stdout=subprocess.PIPE))
        self.addCleanup(hook.kill)
        hook.stdout.readline()
        # The tarball's own list is loaded, and does not know this certificate.
        self.assertIn("peer certificate", first.run("gfs-cli", "health", "test").stderr)
        (self.root / "etc/pki/tls/certs").mkdir(parents=True)
        shutil.copy(certificate, self.root / "etc/pki/tls/certs/ca-bundle.crt")
        first.output("gfs-cli", "health", "test")

    def test_an_alert_command_does_not_inherit_the_allocator(self):
        first = self.first_machine("alert = 'echo \"[$LD_PRELOAD]\" >/data/told'")
        first.output("gfs-cli", "health", "test")
        self.assertEqual((self.work / "pi1/told").read_text(), "[]\n")

    def test_setup_says_that_it_needs_systemd(self):
        done = self.machine(1).run("gfs-cli", "setup", "master")
        self.assertEqual(done.returncode, 9)
        self.assertIn("systemd is not running", done.stderr)


class WithSystemd(unittest.TestCase):
    def new_machine(self, number):
        machine = self.enterContext(Machine(f"pi{number}", release=13))
        shutil.copy(built("tar.gz"), machine.root / "root")
        machine.boot("/dev/fuse")
        machine.connect(f"10.77.0.{number}/24", self.switch)
        self.unpack(machine)
        return machine

    def unpack(self, machine):
        self.manual.follow(machine, "sudo tar -xzf gfs_VERSION_amd64.tar.gz -C /",
                           gfs_VERSION_amd64=f"/root/{built('tar.gz').name.removesuffix('.tar.gz')}")

    def test_setup_boot_and_upgrade(self):
        self.switch = self.enterContext(Switch())
        self.manual = Manual("containers.md")
        first, second = self.new_machine(1), self.new_machine(2)
        (first.root / "usr/bin/gfs-cli").touch()
        self.assertIn("another gfs is installed", first.failure("/opt/gfs/bin/gfs-cli setup master"))
        (first.root / "usr/bin/gfs-cli").unlink()

        self.manual.follow(first, "sudo /opt/gfs/bin/gfs-cli setup master --chunkserver")
        first.run("ln", "-s", "/usr/local/bin/gfs-cli", "/usr/sbin")  # the fixture's PATH lacks /usr/local
        token = first.run("gfs-cli", "machine", "invite", "pi2").strip()
        self.manual.follow(second, "sudo /opt/gfs/bin/gfs-cli setup join TOKEN", TOKEN=token)
        first.run("gfs-cli", "put", "/etc/os-release", "/first")
        for unit in UNITS:
            maps = first.run("cat", f"/proc/{first.unit_property(unit, 'MainPID')}/maps")
            self.assertIn("/opt/gfs/lib/libtcmalloc", maps)
            self.assertNotRegex(maps, r"/usr/lib/.*\.so")
        self.assertEqual(first.warnings(*UNITS), "")

        first.run("mount", "-t", "fuse.gfs", "-o", "key=/root/.config/gfs/key", "gfs:/", "/mnt")
        settings = first.run("cat", "/etc/gfs/master.toml")
        self.manual.follow(first, "sudo find /opt/gfs -mindepth 1 -delete")
        self.unpack(first)
        before = first.unit_property("gfs-master", "MainPID")
        self.manual.follow(first, "sudo /opt/gfs/install")
        after = first.unit_property("gfs-master", "MainPID")
        self.assertNotEqual(after, before)
        self.assertEqual(first.run("sh", "-c", "grep -ls '/opt/gfs.*(deleted)' /proc/[0-9]*/maps", check=False), "")
        self.assertEqual(first.run("findmnt", "--noheadings", "--output=FSTYPE", "/mnt"), "fuse.gfs\n")
        self.manual.follow(first, "sudo /opt/gfs/install")
        self.assertEqual(first.unit_property("gfs-master", "MainPID"), after)
        self.assertEqual(first.run("cat", "/etc/gfs/master.toml"), settings)

        second.power_off()
        second.boot()
        second.connect("10.77.0.2/24", self.switch)
        second.wait_for_status("gfs-chunkserver", "Serving")
        first.wait_for("both servers", lambda: rows(first, "status")[0]["servers"]["up"] == 2)
        self.assertIn("trixie", first.run("cat", "/mnt/first"))
        first.run("umount", "/mnt")


if __name__ == "__main__":
    built("tar.gz")  # nothing to do without it
    unittest.main()
