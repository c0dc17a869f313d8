"""Finding jobs by their details and their running time."""

import json

from jobboard import NewJob
from workflow_support import warnings


def test_jobs_are_found_by_their_details(client):
    posted = client.post_many(NewJob("ship", {"order": number, "to": {"name": f"Ada {number % 2}"}}) for number in range(6))
    client.cancel(posted[0])
    assert [job.uuid for job in client.jobs("details.order=3")] == [posted[3].uuid]
    assert [job.uuid for job in client.jobs("details.order=0", state="trashed")] == [posted[0].uuid]
    assert (client.count(filter='details~"ada 0"'), client.count("trashed", filter="details~ada")) == (2, 1)
    page = client.page("details.order=3")
    assert (len(page.jobs), page.scanned, page.unreadable, client.page().scanned) == (1, 5, 0, 0)


def test_a_search_goes_on_over_empty_pages_and_tells_what_it_has_skipped(client, proxy, caplog):
    pages = {
        "": {"jobs": [], "cursor": "a", "scanned": 1000, "unreadable": 2},
        "a": {"jobs": [{"name": "first"}], "cursor": "b", "scanned": 1000},
        "b": {"jobs": [], "cursor": "c", "scanned": 1000},
        "c": {"jobs": [{"name": "second"}], "cursor": None, "scanned": 7},
    }
    proxy.answers = lambda _, path: (200, json.dumps(pages[path.partition("cursor=")[2][:1]]).encode())
    page = client.page("details.order=3")
    assert (page.jobs, page.cursor, page.scanned, page.unreadable) == ((), "a", 1000, 2)
    assert [job.name for job in client.jobs("details.order=3")] == ["first", "second"]
    assert client.count(filter="details.order=3") == 2
    assert len(warnings(caplog, "can't be read: 2")) == 2


def test_a_claimed_job_tells_since_when(client):
    posted = client.post("ship")
    assert posted.claimed_on is None
    claimed = client.claim(posted, lease="1h")
    assert claimed.claimed_on == claimed.last_modified == client.extend(claimed, progress=1).claimed_on
    assert (client.count(filter="running>=0s"), client.count(filter="running>=1h")) == (1, 0)
    assert client.consume(claimed).claimed_on is None
