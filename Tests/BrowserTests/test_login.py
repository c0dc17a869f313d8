"""The console on nodes with TLS and tokens. Chromium verifies their certificates."""

import contextlib
import json
import tempfile
from pathlib import Path
from typing import ClassVar

from browser import OTHER_HOST, open_browser
from cluster import eventually
from console_case import ConsoleCase
from secure_cluster import SecureCluster
from selenium.common.exceptions import WebDriverException
from selenium.webdriver.common.keys import Keys


class SecureCase(ConsoleCase):
    cluster_class = SecureCluster

    def setUp(self):
        self.browser.get("about:blank")
        self.browser.execute_cdp_cmd("Network.clearBrowserCookies", {})
        self.resize()

    def submit(self, token):
        self.find("input[type=password]").send_keys(token, Keys.ENTER)

    def log_in(self, token, page="overview"):
        self.show(page)
        self.submit(token)
        self.find("header button", "Log out")

    def go(self, page):
        """Changes the page without loading it again."""
        self.browser.execute_script("location.hash = arguments[0]", f"#/{page}")

    def requests(self, status):
        """The URLs that were answered with this status since the page loaded."""
        return self.browser.execute_script(
            "return performance.getEntriesByType('resource').filter((one) => one.responseStatus === arguments[0])"
            ".map((one) => one.name)", status)

    def assert_not_exposed(self, token):
        self.assertNotIn(token, self.browser.execute_script(
            "return JSON.stringify([location.href, document.documentElement.outerHTML, document.cookie, localStorage,"
            "sessionStorage, [...document.querySelectorAll('input')].map((one) => one.value), performance.getEntries()])"))

    def inspect(self, name):
        for width in (390, 1280):
            self.resize(width)
            self.assertLessEqual(self.browser.execute_script("return document.documentElement.scrollWidth"), width)
            self.take_picture(f"{name}-{width}")
        self.check_for_barriers()


class LoginTests(SecureCase):
    def test_a_browser_without_the_authority_rejects_the_certificate(self):
        with tempfile.TemporaryDirectory() as home, open_browser(home) as browser:
            # Depending on its version, the driver raises the error or only shows its page.
            with contextlib.suppress(WebDriverException):
                browser.get(self.cluster.url())
            self.assertIn("ERR_CERT_AUTHORITY_INVALID", browser.page_source)

    def test_login_leads_to_the_page_that_was_asked_for_and_logout_back(self):
        page = f"jobs/orders/{self.post('orders', name='invoice')}"
        self.log_in(f" {self.cluster.admin} ", page)
        self.find("h1", "invoice")
        self.find("header .principal", "ops")
        self.find(".lamp", "OK")
        self.assertEqual(self.browser.current_url, f"{self.cluster.url()}#/{page}")
        self.assert_not_exposed(self.cluster.admin)
        self.inspect("logged-in")
        self.press("header button", "Log out")
        self.find("input[type=password]")
        self.assertEqual(self.browser.get_cookies(), [])
        self.assertNotIn("invoice", self.browser.page_source)

    def test_a_wrong_token_shows_the_reason(self):
        self.show("overview")
        wrong = self.cluster.admin[:-8] + "A" * 8
        self.submit(wrong)
        self.find("[role=alert]", "the token is wrong or revoked")
        self.assert_not_exposed(wrong)
        self.inspect("wrong-token")
        self.submit(self.cluster.admin)
        self.find("header .principal", "ops")

    def test_a_limited_principal_gets_its_boards_without_a_refused_request(self):
        self.post("payroll", name="salary")
        uuid = self.post("mail", name="welcome")
        self.post("sms", "claimed", name="code", who="texter")
        self.log_in(self.cluster.add("shop-with-a-rather-long-name", "--roles=admin", "--boards=mail,sms,unused"))
        self.expect("tbody th", ["mail", "sms", "unused"])
        self.find(".limits", "limited to mail, sms, unused. Charts")
        self.inspect("limited")
        self.go("jobs?board=*")
        self.expect("tbody .job", ["welcome", "code"])
        self.find("#filter").send_keys(uuid, Keys.ENTER)
        self.find("h1", "welcome")
        self.press("main button", "Trash")
        self.confirm()
        self.find(".heading .state", "Trashed")
        self.go("jobs/mail/00000000-0000-4000-8000-000000000000")
        self.find(".empty", "not on this board")
        self.go("workers")
        self.expect("tbody th", ["texter"])
        self.go("events")
        self.find("tbody", "welcome")
        self.post("mail", name="reminder")
        self.find("tbody", "reminder")
        self.go("cluster")
        self.find(".empty", "needs access to all boards")
        self.assertEqual(self.requests(403), [])
        self.go("jobs?board=payroll")
        self.find(".problem", "on board payroll")

    def test_a_forbidden_action_shows_the_reason(self):
        self.log_in(self.cluster.add("viewer", "--roles=read"), f"jobs/orders/{self.post('orders')}")
        self.press("main button", "Trash")
        self.press("dialog button.main")
        self.find("dialog .problem", "viewer may not trash jobs")

    def test_a_principal_without_read_is_told_so(self):
        self.log_in(self.cluster.add("poster", "--roles=post"))
        self.find(".empty", "poster may not read")
        self.inspect("no-read")
        self.assertEqual(self.requests(403), [])

    def test_anonymous_callers_can_log_in_and_return_after_a_revocation(self):
        self.cluster.add("anonymous", "--roles=read")
        self.addCleanup(self.cluster.revoke, "anonymous", None)
        token = self.cluster.add("guest", "--roles=read")
        self.show("boards")
        self.press("header button", "Log in")
        self.submit(token)
        self.find("header .principal", "guest")
        self.cluster.tokens("revoke", "guest", "--yes")
        self.press("form button", "Continue without logging in")
        self.find("header button", "Log in")
        self.find("h1", "Boards")


class RevocationTests(SecureCase):
    """Has its own browser, since a page can't return from virtual time."""

    def test_a_revoked_token_leads_back_to_the_form_and_ends_all_requests(self):
        token = self.cluster.add("leaver", "--roles=read")
        self.post("revoked", name="confidential")
        self.log_in(token, "events?board=revoked")
        self.find("tbody", "confidential")
        self.cluster.tokens("revoke", "leaver", "--yes")
        self.find("form", "You were logged out")
        self.assertNotIn("confidential", self.browser.page_source)
        self.inspect("revoked")
        start = self.browser.execute_script("return Date.now()")
        policy = {"policy": "pauseIfNetworkFetchesPending", "budget": 61_000}
        self.browser.execute_cdp_cmd("Emulation.setVirtualTimePolicy", policy)
        eventually("a minute has passed", lambda: self.browser.execute_script("return Date.now()") > start + 60_000)
        self.assertIn(len(self.requests(401)), range(1, 7), self.requests(401))


class EmptyClusterTests(SecureCase):
    settings: ClassVar = {"clients": "accept"}

    def test_plain_http_from_another_machine_asks_for_https(self):
        self.browser.get(f"{self.cluster.url().replace('https://127.0.0.1', f'http://{OTHER_HOST}')}#/boards")
        self.find("form", "Login needs https")
        self.assertEqual(self.texts("input"), [])
        self.inspect("plain-http")
        self.press("form a", "https")
        self.submit(self.cluster.admin)
        self.find("h1", "Boards")

    def test_the_offered_curl_command_works(self):
        self.log_in(self.cluster.admin)
        command = self.find(".welcome .command code", "https://").text
        self.inspect("welcome")
        Path(self.cluster.folder, "my.token").write_text(f"{self.cluster.admin}\n")
        self.assertEqual(json.loads(self.paste(command))["name"], "resize")


class NoAccessFileTests(ConsoleCase):
    settings: ClassVar = {"nodes": 1}

    def test_there_is_no_login(self):
        self.find(".lamp", "OK")
        self.assertNotIn("Log", self.find("header").text)
        self.find(".welcome .command", "curl -s -H 'Content-Type")


class FailOverTests(SecureCase):
    settings: ClassVar = {"nodes": 3}

    def test_the_page_continues_on_another_node_and_login_needs_no_quorum(self):
        self.log_in(self.cluster.admin, "cluster")
        others = [f"{self.cluster.url(node)}#/cluster" for node in (2, 3)]
        self.assertIn(self.find(".node a", "its console").get_attribute("href"), others)
        self.cluster.kill(1)
        eventually("another node serves the page", lambda: self.browser.current_url in others)
        self.find("header .principal", "ops")
        self.cluster.kill(3 if self.browser.current_url == others[0] else 2)
        self.find(".lamp", "No quorum")
        self.press("header button", "Log out")
        self.submit(self.cluster.admin)
        self.find(".lamp", "No quorum")
