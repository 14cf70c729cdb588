"""vsftpd, OpenSSH and Samba on loopback with private configurations, and clients whose uploads can stall or break."""

import contextlib
import ftplib
import glob
import os
import select
import socket
import subprocess
import tempfile
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from bare_site import BareSite
from timeline import TIMEOUT

HOST = "127.0.0.1"


@dataclass
class Interruption:
    after_bytes: int
    pause: Callable[[], None]  # is called while the connection is silent
    breaks: bool  # otherwise the upload then continues


class Server:
    name: str
    port: int
    can_resume = True

    def __init__(self, site: BareSite, mount: Path) -> None:
        self.home, self.directory = site.work / self.name, mount / self.name
        self.refused: set[str] = set()
        self.home.mkdir()
        self.directory.mkdir()
        self.directory.chmod(0o777)
        site.add_service(self.name, self.configure(self.home / "config"), key="").start()
        site.wait_for(f"{self.name} to listen", self._listens)

    def configure(self, config: Path) -> list[str]:
        """Writes the configuration, and returns the server's command."""
        raise NotImplementedError

    def upload(self, name: str, data: bytes, resume: bool = False, interruption: Interruption | None = None) -> None:
        """With `resume`, the client continues at the size that the server reports."""
        raise NotImplementedError

    def has_open(self, name: str) -> bool:
        """/proc shows only the processes of the test."""
        path = str(self.directory / name)
        for descriptor in glob.iglob("/proc/[0-9]*/fd/*"):
            with contextlib.suppress(OSError):
                if os.readlink(descriptor) == path:
                    return True
        return False

    def _listens(self) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex((HOST, self.port)) == 0


class Vsftpd(Server):
    name, port = "vsftpd", 2121

    def configure(self, config: Path) -> list[str]:
        (self.home / "empty").mkdir()
        config.write_text("\n".join([
            "listen=YES", f"listen_address={HOST}", f"listen_port={self.port}", "anonymous_enable=YES",
            f"anon_root={self.directory.parent}", "write_enable=YES", "anon_upload_enable=YES", "anon_umask=022",
            "anon_other_write_enable=YES", f"secure_chroot_dir={self.home}/empty", ""]))
        return ["vsftpd", str(config)]

    def upload(self, name: str, data: bytes, resume: bool = False, interruption: Interruption | None = None) -> None:
        with contextlib.closing(ftplib.FTP(timeout=TIMEOUT)) as ftp:
            ftp.connect(HOST, self.port)
            ftp.login()
            ftp.cwd(self.name)
            ftp.voidcmd("TYPE I")
            start = 0
            if resume:
                with contextlib.suppress(ftplib.error_perm):  # the file has been removed
                    start = ftp.size(name) or 0
            # Some clients resume with APPE, and others with REST.
            command, rest = ("APPE", None) if start % 2 else ("STOR", start or None)
            with ftp.transfercmd(f"{command} {name}", rest) as connection:
                data = data[start:]
                if interruption:
                    connection.sendall(data[:interruption.after_bytes])
                    interruption.pause()
                    if interruption.breaks:
                        return
                    data = data[interruption.after_bytes:]
                connection.sendall(data)
            ftp.voidresp()


class ServerWithClientProgram(Server):
    """An interrupted upload goes through a relay, which stops after an exact number of bytes."""

    def client(self, port: int, command: str, scratch: Path) -> list[str]:
        raise NotImplementedError

    def upload(self, name: str, data: bytes, resume: bool = False, interruption: Interruption | None = None) -> None:
        with tempfile.TemporaryDirectory() as scratch, socket.create_server((HOST, 0)) as relay:
            Path(scratch, name).write_bytes(data)
            command = self.client(relay.getsockname()[1] if interruption else self.port,
                                  f"{'reput' if resume else 'put'} {name} {name}", Path(scratch))
            client = subprocess.Popen(command, cwd=scratch, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
            interrupted = interruption and self._forward(relay, interruption)
            output, _ = client.communicate(timeout=TIMEOUT)
        if client.returncode and "opening remote file" in output and name not in self.refused:
            print(f"repeating an upload that met the removal of its name: {output.strip()}")
            self.refused.add(name)
            return self.upload(name, data, resume, interruption)
        assert interrupted or not interruption, f"the upload ended before its interruption:\n{output}"
        if resume and "stat remote: No such file" in output:  # sftp cannot resume a file that has been removed
            self.upload(name, data)
        elif not (interruption and interruption.breaks):
            assert client.returncode == 0, f"{command[0]} exited with {client.returncode}:\n{output}"

    def _forward(self, relay: socket.socket, interruption: Interruption) -> bool:
        relay.settimeout(TIMEOUT)
        left = interruption.after_bytes
        with relay.accept()[0] as client, socket.create_connection((HOST, self.port)) as server:
            with contextlib.suppress(ConnectionError):
                while ready := select.select([server, client], [], [], TIMEOUT)[0]:
                    if not (data := ready[0].recv(left or 1 << 16)):
                        break
                    (server if ready[0] is client else client).sendall(data)
                    if ready[0] is client and left and not (left := left - len(data)):
                        interruption.pause()
                        if interruption.breaks:
                            break
        return left == 0


class OpenSsh(ServerWithClientProgram):
    name, port = "sshd", 2222

    def configure(self, config: Path) -> list[str]:
        Path("/run/sshd").mkdir()
        for key in ("host", "user"):
            subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", self.home / key], check=True)
        (self.home / "known_hosts").write_text(f"uploads {(self.home / 'host.pub').read_text()}")
        (self.home / "client").write_text("\n".join([
            "User nobody", f"IdentityFile {self.home}/user", "IdentityAgent none", "HostKeyAlias uploads",
            f"UserKnownHostsFile {self.home}/known_hosts", "KexAlgorithms ecdh-sha2-nistp256", ""]))
        config.write_text("\n".join([
            f"ListenAddress {HOST}:{self.port}", f"HostKey {self.home}/host", "PidFile none", "MaxStartups 100",
            f"AuthorizedKeysFile {self.home}/user.pub", "AuthenticationMethods publickey", "AllowUsers nobody",
            "StrictModes no", f"Subsystem sftp internal-sftp -d {self.directory}", ""]))
        return ["/usr/sbin/sshd", "-D", "-e", "-f", str(config)]

    def client(self, port: int, command: str, scratch: Path) -> list[str]:
        (scratch / "batch").write_text(f"{command}\n")
        return ["sftp", "-F", f"{self.home}/client", "-B", "32768", "-b", "batch", "-P", str(port), HOST]


class Samba(ServerWithClientProgram):
    name, port = "smbd", 4445
    can_resume = False  # `reput` of smbclient 4.17 writes the rest at offset 0, also on a local file system

    def configure(self, config: Path) -> list[str]:
        directories = ("private dir", "lock directory", "state directory", "cache directory", "pid directory")
        config.write_text("\n".join([
            "[global]", f"interfaces = {HOST}/8", "bind interfaces only = yes", f"smb ports = {self.port}",
            "netbios name = uploads", "disable netbios = yes", "load printers = no", "map to guest = bad user",
            "smb2 max write = 65536", f"log file = {self.home}/log", f"ncalrpc dir = {self.home}/rpc",
            *(f"{setting} = {self.home}" for setting in directories),
            "[inbox]", f"path = {self.directory}", "guest ok = yes", "read only = no",
            "create mask = 0666", ""]))  # an anonymous session does not count as the owner of its files
        return ["smbd", "--foreground", "--no-process-group", "--debug-stdout", "-l", str(self.home), "-s", str(config)]

    def client(self, port: int, command: str, scratch: Path) -> list[str]:
        return ["smbclient", f"//{HOST}/inbox", "-s", f"{self.home}/config", "-U", "%", "-p", str(port),
                "-t", str(TIMEOUT), "-c", command]


def start_servers(site: BareSite, mount: Path) -> list[Server]:
    # sshd needs /run/sshd. This mount exists only in the test's namespace.
    subprocess.run(["mount", "-t", "tmpfs", "-o", "mode=755", "run", "/run"], check=True)
    site.logs.chmod(0o711)  # the servers drop their privileges
    return [kind(site, mount) for kind in (Vsftpd, OpenSsh, Samba)]
