"""The package replaces every kind of mount on a machine that has only clients, also in a rollback.

scripts/campaign --only upgrade builds both sets of packages first.
"""

import re
from collections.abc import Sequence

from machine import Machine
from released_site import ReleasedSite, give_key, main, roll_back, upgrade, write

KEY = "key=/etc/gfs/mount.key"
FSTAB = f"""gfs:/site /mnt/fstab fuse.gfs {KEY},_netdev,noexec 0 0
gfs:/site /mnt/second fuse.gfs {KEY},_netdev 0 0
"""
SERVICE = f"""[Service]
Type=notify
ExecStart=/usr/bin/gfs-mount -f -o {KEY} /site /mnt/service
ExecStop=-/usr/bin/umount /mnt/service
"""
POINTS = ("/mnt/fstab", "/mnt/second", "/mnt/service", "/mnt/by hand", "/mnt/foreground", "/home/ann/site",
          "/mnt/local")
# It tries to create a file in each directory below a mount, as fast as it can.
INTRUDER = """import os, sys, time
while True:
    try:
        os.close(os.open(sys.argv[1] + "/below/intruder", os.O_CREAT))
    except OSError:
        time.sleep(0.005)
"""
# It is in the middle of a file when the upgrade comes.
RECORDER = """import os, time
file = os.open("/mnt/fstab/video", os.O_CREAT | os.O_WRONLY)
for size in range(100, 10**9, 100):
    os.write(file, b"x" * 100)
    print(size, flush=True)
    time.sleep(0.01)
"""


def mounts(machine: Machine) -> list[str]:
    listed = machine.run("findmnt", "--raw", "--noheadings", "--output=TARGET,SOURCE,OPTIONS").splitlines()
    return sorted(line for line in listed if line.startswith(("/mnt/", "/home/", "/proc/fs")))


def processes(machine: Machine) -> dict[str, str]:
    """The user and the control group of each process of gfs."""
    found = machine.run("sh", "-c", "grep -ls /usr/bin/gfs- /proc/[0-9]*/maps | cut -d / -f 3").split()
    return {pid: machine.run("grep", "-hE", "^[UG]id|^0::|name=systemd", f"/proc/{pid}/status", f"/proc/{pid}/cgroup")
            for pid in found}


def settings(machine: Machine) -> dict[str, bytes]:
    return {file.name: file.read_bytes() for file in (machine.root / "etc/gfs").glob("*.toml")}


class Mounts(ReleasedSite):
    def mount_everything(self, server: Machine, client: Machine) -> None:
        client.run("useradd", "--create-home", "ann")
        for point in POINTS:
            client.run("mkdir", "-p", f"{point}/below")
        give_key(server, client, "/etc/gfs/mount.key")
        give_key(server, client, "/home/ann/key", "ann")
        write(client, "/etc/fstab", FSTAB)
        write(client, "/etc/systemd/system/site.service", SERVICE)
        client.run("sh", "-ec", f"""
            mknod -m 666 /dev/fuse-for-all c 10 229; mount --bind /dev/fuse-for-all /dev/fuse
            chown -R ann /home/ann
            systemctl daemon-reload
            systemctl start mnt-fstab.mount mnt-second.mount site.service
            run() {{ systemd-run --quiet --scope "$@"; }}
            cd /mnt; run env -u PWD gfs-mount -o key=../etc/gfs/mount.key,xattr /site "by hand"
            mount -o remount,ro "/mnt/by hand"
            run gfs-mount -o local=/srv/embedded / /mnt/local
            echo embedded >/mnt/local/first
            run setsid --fork gfs-mount -f -o {KEY} /site /mnt/foreground >/dev/null 2>&1
            cd /home/ann; run setpriv --reuid ann --regid ann --init-groups env HOME=/home/ann GFS_KEY=key \\
                gfs-mount /site site""")
        client.wait_for("all mounts", lambda: len(mounts(client)) >= len(POINTS))

    def check_replaced(self, client: Machine, old: dict[str, str], listed: list[str], kept: Sequence[str] = ()) -> None:
        new = processes(client)
        self.assertEqual(new.keys() & old.keys(), set(kept))
        self.assertEqual(sorted(new.values()), sorted(old.values()))
        self.assertEqual(mounts(client), listed)
        self.assertEqual([point for point in POINTS if (client.root / point[1:] / "below/intruder").exists()], [])

    def check_readable(self, client: Machine) -> None:
        for point in POINTS:
            user = "ann" if "ann" in point else "root"
            self.assertTrue(client.run("timeout", "60", "runuser", "-u", user, "cat", f"{point}/first"), point)

    def test_every_kind_of_mount(self) -> None:
        server, client = self.new_machine("server"), self.new_machine("client")
        server.run("gfs-cli", "setup", "master", "--chunkserver")
        server.run("sh", "-c", "gfs-cli mkdir /site && gfs-cli put /etc/os-release /site/first")
        server.run("systemd-run", "--property=StandardOutput=file:/root/complete", "--unit=watcher", "gfs-cli",
                   "--key", "/root/.config/gfs/key", "watch", "/site", "--kind", "file.complete")
        self.mount_everything(server, client)
        listed, old = mounts(client), processes(client)
        for point in POINTS:
            client.run("systemd-run", f"--uid={'ann' if 'ann' in point else 'root'}", "python3", "-c", INTRUDER, point)
        client.run("systemd-run", "--unit=recorder", "--property=StandardOutput=file:/root/recorded",
                   "--property=StandardError=journal", "python3", "-c", RECORDER)
        client.run("systemd-run", "--unit=idler", "--working-directory=/mnt/second", "sleep", "1000")

        write(client, "/usr/sbin/policy-rc.d", "#!/bin/sh\nexit 101\n")
        client.run("chmod", "+x", "/usr/sbin/policy-rc.d")
        self.assertIn("run `sudo /usr/share/gfs/restart`", upgrade(client))
        self.assertEqual(processes(client), old)
        client.run("rm", "/usr/sbin/policy-rc.d")
        messages = client.run_as_service("/usr/share/gfs/restart")
        print(messages, end="")
        self.check_replaced(client, old, listed)
        self.assertRegex(messages, r"python3 \(pid \d+\) has /video open\n")
        self.assertRegex(messages, r"sleep \(pid \d+\) has its working directory there")
        self.assertNotIn("WARNING", messages)
        recorded = int((client.root / "root/recorded").read_text().split()[-1])
        self.assertEqual(len(server.run("gfs-cli", "cat", "/site/video")), recorded)
        self.assertNotIn("video", (server.root / "root/complete").read_text())

        old = processes(client)
        kept_running = re.findall(r"gfs-mount \(pid (\d+)\) still runs", roll_back(client))
        self.assertEqual(len(kept_running), 1)  # the embedded cluster has been upgraded, and cannot go back
        self.assertIn("local=", client.run("cat", f"/proc/{kept_running[0]}/cmdline"))
        self.check_replaced(client, old, listed, kept_running)
        self.check_readable(client)

        old, kept = processes(client), settings(server)
        upgrade(client)
        self.assertIn("gfs-cli (pid", upgrade(server))  # the watcher is not one of our services
        self.assertEqual(settings(server), kept)
        self.check_replaced(client, old, listed)
        self.check_readable(client)

        client.run("sh", "-c", "systemctl stop 'run-*.service' idler && systemctl stop mnt-fstab.mount site.service")
        self.assertEqual([line for line in mounts(client) if line.startswith(("/mnt/fstab", "/mnt/service"))], [])
        server.run("apt-get", "purge", "--yes", "gfs")
        self.assertFalse((server.root / "etc/gfs").exists())


if __name__ == "__main__":
    main()
