"""Runs Celery's and kombu's own suites on three of our nodes and on Redis, and compares the outcomes.

Scripts/check-python downloads them. The output of each process is in .build-python/suites.

A failed test is retried once. Each remaining failure or difference needs a reason in this file.
"""

import os
import shutil
import subprocess
import sys
import tempfile
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager, suppress
from importlib.metadata import version
from pathlib import Path

import redis
from Harness.suites import run_pytest
from jobboard._nodes import free_port, wait_for
from jobboard.testing import LocalCluster

HERE = Path(__file__).resolve().parent
BUILT = HERE.parents[1] / ".build-python"
BROKERS = ("jobboard", "redis")
KOMBU = [str(HERE / "kombu_suite.py")]
# The other tests need no broker, Redis as the broker or a host that doesn't exist, or start `celery` without our transport.
CELERY = [f"t/integration/test_{name}.py" for name in ("tasks", "inspect", "canvas", "group_chains", "beat", "security")]
CELERY += ["t/integration/test_worker.py::test_pidbox_reset_after_repeated_control_errors"]

#: A part of a test's id, the brokers on which it may fail or be skipped, and why.
EXPLAINED = [
    ("test_Inspect::test_scheduled", "jobboard", "a delayed task waits on the board, so no worker lists it"),
    ("test_failover_switches_to_alternate_url", "jobboard", "our client chooses the node, so kombu's `port` stays the same"),
    ("test_chord_header_id_duplicated_on_rabbitmq_msg_duplication", "redis", "the test exempts Redis"),
    ("group_fail_multiple_on_body_failure", "jobboard redis", "42 tasks must fail within about two seconds, whatever the load"),
    ("TestBaseTimeToLive::", "redis", "messages don't expire on Redis; kombu doesn't run these there"),
    ("TestBasePriority::test_publish_", "redis", "one `drain_events` must deliver three messages; kombu adapts these for Redis"),
]


@contextmanager
def redis_server():
    port = free_port()
    # Debian's redis-server is a link to redis-check-rdb, and its package would also start a service.
    program = shutil.which("redis-server") or "redis-check-rdb"
    options = ["--bind", "127.0.0.1", "--port", str(port), "--save", "", "--dir"]

    def answers():
        with suppress(redis.ConnectionError), redis.Redis("127.0.0.1", port) as client:
            return client.ping()

    with tempfile.TemporaryDirectory() as folder:
        server = subprocess.Popen(["redis-server", *options, folder], executable=program, stdout=subprocess.DEVNULL)
        try:
            wait_for(answers, "Redis")
            yield server, port
        finally:
            server.kill()
            server.wait()


def run_shard(package, broker, arguments, shard="0/1"):
    """Runs pytest with servers of its own, and returns each test's outcome and the text of its failure."""
    source = BUILT / f"{package}-{version(package)}"
    assert (source / "t").is_dir(), f"{source} is missing; Scripts/check-python downloads it"
    (BUILT / "suites").mkdir(exist_ok=True)
    folder = Path(tempfile.mkdtemp(prefix=f"{package}-{broker}-", dir=BUILT / "suites"))
    with ExitStack() as stack:
        server, port = stack.enter_context(redis_server())
        nodes = [f"127.0.0.1:{port}"]
        if broker == "jobboard":
            nodes = [url.partition("://")[2] for url in stack.enter_context(LocalCluster(3, os.environ["JOBBOARD"])).urls]
        variables = {
            "TEST_BROKER": f"{broker}://{','.join(nodes)}",
            "TEST_BROKER_NODES": " ".join(f"{broker}://{node}" for node in nodes),
            "TEST_BACKEND": f"redis://127.0.0.1:{port}",
            "REDIS_HOST": "127.0.0.1",
            "REDIS_PORT": str(port),
            "C_FORCE_ROOT": "1",
            "WORKER_LOGLEVEL": "INFO",
            "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1",
            "PYTEST_PLUGINS": "pytest_timeout,suite_plugin" + (",celery.contrib.pytest" if package == "celery" else ""),
            "SUITE_SHARD": shard,
        }
        settings = ["-c", "pyproject.toml"] if package == "celery" else ["-oaddopts=", f"--rootdir={HERE}", "--noconftest"]
        # Ctrl-C reaches Redis, but not pytest's session.
        return run_pytest(settings + arguments, source, variables, folder, [HERE], is_abandoned=lambda: server.poll() is not None)


def explanation(test, broker):
    return next((why for part, brokers, why in EXPLAINED if part in test and broker in brokers), None)


def run(package, broker, arguments, shards=1):
    """The tests mostly wait, so shards save time on any machine. An unexplained failure is run again, alone."""
    outcomes = {}
    with ThreadPoolExecutor(shards) as pool:
        for part in pool.map(lambda shard: run_shard(package, broker, arguments, f"{shard}/{shards}"), range(shards)):
            outcomes |= part
        again = [test for test, (outcome, _) in outcomes.items() if outcome == "failed" and not explanation(test, broker)]
        assert len(again) <= 30, f"{len(again)} tests failed on {broker}, such as {again[0]}:\n{outcomes[again[0]][1]}"
        for test in again:
            print(f"running again on {broker}: {test}", flush=True)
        for part in pool.map(lambda test: run_shard(package, broker, [test if package == "celery" else f"{HERE}/{test}"]), again):
            outcomes |= part
    return outcomes


def compare(package, ours, theirs):
    """Prints the tests that differ or fail, and returns how many lack an explanation."""
    unexplained = 0
    for test in sorted(ours | theirs):
        found = {broker: each.get(test, ("failed", "not found")) for broker, each in zip(BROKERS, (ours, theirs), strict=True)}
        if {outcome for outcome, _ in found.values()} == {"skipped"}:
            continue
        for broker, (outcome, detail) in found.items():
            if outcome != "passed":
                why = explanation(test, broker)
                unexplained += not why
                print(f"{test} {outcome} on {broker}: {why or 'UNEXPLAINED ' + detail[-1000:]}")
    for broker, outcomes in zip(BROKERS, (ours, theirs), strict=True):
        counts = Counter(outcome for outcome, _ in outcomes.values())
        print(f"{package} {version(package)} on {broker}:", ", ".join(f"{n} {name}" for name, n in counts.most_common()))
    return unexplained


def main():
    shutil.rmtree(BUILT / "suites", ignore_errors=True)
    suites = {"kombu": (KOMBU, 1), "celery": (CELERY, 5)}
    with ThreadPoolExecutor(4) as pool:
        runs = {name: [pool.submit(run, name, broker, *suite) for broker in BROKERS] for name, suite in suites.items()}
        unexplained = sum(compare(name, ours.result(), theirs.result()) for name, (ours, theirs) in runs.items())
    print(f"{unexplained} outcomes are unexplained" if unexplained else "every difference from Redis is explained")
    return bool(unexplained)


if __name__ == "__main__":
    sys.exit(main())
