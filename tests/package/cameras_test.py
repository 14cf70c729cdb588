"""An ordinary user with sudo follows docs/operations/tutorial.md and then cameras.md on four fresh Debian 12 machines.

Every block of cameras.md runs as printed and in order. Of tutorial.md, the test leaves out the build of the package
and the replacement of a machine, which boards_test.py covers. scripts/package makes the package first.
"""

import re
import shutil
import time
import unittest

from boards_test import BOARDS, Manual
from fstab_test import FUSE, require_fuse
from machine import Machine, Switch
from package_test import packages

USER = "alice"
PAGE = "https://10.0.0.4:7591"

SIGN_IN = f""". ~/viewer.keys
    token=$(curl -fsSk -H 'Content-Type: application/x-gfs-credentials' \\
        -d "$AWS_ACCESS_KEY_ID $AWS_SECRET_ACCESS_KEY" {PAGE}/api/session | cut -d '"' -f 4)
"""
SIGNED_IN = 'curl -sSk -H "Authorization: Bearer $token"'


def shell(machine: Machine, script: str, check: bool = True) -> str:
    """Runs a script in the user's login shell until a command fails. Returns its output and its messages."""
    return machine.run("runuser", "--login", USER, "--command", f"exec 2>&1; set -eo pipefail\n{script}", check=check)


def wait_for_output(machine: Machine, script: str, *patterns: str) -> None:
    """Repeats a check, as a reader would, until it succeeds and its output matches all patterns."""
    output = ""

    def matches() -> bool:
        nonlocal output
        output = shell(machine, f"{script}\necho succeeded", check=False)
        return all(re.search(pattern, output) for pattern in (*patterns, "succeeded$"))

    try:
        machine.wait_for(f"{patterns} from {script}", matches)
    except AssertionError as error:
        error.add_note(f"The last output was:\n{output}")
        raise


class Tutorial(Manual):
    def block(self, containing: str) -> str:
        """Takes the next block from the page."""
        assert containing in self.blocks[0], f"expected `{containing}` in the next block:\n{self.blocks[0]}"
        return self.blocks.pop(0)

    def inline(self, command: str) -> str:
        assert f"`{command}`" in self.text, f"the page does not mention `{command}`"
        return command


class Cameras(unittest.TestCase):
    def setUp(self) -> None:
        self.page = Tutorial("cameras.md")
        self.switch = self.enterContext(Switch())
        self.boards = [self.new_machine(name) for name in BOARDS]
        self.workstation = self.new_machine("workstation")
        self.workstation.run_before_boot(self.page.blocks[0].strip() + " --download-only")
        self.workstation.run_before_boot("mkdir /disk /mnt/usb && echo '/disk /mnt/usb none bind 0 0' >>/etc/fstab")
        self.machines = [*self.boards, self.workstation]
        for machine in self.machines:
            self.boot(machine)

    def new_machine(self, name: str) -> Machine:
        """A booted machine cannot reach Debian's archive, so apt downloads the dependencies in advance."""
        machine = self.enterContext(Machine(name))
        machine.install([], "sudo")
        machine.run_before_boot(f"useradd --create-home --shell /bin/bash {USER}")
        for path, line in (("hosts", f"127.0.0.1 localhost {name}"),
                           (f"sudoers.d/{USER}", f"{USER} ALL=(ALL) NOPASSWD: ALL"),
                           ("apt/apt.conf.d/90yes", 'APT::Get::Assume-Yes "true";')):
            (machine.root / "etc" / path).write_text(line + "\n", encoding="ascii")
        shutil.copy(packages()[0], machine.root / "home" / USER)
        machine.run_before_boot(f"apt-get install --download-only /home/{USER}/gfs_*.deb")
        return machine

    def boot(self, machine: Machine) -> None:
        machine.boot(FUSE)
        machine.connect(f"10.0.0.{self.machines.index(machine) + 1}/24", self.switch)

    def shell(self, script: str) -> str:
        return shell(self.workstation, script)

    def paste(self, containing: str) -> str:
        return self.shell(self.page.block(containing))

    def check(self, containing: str, *patterns: str) -> None:
        wait_for_output(self.workstation, self.page.block(containing), *patterns)

    def upload(self, camera: str, file: str, path: str) -> None:
        self.shell(f"curl -sS --netrc-file {camera}.login --ftp-create-dirs -T {file} ftp://10.0.0.4/{path}")

    def wait_for_thumbnail(self, path: str) -> None:
        script = f"""link=$({SIGNED_IN} '{PAGE}/api/entry?path=/thumbnails/{path}' | grep -oP '"link":"\\K[^"]+')
            curl -fsSk "{PAGE}/$link" | identify -"""
        wait_for_output(self.workstation, SIGN_IN + script, "JPEG 320x180")

    def test_both_tutorials(self) -> None:
        for step in (self.installation, self.ftp_server, self.uploads, self.quota, self.concurrent_uploads,
                     self.thumbnails, self.browser, self.expiry, self.damaged_picture, self.snapshots, self.mirror,
                     self.announcements, self.reboot, self.power_failure):
            began = time.monotonic()
            step()
            print(f"{step.__name__}: ok after {time.monotonic() - began:.0f} s", flush=True)
        self.assertEqual(self.page.blocks, [])

    def installation(self) -> None:
        page = Tutorial("tutorial.md")
        first, *others = self.boards
        page.block("scripts/package")
        install = page.block("apt install")
        for machine in self.machines:
            shell(machine, install)
        shell(first, page.block("setup master"))

        def invite_and_join(machines: list[Machine]) -> None:
            tokens = re.findall(r"^gfs1\.\S+", shell(first, page.block("invite")), re.MULTILINE)
            join = page.block("join TOKEN")
            for machine, token in zip(machines, tokens, strict=True):
                shell(machine, join.replace("TOKEN", token))

        invite_and_join(others)
        invite_and_join([self.workstation])
        shell(first, "rm ~/.config/gfs/key; sudo rm /var/lib/gfs/master/admin.key")
        leader = self.boards[BOARDS.index(self.shell("gfs-cli machine ls | grep leader").split()[0])]
        shell(leader, page.block("systemctl stop"))
        # The block ends with `health detail`, whose exit status reports the stopped machine.
        self.assertIn("bookworm", shell(self.workstation, page.block("/second"), check=False))
        shell(leader, page.inline("sudo systemctl start gfs-master gfs-chunkserver"))

    def ftp_server(self) -> None:
        self.paste("apt install")
        self.check("health", "OK")
        self.paste("/etc/fstab")
        self.assertIn("fuse.gfs", self.paste("df"))
        self.paste("vsftpd.conf")
        self.paste("is-active")

    def uploads(self) -> None:
        self.paste("add-camera")
        self.assertEqual(self.paste("curl").split(), ["/cameras/gate/first.jpg", "/cameras/yard/second.jpg"])
        self.assertRaisesRegex(AssertionError, "upload: 553", self.upload, "gate", "first.jpg", "%2Foutside.jpg")
        self.assertRaisesRegex(AssertionError, "denied", self.upload, "gate", "first.jpg", "%2Fyard/other.jpg")
        self.assertIn("530", self.shell("! curl -sS --user cam-gate:mistyped ftp://10.0.0.4/"))
        self.assertIn("OK UPLOAD", self.shell(self.page.inline("sudo tail /var/log/vsftpd.log") + " -n 100"))

    def quota(self) -> None:
        self.paste("getpolicy")
        self.assertRaisesRegex(AssertionError, "got 451|reset by peer", self.paste, "refused.mp4")
        self.assertEqual(self.shell("gfs-cli find /cameras/demo -type f -size +0"), "/cameras/demo/clip.mp4\n")
        self.upload("yard", "clip.mp4", "unaffected.mp4")

    def concurrent_uploads(self) -> None:
        """Uploads that compete for the rest of a quota are either refused or stored whole."""
        self.shell("add-camera busy 1MiB; head -c 200000 clip.mp4 >short.mp4")
        accepted = self.shell("for name in {1..12}.mp4; do "
                              "curl -s --netrc-file busy.login -T short.mp4 ftp://10.0.0.4/$name && echo $name & "
                              "done; wait").split()
        self.assertLess(len(accepted), 12)
        for name in accepted:
            self.shell(f"gfs-cli cat /cameras/busy/{name} | cmp - short.mp4")

    def thumbnails(self) -> None:
        self.paste("thumbnails.key")
        self.paste("gfs-worker@thumbnails")
        self.check("group ls", "gate/first.jpg", "yard/second.jpg")
        self.upload("yard", "clip.mp4", "damaged.jpg")  # its attempts fail during the next steps

    def browser(self) -> None:
        self.paste("s3 key add")
        self.check(".gfs-health", "^ok", "AWS_SECRET_ACCESS_KEY")
        self.upload("gate", "second.jpg", "%2Fgate/day%201/motion%20%5B1%5D.JPG")
        self.wait_for_thumbnail("gate/day%201/motion%20%5B1%5D.JPG")
        self.assertIn("AccessDenied", self.shell(f"{SIGN_IN}{SIGNED_IN} -d '' {PAGE}/api/delete?path=/cameras/gate"))

    def expiry(self) -> None:
        self.paste("--expire 30d")
        self.paste("--expire 10s")
        self.check("trash ls", "/cameras/demo/clip.mp4")
        self.assertNotIn("clip.mp4", self.shell("gfs-cli ls /cameras/demo"))
        self.shell("gfs-cli cat /cameras/yard/unaffected.mp4 | cmp - clip.mp4")
        self.upload("demo", "clip.mp4", "accepted.mp4")
        self.paste("userdel")

    def damaged_picture(self) -> None:
        wait_for_output(self.workstation, self.page.inline("gfs-cli records /cameras/.failed"), "yard/damaged.jpg")
        self.assertIn("Not a JPEG", self.shell(self.page.inline("sudo journalctl -u gfs-worker@thumbnails")))
        self.shell(self.page.inline("gfs-cli group retry /cameras thumbnails --dead /cameras/.failed"))
        self.upload("yard", "first.jpg", "damaged.jpg")
        self.wait_for_thumbnail("yard/damaged.jpg")

    def snapshots(self) -> None:
        self.paste("snapshot schedule")
        self.check("snapshot ls", "cameras-1d-")
        self.assertIn("identical", self.paste("snapshot restore"))

    def mirror(self) -> None:
        self.paste("gfs-mirror@usb")
        self.check("mirror ls", r"\bok\b", "identical")

    def announcements(self) -> None:
        self.paste("gfs-worker@pictures")
        self.assertIn(self.page.inline('"path":"/cameras/gate/announced.jpg"'), self.paste("mosquitto_sub"))

    def reboot(self) -> None:
        self.workstation.shut_down()
        self.boot(self.workstation)
        self.assertEqual(self.paste("is-active").split(), ["active"] * 6)
        self.check("after-reboot.jpg", "JPEG 320x180", "identical", "OK")

    def power_failure(self) -> None:
        """The workstation starts before the cluster."""
        for machine in self.machines:
            machine.power_off()
        for machine in reversed(self.machines):
            self.boot(machine)
        self.upload("yard", "first.jpg", "after-outage.jpg")
        self.wait_for_thumbnail("yard/after-outage.jpg")
        wait_for_output(self.workstation, "sudo diff -r --exclude '.*' /mnt/cameras /mnt/usb/cameras")
        self.shell("gfs-cli cat /.snapshots/$(gfs-cli ls /.snapshots)/gate/first.jpg | cmp - first.jpg")
        wait_for_output(self.workstation, "gfs-cli health detail", "OK")


if __name__ == "__main__":
    packages()  # nothing to do without them
    require_fuse()
    unittest.main()
