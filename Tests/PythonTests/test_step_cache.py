"""A worker keeps the steps of the jobs that it has suspended, and a claim brings only what has changed."""

import copy
import threading
import zlib
from decimal import Decimal
from types import SimpleNamespace

import jobboard
import pytest
from jobboard._core import claims
from jobboard._core.exchange import Operations, _Exchange
from jobboard._nodes import TIMEOUT, wait_for
from jobboard._worker import step_cache
from jobboard._worker.step_cache import StepCache
from support import working
from workflow_support import task

HEADER = "Jobboard-Steps-Cache"
#: A job with this in a step is worth caching.
LARGE = "x" * 3000


def claimed(values, sent=None, uuid="u"):
    """A job whose steps have these values, of which the node sends those at the offsets in `sent`, or all."""
    checks = [(1 << 52) - 1 - zlib.crc32(repr(each).encode()) for each in enumerate(values)]
    offsets = list(range(len(values)) if sent is None else sent)
    changes = {"count": len(values), "sum": sum(checks) % (1 << 52), "offsets": offsets, "checks": [checks[n] for n in offsets]}
    steps = {"steps": [{"name": f"s{n}", "value": values[n]} for n in offsets]} if offsets else {}
    return claims.read_jobs([{"board": "b", "uuid": uuid, "owner": "w", "fence": 1, "step_changes": changes, **steps}])[0]


def completed(cache, *args, **kwargs):
    return [step.value for step in job.steps] if cache.complete(job := claimed(*args, **kwargs)) else None


@pytest.mark.parametrize(
    ("values", "sent", "holds"),
    [
        ([1, 2, 3], [], True),
        ([1, 7, 3, 4], [1, 3], True),
        ([1], [], True),
        ([1, 2, 3, 4, 5], [4], False),
        ([1, 7, 3, 4], [3], False),
        ([2, 1, 3], [], False),
    ],
    ids=["same", "changed", "cut", "gap", "stale", "swapped"],
)
def test_the_cache_holds_only_if_all_checks_add_up(values, sent, holds):
    assert completed(cache := StepCache(), [1, 2, 3]) == [1, 2, 3]
    assert completed(cache, values, sent) == (values if holds else None)


def test_a_run_shares_only_what_it_cannot_change():
    cache, values = StepCache(), ["text", {"list": [Decimal(1)]}]
    runs = [claimed(copy.deepcopy(values)), claimed(values, []), claimed(values, [])]
    for job in runs:
        assert cache.complete(job) and job.steps[1].value == values[1] and "_step_changes" not in vars(job)
        job.steps[1].value["list"].clear()
    assert runs[0].steps[0] is runs[2].steps[0]


def test_the_least_recently_used_jobs_make_room_but_not_for_one_that_is_too_large():
    cache = StepCache(10_000)
    for uuid, values in (("a", [LARGE]), ("b", [[LARGE]]), ("a", [LARGE]), ("c", [LARGE]), ("d", [LARGE] * 3)):
        assert completed(cache, values, uuid=uuid) == values
    assert [uuid for _, uuid in cache._jobs] == ["a", "c"]


def test_only_a_job_that_has_ended_is_dropped():
    cache, jobs = StepCache(), [claimed([1], uuid=uuid) for uuid in "abcd"]
    assert all(map(cache.complete, jobs))
    a, b, c, d = jobs
    cache.drop_ended([jobboard.Consume(a), jobboard.Trash(b), jobboard.Suspend(c, ["s0"]), jobboard.Abandon(d)])
    assert [uuid for _, uuid in cache._jobs] == ["c", "d"]


@pytest.mark.parametrize(("caches", "sent"), [(["a", "a"], "a"), (["a", None], None), (["a", "b"], None)])
def test_an_exchange_names_a_cache_only_if_all_its_claims_do(caches, sent):
    parts = [Operations([b"{}"], claim=claim, is_fenced=True) for claim in (0, 0, None)]
    parts[0].steps_cache, parts[1].steps_cache = caches
    assert _Exchange(jobboard.Client("localhost")._cluster, parts).steps_cache == sent


class Chat:
    """A job that adds up its signals. Only its worker goes through the proxy."""

    def __init__(self, app, direct, proxy, style="threads"):
        self.direct, self.proxy, self.bytes = direct, proxy, 0
        jobboard.App._redirect = jobboard.Client(proxy.url, direct.board, timeout=TIMEOUT)
        proxy.drops = self._count

        @task(app, style)
        async def chat(calls):
            heard = []
            while (said := await calls.wait_for("say")) is not None:
                heard.append(said[0])
                # A later run must not notice.
                for step in calls.run.job.steps[: len(heard)]:
                    step.value.clear()
            return heard

        self.job = direct.post("chat")

    def _count(self, *request):
        self.bytes += len(request[-1])

    def send(self, word):
        self.direct.signal(self.job, "say", [word, LARGE])

    def say(self, *words):
        for word in words:
            wait_for(lambda: self.direct.get(self.job).suspended)
            self.send(word)
        wait_for(lambda: self.direct.get(self.job).suspended)

    def end(self):
        self.direct.signal(self.job, "say", None)
        found = self.direct.wait(self.job, TIMEOUT)
        assert (found.claims, found.failures) == (1, 0)
        return found.result

    def is_read(self, method, path):
        return method == "GET" and self.job.uuid in path

    @property
    def reads(self):
        return sum(self.is_read(*each[:2]) for each in self.proxy.requests)

    def mislead_node(self):
        """Plays a claim of the worker whose answer is lost."""
        cluster = self.direct.using()._cluster
        cluster.steps_cache = next(headers[HEADER] for _, _, headers, _ in reversed(self.proxy.requests) if HEADER in headers)
        self.direct._transport.run(claims.read_for_cache(cluster, claim := self.direct.claim(self.job)))
        # An unchanged job would be sent whole. A replay skips this name.
        self.direct.record(claim, [jobboard.NewStep("$retry#parts:#extra")])
        self.direct.abandon(claim, unstarted=True)


@pytest.fixture
def chat(app, direct, proxy):
    return Chat(app, direct, proxy)


@pytest.fixture
def evicting(monkeypatch):
    monkeypatch.setattr(StepCache.__init__, "__defaults__", (0,))


@pytest.mark.parametrize(("style", "has_exchanges"), [("threads", True), ("asyncio", False)])
def test_each_step_travels_about_once(app, direct, proxy, style, has_exchanges):
    chat = Chat(app, direct, proxy, style)
    if not has_exchanges:
        proxy.lack_exchanges()
    with working(app):
        chat.say(*range(20))
        assert chat.end() == list(range(20))
    assert chat.reads == 0 and chat.bytes < 3 * 20 * len(LARGE)


def test_a_proxy_may_drop_the_header(app, chat, proxy):
    proxy.omitted = HEADER
    with working(app):
        chat.say(1, 2)
        assert (chat.end(), chat.reads) == ([1, 2], 0)


def test_other_claims_of_the_same_client_get_all_steps(app, chat, direct):
    with working(app):
        chat.say(1, 2)
    chat.send(3)
    assert [step.value[0] for step in app.client.claim_next()[0].steps] == [1, 2, 3]


def test_an_evicted_job_is_read(evicting, app, chat):
    with working(app):
        chat.say(1, 2)
        assert (chat.end(), chat.reads) == ([1, 2], 2)


def test_a_lost_answer_is_made_up_for(app, chat, proxy):
    with working(app):
        chat.say(1)
        proxy.drops = lambda *request: b'"lost"' in request[-1] and not proxy.dropped
        chat.say("lost")
        assert (chat.end(), proxy.dropped) == ([1, "lost"], 1)


@pytest.mark.parametrize("is_mutant", [False, True])
def test_only_the_sum_shows_that_a_step_has_been_replaced(app, chat, direct, monkeypatch, is_mutant):
    if is_mutant:
        monkeypatch.setattr(step_cache, "_add_up", lambda *_: True)
    started, release = threading.Event(), threading.Event()
    app.task(name="busy")(lambda: started.set() or release.wait(TIMEOUT))
    with working(app, concurrency=1, prefetch=0):
        chat.say("old")
        direct.post("busy")
        assert started.wait(TIMEOUT)
        direct.cancel(chat.job)
        direct.restore(chat.job, afresh=True)
        other = jobboard.App()
        other.task(name="chat")(app.tasks["chat"].function)
        with monkeypatch.context() as patch:
            patch.setattr(jobboard.App, "_redirect", direct)
            with working(other):
                chat.say()
        chat.send("new")
        chat.mislead_node()
        release.set()
        direct.signal(chat.job, "say", None)
        assert direct.wait(chat.job, TIMEOUT).result == ["old" if is_mutant else "new"]


def test_a_job_that_cannot_be_read_goes_back_and_then_comes_whole(evicting, app, chat, proxy, caplog):
    refusal = 403, b'{"error":{"code":"forbidden","message":"no reads","outcome":"not_applied"}}'
    proxy.answers = lambda *request: refusal if chat.is_read(*request) else None
    with working(app):
        chat.say(1)
        assert chat.end() == [1] and chat.reads
    assert "no reads" in caplog.text


@pytest.fixture
def slow_read(evicting, chat, proxy):
    read = SimpleNamespace(has_begun=threading.Event(), may_end=threading.Event())

    def delay(*request):
        if chat.is_read(*request):
            read.has_begun.set()
            read.may_end.wait(TIMEOUT)

    proxy.answers = delay
    yield read
    read.may_end.set()


def test_a_slow_read_holds_up_neither_other_jobs_nor_a_stop(slow_read, app, chat, direct):
    app.task(name="other")(lambda: 7)
    with working(app):
        chat.say(1)
        chat.send(2)
        assert slow_read.has_begun.wait(TIMEOUT)
        assert direct.wait(direct.post("other"), TIMEOUT).result == 7
    found = direct.get(chat.job)
    assert (found.state, found.failures, found.lost_claims, len(found.steps)) == ("UNCLAIMED", 0, 0, 2)


def test_a_claim_that_ends_during_the_read_gets_no_run(slow_read, app, chat, direct, proxy):
    runs = []

    @app.middleware
    def count(run):
        runs.append(run.fence)
        yield

    with working(app):
        chat.say(1)
        chat.send(2)
        assert slow_read.has_begun.wait(TIMEOUT)
        lost = direct.get(chat.job).fence
        direct.cancel(chat.job)
        slow_read.may_end.set()
        wait_for(lambda: any(b'"unstarted":true' in body for *_, body in proxy.requests))
    assert lost not in runs


@pytest.mark.long
def test_isolated_runs_of_several_processes_get_all_steps(project, app, chat, proxy, direct):
    project.write(
        "tasks.py",
        """
        import jobboard
        app = jobboard.App()

        @app.task(isolated=True)
        def chat():
            return [said[0] for said in iter(lambda: jobboard.current().wait_for("say"), None)]
        """,
    )
    worker = project.start("-m", "jobboard", "tasks", "--processes=2", "--ttl=1h", "--url", proxy.url)
    chat.say(*range(20))
    assert chat.end() == list(range(20)) and chat.bytes < 5 * 20 * len(LARGE)
    worker.terminate()
    assert worker.wait(TIMEOUT) == 0
