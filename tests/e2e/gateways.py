"""S3 gateways for tests: starts gfs-s3, and connects boto3 to it."""

import os
import re
import tempfile
from urllib.parse import urlsplit

import boto3
from botocore.config import Config

from harness import Daemon, program

# No client may use the settings, credentials or proxy of the user, or look for a cloud's metadata service.
for variable in [name for name in os.environ if name.startswith("AWS_")]:
    del os.environ[variable]
os.environ.update(AWS_EC2_METADATA_DISABLED="true", AWS_CONFIG_FILE=os.devnull, AWS_SHARED_CREDENTIALS_FILE=os.devnull,
                  no_proxy=f"127.0.0.1,{os.environ.get('no_proxy', '')}")


def secret_of(cluster):
    return f"{cluster.root}/s3.secret"


def add_access_key(cluster, name, *options):
    """Returns the access key and its secret."""
    row, = cluster.json("s3", "key", "add", name, "--secret", secret_of(cluster), *options)
    return row["access_key"], row["secret_key"]


def connect(url, credentials, certificate=None, **settings):
    """The client does not retry, so that a test sees every error."""
    return boto3.client("s3", "us-east-1", endpoint_url=url, aws_access_key_id=credentials[0],
                        aws_secret_access_key=credentials[1], verify=certificate,
                        config=Config(retries={"max_attempts": 0}, max_pool_connections=16, **settings))


class Gateway(Daemon):
    """gfs-s3 on a free port, for a harness.Cluster that has an access key. Without a cluster, pass --local."""

    def __init__(self, cluster, *options, https=False):
        self.home = tempfile.TemporaryDirectory(prefix="gfs-e2e-s3-")
        self.clients = []
        self.certificate = f"{self.home.name}/certificate.pem" if https else None
        command = ["env", "-i", f"HOME={self.home.name}", program("gfs-s3")]
        if "--listen" not in options:
            command += ["--listen", "127.0.0.1:0"]
        if cluster:
            command += ["--master", cluster.address, "--key", cluster.key, "--secret", secret_of(cluster)]
        if https:
            command += ["--certificate", self.certificate]
        super().__init__("gfs-s3", [*command, *options], self.home.name)

    def start(self):
        def urls():
            return re.findall(r"^(https?://\S+?)/?\n", self.log(), re.MULTILINE)

        super().start()
        self.wait_until("to listen", lambda: urls() or not self.running(), 30)
        assert self.running(), self.log()
        self.url, = urls()
        if "--page" in self.arguments:
            self.page = re.search(r"^Page for files: (\S+)", self.log(), re.MULTILINE)[1]
        self.host = urlsplit(self.url).netloc
        return self

    def connect(self, credentials, **settings):
        self.clients.append(connect(self.url, credentials, self.certificate, **settings))
        return self.clients[-1]

    def __enter__(self):
        try:
            return self.start()
        except BaseException:
            self.__exit__()
            raise

    def __exit__(self, *_):
        for client in self.clients:
            client.close()
        self.kill()
        self.home.cleanup()
