"""A producer that interrupts its publishes, while one node of three is frozen."""

import pytest
from jobboard._core import calls
from jobboard.celery._settings import Settings
from jobboard.testing import LocalCluster
from PythonTests.support import HOUR, Interrupted, deadline, frozen, once_unanswered


def test_the_publish_after_an_interrupted_one_succeeds(broker, monkeypatch, stays_put):
    def attempt(request, node, security, wait, _, make=calls.Request.attempt):
        return make(request, node, security, wait, HOUR)

    # So that no timeout of the client leads to another node.
    monkeypatch.setattr(calls.Request, "attempt", attempt)
    with LocalCluster(3) as cluster:
        leader = cluster.leader()
        urls = sorted(cluster.urls, key=lambda url: url != cluster.urls[leader - 1])
        app = broker.app(options={"timeout": HOUR}, broker_url=";".join(url.replace("http", "jobboard") for url in urls))
        app.send_task("before")
        with frozen(cluster, leader):
            with pytest.raises(Interrupted), once_unanswered(Settings(app.connection_for_write()).client, urls[0]):
                app.send_task("interrupted")
            with deadline(30):
                app.send_task("next")
        with cluster._client(urls, 30, f"{broker.prefix}celery") as client:
            assert [job.name for job in client.jobs() if job.name != "interrupted"] == ["before", "next"]
