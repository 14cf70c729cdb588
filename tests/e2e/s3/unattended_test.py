"""The gateway lasts unattended: a late address, a renewed certificate, stalled clients and abandoned uploads."""

import os
import signal
import socket
import ssl
import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from bucket_case import MIB, PART, BucketCase, Signature
from gateways import Gateway, secret_of
from harness import program, wait_for

CONNECTIONS = 256


class Unattended(BucketCase):

    def connection(self, gateway, sent=b""):
        host, port = gateway.host.split(":")
        client = self.enterContext(socket.create_connection((host, int(port)), 60))
        client.sendall(sent)
        return client

    def stalled_upload(self, gateway, size, target="stalled"):
        signed = Signature(self.credentials, "PUT", f"{gateway.url}/{self.bucket}/{target}", {}, "UNSIGNED-PAYLOAD")
        headers = signed.headers | {"Host": gateway.host, "Content-Length": size}
        lines = [f"PUT /{self.bucket}/{target} HTTP/1.1", *(f"{name}: {value}" for name, value in headers.items())]
        return self.connection(gateway, "\r\n".join([*lines, "", "x"]).encode())

    def test_stalled_clients_lock_out_no_other(self):
        gateway = self.enterContext(Gateway(self.cluster))
        regular = gateway.connect(self.credentials)
        regular.list_buckets()
        for _ in range(CONNECTIONS - 1):
            self.stalled_upload(gateway, 1000)
        client = gateway.connect(self.credentials, read_timeout=45)  # silence alone closes a connection after 60 s
        with ThreadPoolExecutor() as pool:
            upload = pool.submit(client.put_object, **self.at("key"), Body=b"data")
            wait_for("the upload", lambda: regular.list_buckets() and upload.done(), 45)  # never idle, rarely busy
        self.assertEqual(list(self.listed()), ["key"])

    def test_idle_connections_are_closed_before_a_slow_download(self):
        self.put("large", bytes(12 * MIB))
        gateway = self.enterContext(Gateway(self.cluster))
        download = gateway.connect(self.credentials).get_object(**self.at("large"))["Body"]
        for number in range(CONNECTIONS + 20):
            self.connection(gateway, b"GET / HT" * (number % 2))
        gateway.connect(self.credentials, read_timeout=45).head_object(**self.at("large"))
        self.assertEqual(len(download.read()), 12 * MIB)

    def test_stalled_uploads_leave_memory_for_others(self):
        gateway = self.enterContext(Gateway(self.cluster))
        for _ in range(60):
            self.stalled_upload(gateway, 250_000)
        for _ in range(3):
            self.stalled_upload(gateway, 4 * MIB, "stalled?tagging")
        client = gateway.connect(self.credentials)
        client.put_object(**self.at("key"), Body=bytes(250_000))
        client.delete_objects(Bucket=self.bucket, Delete={"Objects": [{"Key": f"{n:0250}"} for n in range(1000)]})

    def test_large_documents_do_not_wait_for_each_other(self):
        body = b"<Delete><Object><Key>key</Key></Object></Delete>".ljust(3 * MIB)
        with ThreadPoolExecutor(10) as pool:
            self.assertEqual(set(pool.map(lambda _: self.request("POST", "?delete", body).status, range(10))), {200})

    def test_sighup_loads_a_renewed_certificate(self):
        gateway, renewed = (self.enterContext(Gateway(self.cluster, https=True)) for _ in range(2))
        host, port = gateway.host.split(":")
        client = gateway.connect(self.credentials)
        client.put_object(**self.at("key"), Body=b"data")
        old, wanted = (Path(one.certificate).read_text() for one in (gateway, renewed))
        Path(gateway.certificate).unlink()
        gateway.process.send_signal(signal.SIGHUP)
        gateway.wait_logged("certificate_not_reloaded")
        self.assertIn(ssl.get_server_certificate((host, int(port))), old)
        Path(gateway.certificate).write_text(wanted)
        gateway.process.send_signal(signal.SIGHUP)
        wait_for("the new certificate", lambda: ssl.get_server_certificate((host, int(port))) in wanted)
        self.assertEqual(client.get_object(**self.at("key"))["Body"].read(), b"data")

    def test_a_service_waits_for_its_address_and_feeds_the_watchdog(self):
        manager = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        manager.bind(f"{self.work}/notify")
        manager.settimeout(60)
        command = [program("gfs-s3"), "--key", self.cluster.key, "--secret", secret_of(self.cluster), "--listen"]
        environment = {"HOME": str(self.work), "NOTIFY_SOCKET": manager.getsockname(), "WATCHDOG_USEC": "400000"}
        for address, status in (("192.0.2.1:7590", b"does not have the address"), ("127.0.0.1:0", b"Serving")):
            with subprocess.Popen([*command, address], env=environment, stdout=subprocess.DEVNULL) as gateway:
                try:
                    for _ in range(3):
                        while status not in (message := manager.recv(1000)):
                            pass
                        self.assertIn(b"WATCHDOG=1", message)
                finally:
                    os.kill(gateway.pid, signal.SIGTERM)
            self.assertEqual(gateway.returncode, 0)

    def test_open_uploads_count_against_a_quota(self):
        self.cli("setpolicy", self.top, "--quota-bytes", "8MiB")
        abandoned = [self.begin("video") for _ in range(2)]
        for upload in abandoned:
            self.part(upload, 1, bytes(PART))
        upload = self.begin("other")
        with self.refused(403, "QuotaExceeded"):
            self.part(upload, 1, bytes(PART))
        for one in abandoned:
            self.s3.abort_multipart_upload(**one)
        self.complete(upload, [self.part(upload, 1, bytes(PART))])

    def test_the_uploads_of_a_removed_bucket_do_not_count(self):
        self.part(self.begin("video"), 1, bytes(2 * PART))
        self.cli("-c", f"rm -r {self.top}; mkdir {self.top}; setpolicy {self.top} --quota-bytes 8MiB")
        upload = self.begin("other")
        self.complete(upload, [self.part(upload, 1, bytes(PART))])

    def test_an_upload_counts_once(self):
        self.cli("setpolicy", self.top, "--quota-bytes", "12MiB")
        for first in (PART + MIB, PART):  # the longer second part of the replacement makes its completion copy
            upload = self.begin("key")
            self.complete(upload, [self.part(upload, 1, bytes(first)), self.part(upload, 2, bytes(11 * MIB - first))])
        self.assertEqual(self.head("key")["ContentLength"], 11 * MIB)

    def test_the_holes_between_short_parts_do_not_count(self):
        self.cli("setpolicy", self.top, "--quota-bytes", "60MiB")
        upload = self.begin("key")
        self.complete(upload, [self.part(upload, n, bytes(20 * MIB if n == 1 else PART)) for n in range(1, 7)])

    def test_an_oversized_key_is_not_echoed(self):
        self.put("key")
        keys = "".join(f"<Object><Key>{key}</Key></Object>" for key in ('"' * 4_000_000, "key"))
        reply = self.request("POST", "?delete", f"<Delete>{keys}</Delete>".encode())
        self.assertIn(b"KeyTooLongError", reply.body)
        self.assertLess(len(reply.body), 10_000)
        self.assertEqual(self.listed(), {})


if __name__ == "__main__":
    unittest.main(verbosity=2)
