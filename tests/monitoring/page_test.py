"""The master's page in headless Chromium: a healthy, a degraded and a full cluster, on a phone and on a desktop.

GFS_SCREENSHOTS names a folder for pictures of each. Needs Debian's chromium, chromium-driver and python3-selenium;
scripts/campaign --only monitoring installs them. Its small disks are in a mount namespace of its own.
"""

import os
import shutil
import subprocess
import sys
import time
import unittest

from selenium import webdriver
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.keys import Keys

from watching import add_master, address_of, harness, kill_leading_machine, start_machines, url_of
import gateways  # watching puts it on the path


class Page(unittest.TestCase):
    def setUp(self) -> None:
        options = webdriver.ChromeOptions()
        for flag in ("headless", "disable-gpu", "disable-quic", "no-first-run", "disable-background-networking",
                     "disable-component-update", "disable-sync",
                     "host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
                     *["no-sandbox"][:os.geteuid() == 0]):
            options.add_argument(f"--{flag}")
        self.browser = webdriver.Chrome(service=Service(shutil.which("chromedriver")), options=options)
        self.addCleanup(self.browser.quit)

    def start(self, servers: int, disk: str, settings: str = "") -> harness.Cluster:
        cluster = harness.Cluster(servers, master_settings=settings)
        self.addCleanup(cluster.close)
        for number, server in enumerate(cluster.chunkservers, 1):
            folder = f"{cluster.root}/{server.name}"
            os.mkdir(folder)
            subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={disk}", "gfs", folder], check=True)
            self.addCleanup(subprocess.run, ["umount", "--lazy", folder])
            server.arguments += ["--name", f"pi{number}"]
        return cluster.format_and_start()

    def sees(self, selector: str, text: str, seconds: int = 30) -> None:
        script = "const one = document.querySelector(arguments[0]); return one?.checkVisibility() ? one.innerText : ''"
        harness.wait_for(f"'{text}' in {selector}", lambda: text in self.browser.execute_script(script, selector),
                         seconds)

    def type(self, *keys: str) -> None:
        webdriver.ActionChains(self.browser).send_keys(*keys).perform()

    def look(self, name: str) -> None:
        def resize(width: int, height: int) -> None:
            self.browser.execute_cdp_cmd("Emulation.setDeviceMetricsOverride",
                                         {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": False})

        for width in (390, 1440):
            resize(width, 5000)
            resize(width, self.browser.execute_script("return document.body.scrollHeight") + 2)
            self.assertLessEqual(self.browser.execute_script("return document.documentElement.scrollWidth"), width)
            if "GFS_SCREENSHOTS" in os.environ:
                self.browser.save_screenshot(f"{os.environ['GFS_SCREENSHOTS']}/{name}-{width}.png")
        self.assertNotRegex(self.browser.execute_script("return main.innerHTML"), "NaN|undefined|null|Infinity")

    def test_a_follower_shows_how_a_server_dies(self) -> None:
        cluster = self.start(4, "4g", 'repair_rate_cluster = "2MiB"\n')
        follower, _ = add_master(self, cluster), add_master(self, cluster)
        self.browser.get(url_of(address_of(follower)))
        for number in range(24):
            cluster.cli("put", "-", f"/camera-{number}.mp4", stdin=bytes(5 << 20))
            cluster.cli("cat", f"/camera-{number // 2}.mp4")
        cluster.cli("mkdir", "/<img src=x onerror=alert(1)>")
        self.sees("#files", "/<img src=x")
        self.sees("#plots", "MiB/s")
        self.sees("#health", "OK")
        self.look("healthy")

        began = time.monotonic()
        cluster.chunkservers[1].kill()
        self.sees("#servers li:not([data-state=up])", "pi2", 3)
        print(f"the page shows the killed server after {time.monotonic() - began:.1f} s")
        self.sees("#health", "GFS_SERVERS_LOST")
        self.sees("#summary", "pi2 has been unreachable for")
        self.sees("#events", "The chunkserver on pi2 stopped answering")
        self.sees("#repair", "Ends in about", 60)
        self.type(Keys.TAB, Keys.TAB, Keys.SPACE)
        self.sees(".dark #dark", "Dark")
        self.look("degraded")
        self.assertEqual(self.browser.get_log("browser"), [])
        follower.kill()
        self.sees("#trouble", "does not answer")
        self.browser.find_element("css selector", f"#trouble a[href^='{url_of(cluster.address)}']").click()
        self.sees("#events", "The master on")

    def test_a_full_cluster_says_what_to_do(self) -> None:
        cluster = self.start(3, "150m")
        self.browser.get(url_of(cluster.address))
        for number in range(9):
            cluster.cli("--timeout", "2s", "put", "-", f"/camera-{number}.mp4", stdin=bytes(20 << 20), check=False)
        self.sees("#advice", "Remove files")  # the trash is empty
        self.sees("#capacity", "Full")
        self.sees("#plots", "MiB/s")
        self.look("full")

    def test_the_bar_of_used_space_shows_its_share_of_the_disks(self) -> None:
        cluster = self.start(3, "400m")
        cluster.cli("put", "-", "/camera.mp4", stdin=bytes([1]) * (40 << 20))
        self.browser.get(url_of(cluster.address))
        share = """const parts = [...document.querySelectorAll('#space .bar i')];
                   return parts.reduce((sum, one) => sum + one.offsetWidth / one.parentElement.offsetWidth, 0)"""
        harness.wait_for("a bar of about a tenth", lambda: 0.08 < self.browser.execute_script(share) < 0.25, 30)

    def test_only_lists_with_entries_have_a_card(self) -> None:
        cluster = self.start(3, "4g")
        self.browser.get(url_of(cluster.address))
        self.sees("#unused", "gfs-cli watch --name NAME")
        self.assertFalse(self.browser.find_element("xpath", "//h2[.='Cursors']").is_displayed())
        cluster.cli("mkdir", "/yard")
        cluster.cli("watch", "--name", "indexer", "--from", "beginning", "-n", "1")
        self.sees("#cursors", "indexer")
        self.assertNotIn("Cursors", self.browser.find_element("id", "unused").text)
        self.look("unused")

    def test_a_group_with_dead_letters_is_not_caught_up(self) -> None:
        cluster = self.start(3, "4g")
        cluster.cli("mkdir", "/yard")
        cluster.cli("put", "-", "/yard/broken.jpg", stdin=b"no picture")
        worker = self.enterContext(cluster.cli_start("consume", "/yard", "--group", "thumbnails", "--exec", "false",
                                                     "--tries", "1", "--dead", "/dead"))
        self.addCleanup(worker.kill)
        self.browser.get(url_of(cluster.address))
        self.sees("#groups .warn", "1 dead letter")

    def test_with_keys_it_asks_for_a_token(self) -> None:
        cluster = harness.Cluster(0)
        self.addCleanup(cluster.close)
        cluster.master.start(["--format", "--keys"]).wait_ready()
        admin = ("--key", f"{cluster.root}/master/admin.key", "key")
        token = cluster.cli(*admin, "invite", "--role", "metrics", "--name", "phone").stdout.decode().strip()
        self.browser.get(url_of(cluster.address))
        self.sees("#login", "token")
        self.type("wrong", Keys.ENTER)
        self.sees("#trouble", "revoked")
        self.look("token")
        self.type(token, Keys.ENTER)
        self.sees("#health", "GFS_FEW_SERVERS")
        self.look("empty")
        self.browser.switch_to.new_window()
        self.browser.get(url_of(cluster.address))
        self.sees("#health", "GFS_FEW_SERVERS")
        cluster.cli(*admin, "revoke", "phone")
        self.sees("#login", "token")

    def test_only_readers_see_the_names_of_busy_keys(self) -> None:
        cluster = start_machines(self)
        key = f"{cluster.root}/camera.key"
        cluster.cli("join", cluster.invite("client", "yard-camera"), key=key)
        load = self.enterContext(
            cluster.cli_start("bench", "append", "--count", "1000000", "--in-flight", "1", key=key))
        self.addCleanup(load.kill)
        for role, name in (("reader", "yard-camera"), ("metrics", "hidden")):
            self.browser.get(f"{url_of(cluster.masters[1].address)}#token={cluster.invite(role, role)}")
            self.sees("#keys td", name)
            self.look(f"keys-{role}")

    def click(self, selector: str) -> None:
        self.browser.execute_script("document.querySelector(arguments[0]).click()", selector)

    def test_a_link_opens_the_files_and_survives_a_failover(self) -> None:
        cluster = start_machines(self)
        markup = "\"'><img src=x onerror=alert(1)> & 100% #+?"
        cluster.cli("mkdir", "-p", f"/yard/{markup}", *(f"/yard/day-{number:03}" for number in range(120)))
        cluster.cli("put", "-", f"/yard/{markup}/\udcff\u202e.mp4", stdin=bytes(2 << 20))
        cluster.cli("snapshot", "schedule", f"/yard/{markup}", "--every", "90m", "--keep", "3")
        self.browser.get(f"{url_of(cluster.leader().address)}/#token={cluster.invite('reader', 'phone')}")
        self.sees("#schedules", markup)
        self.sees("#schedules", "Every 90 min")
        self.sees("#space", "Trash")
        gateways.add_access_key(cluster, "one", "--root", f"/yard/{markup}")
        with gateways.Gateway(cluster, "--root", f"/yard/{markup}"):
            self.sees("#gateways", markup)
        self.assertNotIn("token", self.browser.current_url)
        self.browser.execute_script("location.hash = 'path=/yard'")
        self.sees("#pager", "Next")
        self.look("directory")
        self.browser.find_element("id", "start").send_keys("day-11", Keys.ENTER)
        self.sees("#listing a", "day-110")
        for selector, then in (("#to-files", "yard/"), ("#largest a", "day-048"), ("#next", "day-049"),
                               ("#next", "day-119"), ("#previous", "day-049"), ("#first", markup),
                               ("#listing a", "\ufffd\\u202e.mp4"), ("#listing a", "pi1, pi2, pi3")):
            self.click(selector)
            self.sees("#listing", then)
        self.assertEqual(self.browser.find_elements("css selector", "img"), [])
        harness.wait_for("the other pages", lambda: len(self.browser.find_elements("css selector", "#servers a")) == 3)
        _, server = kill_leading_machine(cluster)
        self.sees("#trouble", "Try")
        self.click("#trouble a")
        self.sees("#listing", f"{server.name} (")
        self.look("file")
        cluster.cli("key", "revoke", "phone")
        self.sees("#login", "token")
        self.assertNotIn("yard", self.browser.page_source)

        self.type(cluster.invite("reader", "guard", "--path", "/yard/day-001"), Keys.ENTER)
        self.sees("#about", "only for what is in /yard/day-001")
        self.click("#to-files")
        self.sees("#listing", "No entries")
        self.click("#to-cluster")
        self.sees("#unused", "Cursors")
        self.assertNotIn("mounts", self.browser.find_element("id", "unused").text, "this token cannot see them")
        self.look("limited")


if __name__ == "__main__":
    if "GFS_OWN_MOUNTS" not in os.environ:
        os.environ["GFS_OWN_MOUNTS"] = "1"
        os.execvp("unshare", ["unshare", "-m" if os.geteuid() == 0 else "-rm", sys.executable, "-u", *sys.argv])
    harness.main()
