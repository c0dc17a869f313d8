"""Measures how soon each page of the console shows its first data, with many jobs. `Scripts/browser --first-data` runs it."""

import argparse
import contextlib
import statistics
import subprocess
import sys

from browser import PROGRAM, open_browser
from cluster import Cluster, eventually

AIM_MS = 100

# Runs before the page's own scripts. `shown` gives the time at which an element is there, and that of the last answer before.
WATCH = """
window.shown = (selector) => new Promise((done) => {
  const observer = new MutationObserver(() => {
    if (!document.querySelector(selector)) return;
    observer.disconnect();
    const at = performance.now();
    // The browser lists a request a little after its end.
    setTimeout(() => done({
      at, answered: Math.max(0, ...performance.getEntriesByType('resource').map((one) => one.responseEnd).filter((end) => end <= at)),
    }), 100);
  });
  observer.observe(document, { childList: true, subtree: true });
});
window.loaded = shown(%r);
"""
CLICK = """
const [page, selector, done] = arguments, begin = performance.now();
shown(selector).then(({ at, answered }) => done([Math.max(0, answered - begin), at - begin]));
location.hash = `#/${page}`;
"""


def fill(cluster, jobs):
    """Posts the jobs and claims a few. Returns the uuid of the last in line."""
    subprocess.run(
        [PROGRAM, "bench", "--config", f"{cluster.folder}/cluster.json", "--board", "large", "--held", str(jobs), "--jobs", "1",
         "--concurrency", "1", "--warm-up", "0", "--timeout", "60s"], check=True, stdout=subprocess.DEVNULL)
    for worker in range(8):
        cluster.post("v1/boards/large/claim", {"who": f"worker-{worker}", "count": 8, "lease_ms": 600000})
    last = cluster.post("v1/boards/large/jobs", {"name": "last", "priority": "VERY_LOW"})["uuid"]
    eventually("the node has all jobs", lambda: cluster.get("v1/boards/large/count?fresh=false")["count"] > jobs)
    return last


def load(browser, url, selector):
    """Loads the console. Returns the milliseconds until the element is there."""
    browser.get("about:blank")
    script = browser.execute_cdp_cmd("Page.addScriptToEvaluateOnNewDocument", {"source": WATCH % selector})
    browser.get(url)
    browser.execute_cdp_cmd("Page.removeScriptToEvaluateOnNewDocument", script)
    return browser.execute_async_script("loaded.then(arguments[0])")["at"]


def measure(browser, url, page, selector):
    # A page that asks for nothing, so that the console remembers no answer but that for its frame.
    load(browser, f"{url}#/nothing", ".facts b")
    return [*browser.execute_async_script(CLICK, page, selector), load(browser, f"{url}#/{page}", selector)]


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--jobs", type=int, default=1_000_000, help="jobs on the board (1000000)")
    parser.add_argument("--repeat", type=int, default=3, help="how often each page is opened (3)")
    options = parser.parse_args()
    late = []
    with contextlib.closing(Cluster(PROGRAM)) as cluster, open_browser() as browser:
        browser.set_script_timeout(20)
        last = fill(cluster, options.jobs)
        pages = [
            ("overview", "overview", ".figures"), ("jobs", "jobs?board=large", "tbody tr"),
            ("filtered", "jobs?board=large&filter=state%3Dclaimed", "tbody tr"), ("job", f"jobs/large/{last}", ".why"),
            ("boards", "boards", "tbody tr"), ("workers", "workers", "tbody tr"), ("events", "events", "tbody tr"),
            ("cluster", "cluster", "main dl"),
        ]
        print(f"{options.jobs:,} jobs, 3 nodes; milliseconds, medians of {options.repeat}")
        print(f"{'PAGE':10}{'CLICK TO DATA':>16}{'CLICK TO PAGE':>16}{'LOAD TO PAGE':>16}")
        for name, page, selector in pages:
            runs = [measure(browser, cluster.url(), page, selector) for _ in range(options.repeat)]
            times = [statistics.median(column) for column in zip(*runs)]
            print(f"{name:10}" + "".join(f"{time:16.0f}" for time in times), flush=True)
            if times[0] >= AIM_MS:
                late.append(name)
    print(f"data after {AIM_MS} ms or more: {', '.join(late) or 'no page'}")
    return 1 if late else 0


if __name__ == "__main__":
    sys.exit(main())
