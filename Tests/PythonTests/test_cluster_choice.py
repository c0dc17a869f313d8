"""A client stays with one cluster, and follows only a restore or a cluster that was re-created."""

import itertools
import shutil
import threading
from concurrent.futures import ThreadPoolExecutor

import jobboard
import pytest
from Harness.backups import Board
from jobboard import errors
from jobboard._core import calls, history
from jobboard._core.history import Pin, Sighting
from jobboard._nodes import TIMEOUT, wait_for
from jobboard.testing import LocalCluster
from support import HOUR, Proxy, refusing_url, working


def made(name=1, began=5000, mark=7, generation=0, configuration=1, voters=1):
    return history.parse(f"{name}.{began}.{mark}.{generation}.{configuration}.{voters}")


ONE, THREE, OLD_FORMAT = made(), made(configuration=9, voters=3), made(began=0, mark=0)
RESTORED = made(generation=6 << 20, voters=3)


def seen(*histories, leaders=""):
    """The answers of the addresses a, b, c and so on. None is no answer."""
    return [Sighting(url, each, url in leaders) for url, each in zip("abcdef", histories, strict=False) if each]


def pinned(*histories):
    pin = Pin()
    pin.decide(seen(*histories), None)
    return pin


def warnings(caplog, about="another cluster"):
    return [record.getMessage() for record in caplog.records if record.levelname == "WARNING" and about in record.getMessage()]


def test_further_fields_are_ignored_and_other_text_is_unknown():
    assert history.parse("1.2.3.4.5.6.later.7")[:6] == (1, 2, 3, 4, 5, 6)
    for text in (None, "", "1.2.3.4.5", "1.2.3.4.5.x", "1.2.3.4.5.-6", "1.2.3.4.5.6\n", "1.2.3.4.5.²", "1.2.3.4.5." + "9" * 5000):
        assert history.parse(text) is None


def test_a_pin_admits_its_cluster_with_other_members_but_no_old_copy():
    assert ONE.admits(THREE) and THREE.admits(made(configuration=12)) and OLD_FORMAT.admits(ONE)
    assert not ONE.admits(OLD_FORMAT)
    assert not any(THREE.admits(other) for other in (ONE, RESTORED, made(mark=8, voters=3), made(name=2, voters=3)))
    pin = Pin()
    assert [pin.meet("a", each.text) for each in (ONE, THREE, made(configuration=5, voters=2), ONE)] == [None] * 3 + [ONE]
    assert pin.meet("a", None) is None and pin.history == THREE


@pytest.mark.parametrize(
    ("sightings", "url"),
    [
        (seen(ONE, made(mark=8)), "a"),
        (seen(ONE, THREE), "b"),
        (seen(made(mark=8), THREE, leaders="a"), "b"),
        (seen(made(mark=8, voters=5), THREE, THREE), "b"),
        (seen(THREE, THREE, RESTORED, RESTORED), "c"),
        (seen(THREE, THREE, RESTORED), "a"),
        (seen(THREE, THREE, RESTORED, leaders="c"), "c"),
        (seen(made(generation=1), THREE, THREE), "b"),
        (seen(THREE, made(generation=1)), "b"),
    ],
)
def test_the_first_choice(sightings, url):
    assert Pin().decide(sightings, None) == url


def test_a_survey_ends_early_only_if_the_missing_answers_cannot_change_the_choice():
    settled = []
    for voters, answers, missing in itertools.product(range(1, 8), range(1, 6), range(1, 5)):
        found = [Sighting(f"own{index}", made(voters=voters), True) for index in range(answers)]
        if history.is_settled(found, missing):
            settled.append((voters, answers, missing))
            for size in range(1, 8):
                late = [Sighting(f"other{index}", made(mark=8, voters=size), True) for index in range(missing)]
                assert history.choose(late + found).url == "own0"
    assert {(3, 2, 1), (5, 3, 2)} <= set(settled)


@pytest.mark.parametrize(
    ("before", "now", "url"),
    [
        pytest.param([THREE], [None, RESTORED], "b", id="restored"),
        pytest.param([THREE, THREE], [RESTORED, THREE, THREE], "b", id="the old cluster still has a majority"),
        pytest.param([THREE, THREE], [None, THREE, RESTORED], "c", id="one old node is left"),
        pytest.param([THREE, THREE], [made(generation=6 << 20), THREE], "b", id="a restore with one voter"),
        pytest.param([THREE, THREE, RESTORED], [None, None, RESTORED], None, id="rehearsal"),
        pytest.param([THREE], [made(generation=7 << 20), RESTORED, RESTORED], "b", id="the better of two restores"),
        pytest.param([RESTORED], [THREE], None, id="earlier generation"),
        pytest.param([THREE], [ONE], None, id="old copy"),
        pytest.param([ONE], [made(mark=8, began=1)], "a", id="development node"),
        pytest.param([ONE], [None, made(mark=8, began=6000)], None, id="another address"),
        pytest.param([THREE], [made(mark=8, began=6000)], None, id="emptied node"),
        pytest.param([THREE], [made(mark=8, began=6000, voters=3)], "a", id="re-created"),
        pytest.param([THREE], [made(mark=8, began=4000, voters=3)], None, id="older cluster"),
        pytest.param([OLD_FORMAT], [made(name=2)], "a", id="re-created by a later release"),
    ],
)
def test_what_is_followed(before, now, url):
    pin = pinned(*before)
    assert pin.decide(seen(*now), pin.history) == url


def test_answers_from_before_a_move_do_not_undo_it():
    pin, again = pinned(ONE), made(mark=8)
    assert pin.decide(seen(again), ONE) == "a"
    assert pin.decide(seen(ONE), ONE) is None and pin.history == again


@pytest.fixture(autouse=True)
def patient_surveys(monkeypatch):
    monkeypatch.setattr(calls, "SURVEY_TIME", TIMEOUT)


@pytest.fixture
def node():
    with Board() as node:
        yield started(node)


def started(node):
    node.start()
    wait_for(lambda: named(jobboard.Client(node.url(), timeout=TIMEOUT)), "a history")
    return node


def named(client):
    """A gateway learns its node's history a moment after the start."""
    with client:
        client.count()
        return client._cluster.nodes.pin.history


def empty(node):
    node.kill()
    shutil.rmtree(node.folder / "n1")


def gives_up(client, monkeypatch):
    """The error of a post after one round."""
    with monkeypatch.context() as patch:
        patch.setattr(calls, "backoff", lambda _: 2 * TIMEOUT)
        # The first may be sent on an open connection to a killed node, and then its outcome is unknown.
        for _ in range(2):
            with pytest.raises(errors.Unavailable) as raised:
                client.post("x")
    assert raised.value.outcome == "not_applied"
    return str(raised.value)


def test_of_two_clusters_one_is_used_also_while_it_is_down(connect, node, direct, caplog, monkeypatch):
    wait_for(lambda: named(direct))
    other = direct.urls[0]
    client = connect([node.url(), other], direct.board, timeout=TIMEOUT)
    with ThreadPoolExecutor(4) as threads:
        list(threads.map(client.post, "x" * 20))
    assert client.count() == 20
    node.kill()
    assert f"{other} has answered for another cluster" in gives_up(client, monkeypatch)
    node.start()
    assert (client.count(), direct.count()) == (20, 0)
    assert [message.split()[0] for message in warnings(caplog)] == [other]


def test_only_several_addresses_are_surveyed_and_only_once(connect, proxy, direct):
    pin = wait_for(lambda: named(direct)).text
    with refusing_url() as dead:
        for urls, expected in [([proxy.url], [None, pin]), ([dead, proxy.url], [None, pin, pin])]:
            proxy.requests.clear()
            client = connect(urls, direct.board, timeout=TIMEOUT)
            assert client.count() == client.using(timeout=HOUR).count() == 0
            assert [headers.get(history.HEADER) for _, _, headers, _ in proxy.requests] == expected


def test_nodes_without_a_history_are_used_and_surveyed_once(connect, proxy):
    proxy.answers = lambda _, path: (404, b"") if path == "/v1/whoami" else (200, b'{"count":3}')
    with refusing_url() as dead:
        client = connect([dead, proxy.url], timeout=TIMEOUT)
        assert [client.count(), client.count(), len(proxy.requests)] == [3, 3, 3]


def test_an_answer_of_another_cluster_is_not_used_if_the_pin_was_lost_on_the_way(connect, node, direct):
    wait_for(lambda: named(direct))
    with Proxy(direct.urls[0]) as proxy:
        proxy.omitted = history.HEADER
        client = connect([node.url(), proxy.url], direct.board, timeout=TIMEOUT)
        client.count()
        client._cluster.nodes.current = proxy.url
        job = client.post("x")
        assert client.get(job) == job and client._cluster.nodes.current == node.url()


def test_a_restore_and_a_new_development_node_are_followed(connect, node, caplog):
    client = connect(node.url(), timeout=TIMEOUT)
    client.post("kept")
    node.succeed("backup", "jobs.backup")
    client.post("lost")
    empty(node)
    node.restore("jobs.backup")
    started(node)
    client.post("after")
    assert [job.name for job in client.jobs()] == ["kept", "after"]
    empty(node)
    started(node)
    client.post("again")
    assert [job.name for job in client.jobs()] == ["again"]
    assert [len(warnings(caplog, about)) for about in ("was restored", "was re-created", "another cluster")] == [1, 1, 0]


def test_a_worker_follows_a_new_development_node_that_repeats_the_fence_of_a_running_job(node):
    app, fences, release = jobboard.App(urls=node.url(), timeout=TIMEOUT), [], threading.Event()

    @app.task
    def hold():
        fences.append(jobboard.current().fence)
        release.wait(TIMEOUT)

    hold.post()
    with working(app):
        try:
            wait_for(lambda: fences)
            empty(node)
            with jobboard.Client(started(node).url(), timeout=TIMEOUT) as client:
                job = client.post("hold", {})
                wait_for(lambda: len(fences) == 2)
                release.set()
                assert client.wait(job, TIMEOUT).state == "COMPLETE" and fences[0] == fences[1]
        finally:
            release.set()


def test_a_token_that_can_only_post_is_enough_and_its_refusal_elsewhere_is_not_final(connect, monkeypatch, tmp_path):
    with LocalCluster(secure=True) as other, LocalCluster(secure=True) as own:
        (tmp_path / "ca.pem").write_text("".join((each.folder / "ca.pem").read_text() for each in (other, own)))
        wait_for(lambda: named(own._client(own.urls, TIMEOUT)))
        token_file = own.add_token("poster", "post", boards=["b"])
        client = connect(other.urls + own.urls, "b", timeout=TIMEOUT, tls_ca=tmp_path / "ca.pem", token_file=token_file)
        client.post("x")
        own.kill(1)
        assert f"{other.urls[0]}: it doesn't accept the token" in gives_up(client, monkeypatch)
        own.start()
        client.post("x")
