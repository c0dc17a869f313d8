"""Finding jobs in the console by their details, and by how long they have been running."""

import json
from typing import ClassVar
from urllib.parse import parse_qs, urlsplit

from cluster import eventually
from console_case import ConsoleCase
from selenium.webdriver.common.keys import Keys

# More than one request examines.
HAY = 30_000
# Notes the requests of searches, and holds back those beyond `allowed` until they are allowed or aborted.
GATE = """
    const original = fetch;
    window.gate = { allowed: arguments[0], asked: [], aborted: 0, others: 0 };
    window.fetch = async (path, options) => {
        if (!/filter=[^&]*details/.test(path)) {
            gate.others += path.startsWith('v1/bulk');
            return original(path, options);
        }
        const number = gate.asked.push(path);
        while (number > gate.allowed && !options.signal.aborted) await new Promise((end) => setTimeout(end, 10));
        gate.aborted += options.signal.aborted;
        return original(path, options);
    };
"""


class SearchTests(ConsoleCase):
    settings: ClassVar = {"nodes": 1}

    def search(self, board: str, text: str, allowed: int = 1000, **query: str) -> None:
        self.show_list(board, **query)
        field = self.find("#filter")
        self.browser.execute_script(GATE, allowed)
        field.send_keys(text, Keys.ENTER)

    def gate(self, name: str):
        return self.browser.execute_script(f"return gate.{name}")

    def wait_for_refreshes(self) -> None:
        """For as long as a list would take to ask again."""
        before = self.gate("others")
        eventually("the page refreshes twice", lambda: self.gate("others") >= before + 2)

    def stack_hay(self, board: str) -> None:
        for start in range(0, HAY, 1000):
            jobs = [{"name": "hay", "details": {"order": number}} for number in range(start, start + 1000)]
            self.cluster.post(f"v1/boards/{board}/jobs", jobs)

    def test_a_search_shows_matches_as_it_goes_and_can_be_stopped_continued_and_left(self) -> None:
        self.post("shop", name="first", details={"order": "A-7", "to": "ann@example.com"})
        self.stack_hay("shop")
        self.post("shop", name="last", details={"order": ["B-1", "A-7"]})
        self.search("shop", "details.order=A-7", allowed=1)
        self.expect(".job", ["first"])
        self.find(".search", "of 30,002 jobs examined")
        self.look("search-running")
        self.press(".search button", "Stop")
        self.find(".search", "Stopped")
        eventually("the request is aborted", lambda: self.gate("aborted") == self.gate("asked.length") - 1)
        self.look("search-stopped")
        self.browser.execute_script("gate.allowed = 1000")
        self.press(".search button", "Keep searching")
        self.find(".search", "2 matches in 30,002 jobs examined")
        self.expect(".job", ["first", "last"])
        asked = self.gate("asked")
        self.assertEqual(len([path for path in asked if "cursor=" not in path]), 1)
        self.look("search-finished")
        self.wait_for_refreshes()
        self.assertEqual(self.gate("asked"), asked)

        self.browser.execute_script("gate.allowed = gate.asked.length; gate.aborted = 0")
        self.press(".search button", "Search again")
        eventually("it asks again", lambda: self.gate("asked") == [*asked, asked[0]])
        self.expect(".job", [])
        self.press(".pages a", "Workers")
        eventually("leaving aborts the request", lambda: self.gate("aborted") == 1)

    def test_a_full_page_waits_to_be_continued(self) -> None:
        self.cluster.post("v1/boards/many/jobs", [{"name": "mail", "details": {"to": "Ann"}}] * 150)
        self.search("many", "details~ann name=mail")
        self.find(".search", "There may be more")
        self.find(".search", "100 matches in 100 jobs examined")
        self.press(".more button", "Keep searching")
        self.find(".search", "150 matches in 150 jobs examined")
        self.paste(self.pipe())
        self.assertEqual(self.cluster.get("v1/boards/many")["trashed"], 150)

    def test_all_boards_are_searched_one_at_a_time(self) -> None:
        for board in ["all-a", "all-b"]:
            self.post(board, name=f"on-{board}", details={"everywhere": True})
        self.search("*", "details.everywhere=true", allowed=0)
        self.find(".search", "at board all-a")
        eventually("the first request", lambda: self.gate("asked"))
        self.wait_for_refreshes()
        self.assertEqual(self.gate("asked.length"), 1)
        self.browser.execute_script("gate.allowed = 1000")
        self.find(".search", "Search finished")
        self.expect(".job", ["on-all-a", "on-all-b"])
        self.paste(self.pipe())
        self.assertEqual([job["state"] for board in ["all-a", "all-b"] for job in self.jobs(board)], ["TRASHED"] * 2)

    def test_no_match_leads_to_the_archive_where_a_match_shows_its_details(self) -> None:
        self.post("past", details={"order": 1})
        for order in [4711, 4712]:
            self.post("past", "complete", name=f"order-{order}", details={"order": order})
        self.search("past", "details.order=4711")
        self.find(".empty", "No job matches")
        self.look("search-no-match")
        self.press(".tabs a", "All")
        self.find(".search", "The details of 2 jobs couldn't be read. Complete jobs have theirs only in the archive.")
        self.look("search-unreadable")
        self.press(".empty a", "Search the archive")
        self.expect(".job", ["order-4711"])
        self.expect("td.arguments", ["order=4711"])
        self.assertEqual([json.loads(line)["name"] for line in self.paste(self.offered("footer")).splitlines()], ["order-4711"])
        self.look("search-archive")
        self.press("tbody input")
        self.expect(".choice-bar button", ["Purge…", "Clear"])
        self.do("Purge", "purge")
        self.expect(".job", [])

    def pipe(self) -> str:
        return self.find("footer .command", " | jobboard ").text

    def test_matches_are_changed_by_selection_or_by_the_pipe_but_not_in_bulk(self) -> None:
        for name in ["one", "two", "three", "other"]:
            self.post("bin", "trashed", name=name, details={"keep": name == "other"})
        self.search("bin", " details.keep=false", filter="state=trashed")
        self.find(".search", "3 matches")
        self.expect(".job", ["three", "two", "one"])
        self.assertEqual(self.texts(".tabs button"), [])
        asked = self.gate("asked")
        self.press("tbody input")
        self.find(".choice-bar", "1 job selected")
        self.assertNotIn("everything", self.find(".choice-bar").text)
        self.do("Restore…")
        self.expect("tbody .state", ["○ Ready", "✕ Trashed", "✕ Trashed"])
        self.press("tbody button", "Retry")
        self.expect("tbody .state", ["○ Ready", "○ Ready", "✕ Trashed"])
        self.assertEqual(self.gate("asked"), asked)
        self.paste(self.pipe())
        self.assertEqual([job["name"] for job in self.jobs("bin") if job["state"] == "TRASHED"], ["other"])

    def test_a_filter_stays_as_it_was_typed_and_a_wrong_one_says_why(self) -> None:
        markup = "<img src=x onerror=alert(1)> it's $(id)"
        self.post("odd", name="marked", details={"text": f"{markup}\u202e", "size": '5"'})
        for text in [f'details~"{markup}"', 'DETAILS.size=5"']:
            self.search("odd", text)
            self.expect(".job", ["marked"])
            self.check_page("search")
            self.press(".tabs a", "Ready")
            self.find(".tabs [aria-current]", "Ready")
            query = parse_qs(urlsplit(self.browser.current_url).fragment.partition("?")[2])
            self.assertEqual(query["filter"], [f"state=unclaimed {text}"])
            self.expect(".job", ["marked"])
            # The pipe would take waiting jobs too.
            self.assertEqual(len(self.texts("footer .command")), 1)
        self.search("odd", "details.size=")
        self.find(".problem", "invalid_argument")

    def test_a_search_that_was_opened_in_the_background_starts_when_it_is_seen(self) -> None:
        self.post("behind", name="found", details="needle")
        self.show_list("behind")
        self.expect(".job", ["found"])
        self.browser.execute_script(
            "Object.defineProperty(document, 'hidden', {value: true, configurable: true});"
            "location.hash += '&filter=details~needle'")
        self.expect(".job", [])
        self.browser.execute_async_script("requestAnimationFrame(() => setTimeout(arguments[0], 200))")
        self.browser.execute_script("delete document.hidden; document.dispatchEvent(new Event('visibilitychange'))")
        self.find(".search", "1 match")

    def test_claimed_jobs_show_how_long_they_have_run(self) -> None:
        oldest = self.post("runs", "claimed", name="hanging", priority="LOW", who="runner")
        for _ in range(3):
            self.post("runs", "claimed", name="later", who="runner")
        self.post("runs")
        since = f"time[datetime='{self.cluster.get(f'v1/jobs/{oldest}')['claimed_on']}']"
        self.search("runs", "running>=10h")
        self.find(".empty", "No job matches")
        self.show(f"jobs/runs/{oldest}")
        self.find(f".why h2 {since}")
        self.look("running-job")
        self.show("workers")
        self.find(f".owned {since}")
        self.find(".owned", "hanging")
        self.look("running-workers")
        self.search("runs", "running>=1s")
        self.expect(".job", ["later"] * 3 + ["hanging"])
        self.find(f"tbody .next {since}")
        self.look("running-list")
        self.press("thead input")
        self.find(".more", "while you use the list")
        self.press(".choice-bar button", "everything that matches")
        self.do("Cancel job")
        self.find(".empty", "No job matches")
        self.assertEqual([job["name"] for job in self.jobs("runs") if job["state"] != "TRASHED"], ["ready"])
