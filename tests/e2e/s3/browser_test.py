"""Chromium uploads by form and by presigned PUT, and shows a public picture. scripts/campaign runs this test."""

import functools
import html
import http.server
import os
import shutil
import threading
import unittest
from pathlib import Path

from selenium import webdriver
from selenium.webdriver.chrome.service import Service

from bucket_case import BucketCase
from gateways import Gateway, secret_of
from harness import SOURCE, wait_for

PICTURE = Path(SOURCE, "docs/web_page.png").resolve()


class Browser(BucketCase):

    def setUp(self):
        super().setUp()
        pages = functools.partial(http.server.SimpleHTTPRequestHandler, directory=self.work)
        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), pages))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        self.origin = f"http://127.0.0.1:{server.server_port}"
        self.gateway = self.enterContext(Gateway(self.cluster, "--cors", self.origin))
        options = webdriver.ChromeOptions()
        for flag in ("headless", "disable-gpu", "disable-quic", "no-first-run", "disable-background-networking",
                     "disable-component-update", "disable-sync",
                     "host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
                     *["no-sandbox"][:os.geteuid() == 0]):
            options.add_argument(f"--{flag}")
        self.browser = webdriver.Chrome(service=Service(shutil.which("chromedriver")), options=options)
        self.addCleanup(self.browser.quit)

    def test_uploads_and_a_public_picture(self):
        signer = self.gateway.connect(self.credentials, signature_version="s3v4")
        redirect = {"success_action_redirect": f"{self.origin}/"}
        form = signer.generate_presigned_post(self.bucket, "form/${filename}", dict(redirect), [redirect])
        hidden = "".join(f'<input type="hidden" name="{name}" value="{html.escape(value)}">'
                         for name, value in form["fields"].items())
        (self.work / "index.html").write_text(f'<form action="{form["url"]}" method="post" '
                                              f'enctype="multipart/form-data">{hidden}<input type="file" name="file">')
        self.browser.get(self.origin)
        self.browser.find_element("name", "file").send_keys(str(PICTURE))
        put = "fetch(arguments[0], {method: 'PUT', body: document.forms[0].file.files[0]}).then(arguments[1])"
        self.browser.execute_async_script(put, signer.generate_presigned_url("put_object", self.at("put.png")))
        self.browser.execute_script("document.forms[0].submit()")
        wait_for("the redirect", lambda: "etag=" in self.browser.current_url)
        self.cli("s3", "public", self.bucket, "on", "--secret", secret_of(self.cluster))
        for key in (f"form/{PICTURE.name}", "put.png"):
            self.assertTrue(self.get(key) == PICTURE.read_bytes(), key)
            self.browser.get(f"{self.gateway.url}/{self.bucket}/{key}")
            self.assertGreater(self.browser.execute_script("return document.images[0].naturalWidth"), 100)


if __name__ == "__main__":
    unittest.main(verbosity=2)
