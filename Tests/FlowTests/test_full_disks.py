"""Whichever real disks fill up, workers go on, nodes recover by themselves, and the checks tell what the disks have."""

import re
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

import pytest
from backlog_proof import JOBS, drain, post
from burst_proof import Jobs
from disk_load import Load
from disks import MIB, SmallDisks, claim_filler, grow_log, let_timers_run, needs_root, post_until_refused, refusal, try_post
from jobboard._nodes import TIMEOUT, is_ready, wait_for

pytestmark = [pytest.mark.long, needs_root]

COMPRESSIBLE, SMALL = Jobs("default", 1_000_000, 125_000), Jobs("small")


def post_steadily(cluster: SmallDisks, numbers: range) -> tuple[set[int], set[int]]:
    """Returns the jobs that were accepted, and those whose outcome is unknown."""
    cluster.kill(3)
    wait_for(lambda: "a node is sick" in cluster.log(1), "the leader to notice")
    return set(range(numbers.start, post_until_refused(cluster, COMPRESSIBLE, numbers))), set()


def post_in_a_burst(cluster: SmallDisks, numbers: range) -> tuple[set[int], set[int]]:
    accepted, unknown = set(), set()

    def produce(first: int) -> None:
        for number in numbers[first::8]:
            status, answer = wait_for(lambda n=number: (r := try_post(cluster, COMPRESSIBLE, n))[0] != 429 and r, "a post")
            assert status in (201, 503, 504, 507), answer
            if status == 507:
                return
            (accepted if status == 201 else unknown).add(number)
            assert len(unknown) < 24, f"after {len(accepted)} posts, the others get {status} instead of a refusal"
        pytest.fail("no post is refused")

    with ThreadPoolExecutor(8) as pool:
        cluster.kill(3)
        list(pool.map(produce, range(8)))
    return accepted, unknown


@pytest.mark.parametrize(
    "segment_mebibytes, before_the_fill, before_the_kill, produce",
    [
        # The log's reserve holds more of these jobs than a follower's memory does, and a spare segment fewer than its cache.
        (24, 40, 0, post_steadily),
        pytest.param(24, 40, 0, post_in_a_burst, marks=pytest.mark.proof),
        pytest.param(64, 0, 0, post_steadily, marks=pytest.mark.proof),
        pytest.param(64, 0, 0, post_in_a_burst, marks=pytest.mark.proof),
        # The other two have accepted more than the full node can even remember.
        pytest.param(24, 40, 150, post_steadily, marks=pytest.mark.proof),
    ],
)
def test_with_one_node_down_and_one_nearly_full_compressible_posts_are_refused_before_workers_stall(
    segment_mebibytes, before_the_fill, before_the_kill, produce
):
    with SmallDisks(3, 600, [2], segment_bytes=segment_mebibytes * MIB) as cluster:
        post(cluster.start_led_by(1), SMALL, range(10))
        post(cluster, COMPRESSIBLE, range(before_the_fill))
        cluster.fill_disk(2, leaving=3 * MIB)
        post(cluster, COMPRESSIBLE, range(before_the_fill, earlier := before_the_fill + before_the_kill))
        accepted, unknown = produce(cluster, range(earlier, 1000))
        accepted.update(range(earlier))
        assert sorted(drain(cluster, SMALL)) == list(range(10))
        drained = drain(cluster, COMPRESSIBLE)
        assert len(drained) == len(set(drained)) and accepted <= set(drained) <= accepted | unknown
        cluster.empty_disk(2)
        wait_for(lambda: not refusal(cluster, COMPRESSIBLE, 1000), "a post")


def has_caught_up(cluster: SmallDisks, node: int) -> bool:
    statuses = cluster.statuses()
    return statuses[node]["commit"] >= statuses[1]["commit"] and is_ready(cluster.nodes[node]["http_port"])


def test_a_follower_whose_log_has_filled_its_disk_recovers_with_a_few_free_megabytes():
    with SmallDisks(3, small=[3], snapshot_bytes=8 * MIB) as cluster:
        filler = claim_filler(cluster.start_led_by(1))
        with cluster.kept_full(3):
            grow_log(cluster, filler, 40)
        dead = cluster.files(3, "segment-*").keys()
        cluster.fill_disk(3, leaving=6 * MIB)
        wait_for(lambda: has_caught_up(cluster, 3), "node 3 to catch up")
        # Now no write succeeds without it.
        cluster.kill(2)
        grow_log(cluster, filler, 30)
        wait_for(lambda: not dead & cluster.files(3).keys(), "the dead log to go")


def test_a_snapshot_that_is_offered_to_a_follower_without_a_free_byte_is_logged_once():
    with SmallDisks(3, small=[3], snapshot_bytes=8 * MIB) as cluster:
        filler = claim_filler(cluster.start_led_by(1))
        with cluster.kept_full(3):
            grow_log(cluster, filler, 45)
            # Several times the two election timeouts after which a full follower gets an offer.
            let_timers_run(cluster, 20)
        lines = Counter(line.split(" ", 1)[1] for line in cluster.log(3).splitlines() if "snapshot" in line)
        assert lines and {line: count for line, count in lines.items() if count > 1} == {}
        cluster.empty_disk(3)
        wait_for(cluster.are_checks_ok, "all checks to pass")


def missing_details(cluster: SmallDisks, node: int) -> dict[str, int]:
    """For how many jobs the node lacks them, according to each source."""

    def number(pattern: str, text: str) -> int:
        return int(found[1]) if (found := re.search(pattern, text, re.MULTILINE)) else 0

    check, verify = cluster.run(["check", "details"]), cluster.run(["log", "verify", f"n{node}", "-o", "table"])
    return {
        "log verify": number(r"missing: the details of (\d+)", verify.stdout),
        "check": number(rf"node {node}\b[^;]*?(\d+) jobs", check.stdout) if check.returncode in (1, 2) else 0,
        "status": cluster.statuses()[node].get("backlog", {}).get("missing", 0),
        "metric": number(r"^jobboard_details_missing\S* (\d+)", cluster.get(node, "/metrics")[1]),
    }


@pytest.mark.parametrize("is_away", [True, False])
def test_details_that_a_full_follower_cannot_store_count_as_missing(is_away):
    with SmallDisks(3, small=[3], snapshot_bytes=8 * MIB) as cluster:
        filler = claim_filler(cluster.start_led_by(1))
        cluster.fill_disk(3, leaving=3 * MIB)
        if is_away:
            cluster.kill(3)
        # More than would fit in place of its spare segments.
        post(cluster, JOBS, range(240))
        posted = cluster.statuses()[1]["commit"]
        grow_log(cluster, filler, 20)
        if is_away:
            cluster.launch(3)
        wait_for(lambda: cluster.statuses()[3].get("snapshot_index", 0) > posted, "node 3 to install a snapshot")

        def do_all_agree() -> bool:
            print(counts := missing_details(cluster, 3))
            return len(set(counts.values())) == 1 and counts["log verify"] > 0

        wait_for(do_all_agree, "all to count the missing details")
        # They also agree while the node is still fetching.
        let_timers_run(cluster, 5)
        wait_for(do_all_agree, "all to go on counting them")
        cluster.empty_disk(3)
        wait_for(lambda: not any(missing_details(cluster, 3).values()), "node 3 to store them")
        wait_for(cluster.are_checks_ok, "all checks to pass")


@pytest.mark.parametrize("full", [pytest.param(1, id="leader"), pytest.param(2, id="follower", marks=pytest.mark.proof)])
def test_workers_have_no_failed_call_while_one_disk_is_full_to_the_last_byte(full):
    with SmallDisks(3, 400, [full], snapshot_bytes=8 * MIB) as cluster:
        cluster.start_led_by(1).call("set", {"keep_complete": 50})
        with Load(cluster, seed=1, jobs_per_second=100, timeout=TIMEOUT) as load:
            load.await_consumed(10)
            with cluster.kept_full(full), load.measuring() as calls:
                # They take more than the log's reserve.
                load.await_consumed(450)
            print(f"the workers' longest pause was {calls.longest:.2f} s")
            assert calls.failures == []
            load.finish()
        cluster.empty_disk(full)
        wait_for(cluster.are_checks_ok, "all checks to pass")
