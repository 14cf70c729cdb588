"""Chromium uses the page for files, on three machines and over HTTPS. scripts/campaign runs this test.

It runs in a network namespace of its own. GFS_SCREENSHOTS names a directory for pictures of the page.
"""

import http.server
import os
import shutil
import ssl
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from pathlib import Path
from urllib.parse import quote

from selenium import webdriver
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.keys import Keys

sys.path += [str(Path(__file__).parents[1]), str(Path(__file__).parents[2] / "monitoring")]
import mounts  # noqa: E402
from gateways import Gateway, add_access_key, secret_of  # noqa: E402
from harness import wait_for  # noqa: E402
from visitor import fetch  # noqa: E402
from watching import kill_leading_machine, start_machines  # noqa: E402

NETWORK = "10.9.0"
MIB = 1 << 20
SCRIPT = "<script>localStorage.setItem('ran', location.href)</script>"


def ffmpeg(source, *options):
    subprocess.run(["ffmpeg", "-loglevel", "error", "-f", "lavfi", "-i", source, *map(str, options)], check=True)


class Browser(webdriver.Chrome):
    def __init__(self, downloads):
        options = webdriver.ChromeOptions()
        for flag in ("headless", "disable-gpu", "disable-quic", "no-first-run", "disable-background-networking",
                     "disable-component-update", "disable-sync", "ignore-certificate-errors", "window-size=1280,900",
                     "autoplay-policy=no-user-gesture-required", "no-proxy-server",
                     f"host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE {NETWORK}.*",
                     *["no-sandbox"][:os.geteuid() == 0]):
            options.add_argument(f"--{flag}")
        super().__init__(service=Service(shutil.which("chromedriver")), options=options)
        self.execute_cdp_cmd("Browser.setDownloadBehavior", {"behavior": "allow", "downloadPath": str(downloads)})

    def value(self, expression, *arguments):
        return self.execute_script(f"const $ = (one) => document.querySelector(one); return {expression}", *arguments)

    def until(self, expression, seconds=30):
        return wait_for(expression, lambda: self.value(expression), seconds)

    def text(self, selector):
        return self.value("$(arguments[0])?.checkVisibility() ? $(arguments[0]).innerText : ''", selector)

    def sees(self, selector, text, seconds=30):
        try:
            wait_for(f"'{text}' in {selector}", lambda: text in self.text(selector), seconds)
        except AssertionError as error:
            raise AssertionError(f"{error}; the page shows:\n{self.text('body')[:2000]}") from None

    def click(self, text, within="body"):
        script = ("[...document.querySelectorAll(arguments[0])].findLast((one) => one.checkVisibility() && "
                  "[one.ariaLabel, one.querySelector('bdi')?.innerText, one.innerText].includes(arguments[1]))")
        wait_for(text, lambda: self.value(script, f"{within} :is(a, button)", text)).click()

    def choose(self, *labels):
        for label in labels:
            self.click(label, ".question")

    def type(self, *keys):
        webdriver.ActionChains(self).send_keys(*keys).perform()

    def drop(self, *paths):
        self.sees("#hint", "drop")
        data = {"items": [], "files": [str(path) for path in paths], "dragOperationsMask": 1}
        for kind in ("dragEnter", "dragOver", "drop"):
            self.execute_cdp_cmd("Input.dispatchDragEvent", {"type": kind, "x": 600, "y": 400, "data": data})

    def sign_in(self, url, credentials):
        self.get(url)
        self.sees("#login", "Sign in")
        self.type(credentials[0], Keys.TAB, credentials[1], Keys.ENTER)

    def look(self, name):
        for width, height in ((390, 844), (1280, 800)):
            self.execute_cdp_cmd("Emulation.setDeviceMetricsOverride",
                                 {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": False})
            assert self.value("document.documentElement.scrollWidth") <= width, f"{name} is wider than {width}"
            if "GFS_SCREENSHOTS" in os.environ:
                time.sleep(0.5)
                self.save_screenshot(f"{os.environ['GFS_SCREENSHOTS']}/{name}-{width}.png")
        assert not any(word in self.text("body") for word in ("NaN", "undefined", "null", "false")), self.text("body")


class Page(unittest.TestCase):

    def setUp(self):
        self.work = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.cluster = start_machines(self, NETWORK)
        self.owner = add_access_key(self.cluster, "owner", "--root", "/")
        self.cli("mkdir", "-p", "/s3/site")
        self.gateway = self.enterContext(
            Gateway(self.cluster, "--listen", f"{NETWORK}.4:0", "--page", f"{NETWORK}.4:0"))
        self.site = f"{self.gateway.page}#path=/s3/site"
        self.browser = self.new_browser()

    def new_browser(self):
        browser = Browser(self.work / "downloads")
        self.addCleanup(browser.quit)
        return browser

    def cli(self, *arguments, **options):
        return self.cluster.cli(*arguments, **options).stdout

    def put(self, name, data):
        self.cli("put", "-f", "-", f"/s3/site/{name}", stdin=data)

    def downloaded(self, name):
        file = self.work / "downloads" / name
        wait_for(f"the download of {name}", file.exists)
        return file.read_bytes()

    def pictures(self, count):
        (self.work / "gate").mkdir()
        ffmpeg("mandelbrot=size=320x240:rate=1:end_pts=150", "-frames", count, self.work / "gate/motion-%03d.jpg")
        return self.work / "gate"

    def video(self, seconds):
        ffmpeg("nullsrc=size=160x120:rate=25,geq=random(1)*255:128:128", "-t", 2, "-c:v", "libx264",
               "-preset", "ultrafast", "-qp", 1, "-g", 25, "-pix_fmt", "yuv420p", self.work / "short.mp4")
        subprocess.run(["ffmpeg", "-loglevel", "error", "-stream_loop", str(seconds // 2 - 1),
                        "-i", self.work / "short.mp4", "-c", "copy", self.work / "film.mp4"], check=True)
        self.cli("put", self.work / "film.mp4", "/s3/site/film.mp4")

    def test_browse_and_look(self):
        browser = self.browser
        self.cli("put", "-r", self.pictures(120), "/s3/site/gate")
        self.put("gate/motion-100.txt", b"no picture")
        self.video(60)
        ffmpeg("sine=duration=30", self.work / "tone.wav")
        self.cli("put", self.work / "tone.wav", "/s3/site/tone.wav")
        self.put("backup.tar", b"archive")
        self.put("events.log", "".join(f"line {number} – é\n" for number in range(100_000)).encode())
        self.assertTrue(self.site.startswith("https://"))
        browser.get(self.gateway.page.replace("https:", "http:"))
        browser.sees("#login", "Sign in")
        browser.look("sign-in")
        browser.sign_in(self.site, self.owner)
        browser.sees("#entries", "7\u00a0B")
        self.put("new.txt", b"just arrived")
        browser.click("new.txt")
        browser.sees("#viewer pre", "just arrived")
        browser.type(Keys.ESCAPE)
        browser.until("!$('#viewer').open")
        browser.look("list")
        browser.click("backup.tar")
        self.assertEqual(self.downloaded("backup.tar"), b"archive")

        for name, tag in (("film.mp4", "video"), ("tone.wav", "audio")):
            browser.click(name)
            browser.until(f"$('{tag}')?.currentTime > 0")
            browser.value(f"$('{tag}').currentTime = 25")
            browser.until(f"$('{tag}').currentTime > 25.2 && !$('{tag}').seeking")
            browser.click("Close", "#viewer")
        browser.click("events.log")
        browser.sees("#viewer pre", "line 99999 – é")
        self.cli("append", "/s3/site/events.log", stdin=b"the newest line\n")
        browser.sees("#viewer pre", "line 99999 – é\nthe newest line")
        browser.until("$('pre').scrollTop + $('pre').clientHeight > $('pre').scrollHeight - 40")
        browser.look("log")
        browser.click("Show the start")
        browser.sees("#viewer-about", "The first 1\u00a0MiB")
        self.assertNotIn("\ufffd", browser.text("#viewer pre"))
        browser.back()

        browser.click("gate/")
        browser.click("Grid")
        browser.until("$('#entries img')?.naturalWidth === 320")
        browser.look("grid")
        browser.click("motion-100.jpg")
        browser.until("$('#viewer img')?.naturalWidth === 320")
        for key, name in ((Keys.RIGHT, "motion-101.jpg"), (Keys.LEFT, "motion-100.jpg"), (Keys.LEFT, "motion-099.jpg")):
            browser.type(key)
            browser.until(f"$('#viewer img')?.src.includes('{name}') && $('#viewer img').naturalWidth")
        browser.look("picture")
        browser.type(Keys.ESCAPE)
        browser.until("!location.hash.includes('open=')")
        browser.click("Actions for motion-100.jpg")
        place = browser.until("scrollY")
        browser.back()
        browser.until("$('#entries').innerText.includes('film.mp4') && !$('.question')")
        browser.forward()
        browser.until(f"$('#entries').innerText.includes('motion-100') && scrollY === {place}")
        browser.click("Next")
        browser.sees("#entries", "motion-120.jpg")
        browser.click("Previous")
        browser.sees("#entries li", "motion-001.jpg")
        browser.click("Z to A")
        browser.sees("#entries li", "motion-120.jpg")
        browser.click("Dark")
        browser.look("dark")
        browser.get(f"{self.gateway.page}#path=/s3/site/new.txt")
        browser.sees("#viewer pre", "just arrived")

    def test_change_go_back_and_share(self):
        browser = self.browser
        (self.work / "album/empty").mkdir(parents=True)
        for number in range(110):
            (self.work / f"album/{number}.txt").write_text(f"{number}")
        notes = self.work / "notes.txt"
        notes.write_text("first")
        browser.sign_in(self.site, self.owner)
        browser.drop(self.work / "album", notes)
        browser.sees("#upload-summary", "111 of 111 files uploaded")
        self.assertEqual((len(self.cli("ls", "/s3/site/album").split()), self.cli("cat", "/s3/site/album/109.txt")),
                         (111, b"109"))
        self.cli("snapshot", "create", "/s3/site", "monday")
        notes.write_text("second")
        for answer, summary, content in (("Skip", "1 skipped", b"first"),
                                         ("Replace", "1 of 1 file uploaded", b"second")):
            browser.drop(notes)
            browser.sees(".question", "It will go to the trash")
            browser.look("replace")
            browser.choose(answer)
            browser.sees("#upload-summary", summary)
            self.assertEqual(self.cli("cat", "/s3/site/notes.txt"), content)
        browser.click("Close", "#uploads")

        browser.find_element("id", "new-folder").send_keys(Keys.ENTER)
        browser.type("Café 100%", Keys.ENTER)
        browser.sees("#entries", "Café 100%/")
        browser.click("Actions for notes.txt")
        browser.look("actions")
        browser.choose("Snapshots")
        browser.sees(".question", "monday")
        browser.look("snapshots")
        browser.choose("Download", "Close")
        self.assertEqual(self.downloaded("notes.txt"), b"first")
        browser.click("Actions for notes.txt")
        browser.choose("Rename")
        browser.until("document.activeElement.value === 'notes.txt'")
        browser.type("minutes", Keys.ENTER)
        browser.click("Actions for minutes.txt")
        browser.choose("Share", "For an hour")
        link = browser.until("$('.question input')?.value")
        browser.look("share")
        browser.choose("Close")
        guest = self.new_browser()
        guest.get(link)
        guest.sees("body", "second")

        browser.click("Actions for album")
        browser.choose("Delete")
        browser.until("document.activeElement.innerText === 'Undo'")
        browser.type(Keys.ENTER)
        browser.sees("#notice", "was restored")
        browser.click("Actions for minutes.txt")
        browser.choose("Delete")
        browser.sees("#notice", "moved to the trash")
        self.put("minutes.txt", b"third")
        browser.click("Trash")
        browser.sees("#trash-about", "2 items")
        browser.look("trash")
        browser.click("Restore", "#trash-items li:first-child")
        browser.sees(".question", "has this name now")
        browser.type("old", Keys.ENTER)
        browser.sees("#trash-about", "1 item")
        self.assertEqual(self.cli("cat", "/s3/site/old.txt", "/s3/site/minutes.txt"), b"secondthird")
        self.cli("setpolicy", "/s3/site", "--trash", "off")
        browser.click("Files")
        for answer in ("Cancel", "Delete permanently"):
            browser.click("Actions for old.txt")
            browser.choose("Delete")
            browser.sees(".question", "no trash")
            browser.choose(answer)
        browser.sees("#notice", "was deleted")
        self.assertNotIn(b"old.txt", self.cli("ls", "/s3/site"))

    def test_questions_come_before_a_loss(self):
        browser, paths = self.browser, ["/s3/site/both/a/1.txt", "/s3/site/both/a/2.txt", "/s3/site/both/b/3.txt"]
        for path in paths:
            file = self.work / path.removeprefix("/s3/site/")
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text("new")
            self.cli("mkdir", "-p", os.path.dirname(path))
            self.cli("put", "-", path, stdin=b"old")
        self.cli("setpolicy", "/s3/site/both/b", "--trash", "off")
        browser.sign_in(self.site, add_access_key(self.cluster, "member", "--bucket", "site"))
        browser.drop(self.work / "both")
        browser.choose("Skip all")
        browser.sees("#upload-summary", "3 skipped")
        browser.drop(self.work / "both/a", self.work / "both/b")
        browser.sees("#upload-summary", "3 of 3 files uploaded")
        self.cli("setpolicy", "/s3/site/b", "--trash", "off")
        for path in paths:
            (self.work / path.removeprefix("/s3/site/")).write_text("newer")
        browser.drop(self.work / "both/a", self.work / "both/b")
        browser.choose("Replace all")
        browser.sees(".question", "its contents will be lost")
        browser.choose("Skip")
        browser.sees("#upload-summary", "2 of 3 files uploaded")
        self.assertEqual(self.cli("cat", *paths, "/s3/site/a/2.txt", "/s3/site/b/3.txt"), b"oldoldoldnewernew")

        browser.get(f"{self.site}/a#")
        browser.sees("#trouble", "does not exist")
        browser.get(f"{self.site}/a")
        browser.click("Actions for 1.txt")
        browser.choose("Rename")
        browser.until("document.activeElement.value === '1.txt'")
        browser.type("2", Keys.ENTER)
        browser.choose("Replace")
        browser.until("$('#entries').children.length === 1")
        browser.click("Actions for 2.txt")
        browser.choose("Delete")
        browser.sees(".question", "cannot restore it")
        browser.choose("Delete")
        browser.sees("#notice", "moved to the trash")
        browser.click("Sign out")
        browser.sees("#login", "Sign in")
        browser.get(f"{self.site}&key={self.owner[0]}&secret={self.owner[1]}")
        browser.sees("#who", self.owner[0])
        self.assertNotIn(self.owner[1], browser.current_url)

    def test_a_machine_goes_off_during_an_upload(self):
        browser, large = self.browser, self.work / "large.bin"
        large.write_bytes(os.urandom(200 * MIB))
        browser.sign_in(self.site, self.owner)
        browser.set_network_conditions(latency=0, download_throughput=-1, upload_throughput=20 * MIB)
        browser.drop(large)
        browser.until(f"$('#upload-progress').value > {40 * MIB}", 60)
        kill_leading_machine(self.cluster)
        print(f"a machine went off at {browser.text('#upload-summary')}")
        self.assertNotIn("large.bin", browser.text("#entries"))
        browser.look("upload")
        browser.sees("#upload-summary", "1 of 1 file uploaded", 180)
        self.assertTrue(self.cli("cat", "/s3/site/large.bin") == large.read_bytes())

    def test_errors_say_what_to_do(self):
        browser = self.browser
        self.put("busy.txt", b"x" * 5000)
        (self.work / "more.txt").write_text("more")
        browser.sign_in(self.site, self.owner)
        self.cli("setpolicy", "/s3/site", "--quota-files", "1")
        browser.drop(self.work / "more.txt")
        browser.sees("#upload-list", "raise its quota")
        browser.look("quota")
        self.cli("setpolicy", "/s3/site", "--quota-files", "9")
        browser.click("Try again")
        browser.sees("#entries", "more.txt")
        with mounts.Mount(self.cluster) as mount, open(f"{mount.path}/s3/site/busy.txt", "r+b", 0) as file:
            file.write(b"y")
            os.fsync(file.fileno())
            browser.click("busy.txt")
            browser.sees("#viewer-trouble", "Another program is writing")
        browser.type(Keys.ESCAPE)
        for master in self.cluster.masters[:2]:
            master.kill()
        browser.sees("#trouble", "no leader")
        browser.look("no-leader")
        self.cluster.masters[0].start()
        browser.until("$('#trouble').hidden", 60)
        self.gateway.kill()
        browser.sees("#trouble", "The gateway does not answer")

    def test_keys_and_links_have_their_limits(self):
        browser = self.browser
        self.put("a.txt", b"private")
        reader = add_access_key(self.cluster, "reader", "--bucket", "site", "--read-only")
        browser.sign_in(self.gateway.page, (reader[0], "wrong"))
        browser.sees("#trouble", "secret is wrong")
        browser.refresh()
        browser.sign_in(self.gateway.page, reader)
        browser.sees("#hint", "read-only")
        browser.click("Actions for a.txt")
        self.assertNotRegex(browser.text(".question") + browser.text("#folder"), "Delete|Rename|Upload")
        browser.choose("Snapshots")
        browser.sees("#notice", "need an access key for the whole cluster")
        browser.click("Trash")
        browser.sees("#trash-about", "s3 key add NAME --root /")
        browser.look("restricted")
        share = "import('./api.js').then((api) => api.get('link', { path: '/s3/site/a.txt', seconds: arguments[0] }))"
        short, long = (self.gateway.page + browser.value(share, seconds)["link"] for seconds in (1, 3600))
        guest = self.new_browser()
        wait_for("the link to expire", lambda: guest.get(short) or "expired" in guest.text("body"))
        browser.click("Files")
        self.cli("key", "revoke", "reader")
        browser.sees("#login", "Sign in")
        browser.sees("#trouble", "revoked")
        guest.get(long)
        guest.sees("body", "has been revoked")
        browser.sign_in(self.site, add_access_key(self.cluster, "stranger", "--bucket", "elsewhere"))
        browser.sees("#trouble", "only for what is in /s3/elsewhere")
        self.assertNotIn("a.txt", browser.text("body"))
        browser.click("Sign out")
        browser.sees("#login", "Sign in")
        self.assertEqual(browser.value("localStorage.length + document.cookie.length"), 0)

    def test_files_and_other_origins_run_no_script(self):
        browser, s3 = self.browser, self.gateway.connect(self.owner)
        files = {"a.html": (SCRIPT, "text/html"), "a.png": (SCRIPT, "text/html"),
                 "a.svg": (f"<svg xmlns='http://www.w3.org/2000/svg'>{SCRIPT}</svg>", "image/svg+xml")}
        for name, (text, kind) in files.items():
            s3.put_object(Bucket="site", Key=name, Body=text, ContentType=kind)
        names = ["<img src=x onerror=localStorage.ran=1>.txt", "\"quotes' & #hash?x=1+2%41.txt", "two\nlines\u202e.txt"]
        for name in names:
            self.put(name, f"inside {len(name)}".encode())
        self.cli("put", self.pictures(1) / "motion-001.jpg", "/s3/site/real.jpg")
        browser.sign_in(self.site, self.owner)
        for name in names:
            browser.click(name.replace("\n", "\\u000a").replace("\u202e", "\\u202e"))
            browser.sees("#viewer pre", f"inside {len(name)}")
            browser.type(Keys.ESCAPE)
        browser.click("a.svg")
        browser.sees("#viewer pre", "<script>")
        browser.type(Keys.ESCAPE)
        browser.look("names")
        entry = "import('./api.js').then((api) => api.get('entry', { path: arguments[0] }))"
        links = {name: self.gateway.page + browser.value(entry, f"/s3/site/{name}")["link"]
                 for name in [*files, "real.jpg"]}
        for link in links.values():
            browser.get(link)
        browser.until("document.images[0]?.naturalWidth === 320")
        self.assertEqual(self.downloaded("a.html"), SCRIPT.encode())

        self.cli("s3", "public", "site", "on", "--secret", secret_of(self.cluster))
        browser.get(f"{self.gateway.url}/site/a.html")
        self.assertEqual(browser.value("Object.keys(localStorage).join() + document.cookie"), "ran")
        attempts = """Promise.all([
            ...["cors", "no-cors"].flatMap((mode) => [["GET", "list"], ["POST", "delete"]].map(([method, name]) =>
              fetch(`${arguments[0]}api/${name}?path=/s3/site/real.jpg`, { method, mode, credentials: "include" })
                .then((reply) => reply.ok, () => false))),
            new Promise((done) => Object.assign(new Image(), { onload: () => done(true), onerror: () => done(false),
                                                               src: arguments[1] })),
            new Promise((done) => document.body.append(Object.assign(document.createElement("iframe"),
              { src: arguments[0], onload: () => done(false) })))])"""
        self.assertEqual(browser.value(attempts, self.gateway.page, links["real.jpg"]), [False] * 6)
        browser.switch_to.frame(0)
        self.assertIsNone(browser.value("$('#login')"))
        other = add_access_key(self.cluster, "other")
        browser.get(f"{self.site}&key={other[0]}&secret={other[1]}")
        browser.sees("#entries", "real.jpg")
        self.assertEqual((browser.text("#who"), browser.value("localStorage.ran")), (self.owner[0], None))
        self.assertNotIn(other[1], browser.current_url)

    def test_behind_a_proxy_under_a_subpath(self):
        page, tls = self.gateway.page, ssl._create_unverified_context()

        class Proxy(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                if not self.path.startswith("/site/files/"):
                    return self.send_error(404)
                body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                answer = fetch(self.command, page + self.path.removeprefix("/site/files/"), body,
                               dict(self.headers), tls)
                self.send_response_only(answer.status)
                for name, value in answer.headers.items():
                    self.send_header(name, value)
                self.send_header("Connection", "close")
                self.end_headers()
                self.wfile.write(answer.body)

            do_POST = do_PUT = do_GET

        def serve(host):
            server = self.enterContext(http.server.ThreadingHTTPServer((host, 0), Proxy))
            threading.Thread(target=server.serve_forever, daemon=True).start()
            self.addCleanup(server.shutdown)
            return f"http://{host}:{server.server_port}/site/files/#path=/s3/site&grid"

        self.browser.sign_in(serve(f"{NETWORK}.4"), self.owner)
        self.browser.sees("#trouble", "not encrypted, so the secret was not sent")
        self.browser.sign_in(serve("127.0.0.1"), self.owner)
        self.browser.drop(self.pictures(1) / "motion-001.jpg")
        self.browser.until("$('#entries img')?.naturalWidth === 320")

    def test_the_first_page_costs_the_same_in_any_directory(self):
        picture, costs = (self.pictures(1) / "motion-001.jpg").read_bytes(), []
        for name, count in (("small", 1000), ("large", 100_000)):
            (self.work / name).mkdir()
            for number in range(count):
                (self.work / name / f"{number:06}.jpg").write_bytes(picture if number < 100 else b"")
            self.cli("put", "-r", self.work / name, f"/s3/site/{name}", timeout=900)
        self.browser.sign_in(self.site, self.owner)
        self.browser.sees("#entries", "large")
        for name in ("small", "large"):
            self.browser.value("performance.clearResourceTimings()")
            self.browser.get(f"{self.site}/{quote(name)}&grid")
            self.browser.until(f"$('#entries img')?.src.includes('{name}')")
            self.browser.value("[...document.images].forEach((one) => one.loading = 'eager')")
            self.browser.until("[...document.images].every((one) => one.naturalWidth)")
            sizes = """performance.getEntriesByType('resource')
                .filter((one) => one.name.includes(arguments[0]) && one.responseStatus === 200)
                .map((one) => one.encodedBodySize)"""
            costs.append(self.browser.value(sizes, name))
            print(f"{name}: {len(costs[-1])} requests, {sum(costs[-1])} bytes")
        self.assertEqual(*map(sorted, costs))

    def test_ten_browsers_play_videos(self):
        self.video(240)
        browsers = [self.browser, *(self.new_browser() for _ in range(9))]
        for browser in browsers:
            browser.get(f"{self.site}&open=film.mp4&key={self.owner[0]}&secret={self.owner[1]}")
        for second in (0, 100, 200):
            for browser in browsers:
                browser.until("$('video')?.currentTime > 0", 120)
                browser.value(f"$('video').currentTime = {second}")
            for browser in browsers:
                browser.until(f"$('video').currentTime > {second + 5}", 120)
        status = Path(f"/proc/{self.gateway.process.pid}/status").read_text()
        peak = int(status.split("VmHWM:")[1].split()[0]) / 1024
        size = (self.work / "film.mp4").stat().st_size // MIB
        print(f"the gateway's peak is {peak:.1f} MiB, for a video of {size} MiB")
        self.assertLess(peak, 40)


if __name__ == "__main__":
    if "GFS_OWN_NETWORK" not in os.environ:
        os.environ["GFS_OWN_NETWORK"] = "1"
        os.execvp("unshare", ["unshare", "-mn" if os.geteuid() == 0 else "-rmn", sys.executable, "-u", *sys.argv])
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    for host in range(1, 5):
        subprocess.run(["ip", "address", "add", f"{NETWORK}.{host}/32", "dev", "lo"], check=True)
    os.environ["no_proxy"] = "*"
    unittest.main(verbosity=2)
