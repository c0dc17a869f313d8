"""The tests of releases that don't pass today, and why."""

import re
from typing import NamedTuple

from old_client_differences import ALLOWED_IN_CLIENTS
from releases import SINCE_0_3

BREAK = "KNOWN BREAK"  # A program of that release no longer works. Fix it, and remove the row.
PRIVATE = "private"  # The test uses names or files that were never promised.
ALLOWED = "allowed"  # Docs/Compatibility.md allows the change, such as another wording or a new key.
SKIPPED = "skipped"  # The release skips it too.


class Difference(NamedTuple):
    release: str
    #: The start of the ids of its tests, after `Tests/`; `*` stands for any text. None of them may pass.
    tests: str
    #: A part of the error's text, so that the row hides no other failure. `|` separates alternatives.
    symptom: str
    kind: str
    reason: str
    #: The test races with the change, so it may also pass.
    is_race: bool = False

    @property
    def pattern(self):
        return ".*".join(map(re.escape, f"Tests/{self.tests}".split("*")))

    @property
    def waits_in_vain(self):
        return "timed out" in self.symptom or "without an HTTP answer" in self.symptom

    def covers(self, test):
        return bool(re.match(self.pattern, test))


DIFFERENCES = [
    *(Difference(release, tests, symptom, ALLOWED, reason) for release, tests, symptom, reason in ALLOWED_IN_CLIENTS),
    Difference(
        "0.2.0", "PythonTests/test_client.py::test_a_bad_post_is_a_value_error[*-arguments5-", "DID NOT RAISE", ALLOWED,
        "a duration may now be a text, such as '5'",
    ),
    Difference(
        "0.2.0", "PythonTests/test_lost_answers.py::test_every_route_has_a_method_and_acts_once", "assert ['POST /v1/", ALLOWED,
        "its last line finds routes that it hasn't called: new ones, and those that exchanges replace",
    ),
    Difference(
        "0.2.0", "SecurityTests/test_tls.py::test_a_new_token_new_certificates_and", "= datagram_key(", PRIVATE,
        "it takes the end of a peer's hello for the datagram key, but further extensions follow now", is_race=True,
    ),
    Difference(
        "0.2.0", "BackupTests/test_runbooks.py::Runbooks::test_an_old_node_is_refused",
        "KeyError: 3|the backup from node 3 failed|node 3: other generation|belongs to another cluster", ALLOWED,
        "a node whose cluster was replaced by a restore now stops, and the test goes on asking it", is_race=True,
    ),
    Difference(
        "0.2.0", "BackupTests/test_runbooks.py::Runbooks::test_a_second_restore_of_one_file", "'watch', '--from'", ALLOWED,
        "events now survive a restore, so a watch from one of them continues instead of ending with compacted",
    ),
    Difference(
        "0.2.0", "MemberTests/test_members.py::Growing::test_bootstrap_on_new_nodes", "timed out waiting for the second cluster",
        ALLOWED,
        "new nodes ignore --bootstrap if a listed node runs a cluster, so the mistake that it stages no longer has an effect",
    ),
    Difference(
        "0.3.0", "BackupTests/test_runbooks.py::Runbooks::test_a_second_restore_of_one_file", "'watch', '--from'", ALLOWED,
        "events now survive a restore, so a watch from one of them continues instead of ending with compacted",
    ),
    Difference(
        "0.3.0", "PythonTests/test_claiming_ahead.py::", "is not defined", PRIVATE,
        "they build or patch the worker's private classes; today's file has the same tests",
    ),
    Difference(
        "0.3.0", "PythonTests/test_reference.py::test_the_reference_says", "UPDATE_DOCS=1", ALLOWED,
        "it compares its own reference with the package, which has new options and errors",
    ),
    *(
        Difference(release, tests, path, PRIVATE, "it reads the source files of its own package")
        for releases, tests, path in [
            ("0.4.0 0.5.0", "PythonTests/test_reference.py::test_the_reference_says", "Clients/python/jobboard/"),
            ("0.5.0", "WorldTests/test_typescript_wire.py::", "Clients/typescript/src/"),
        ]
        for release in releases.split()
    ),
    Difference(
        "0.5.0", "Conformance/test_sharing.py::test_a_worker_with_more_names*[swift", "it gets no unknown job",
        SKIPPED, "Swift's worker claims only the names that it knows",
    ),
    *(
        Difference(
            release, "WorldTests/test_http_reference.py::test_the_http_reference_says", "UPDATE_DOCS=1", ALLOWED,
            "it compares its own reference with the node's, which has new keys",
        )
        for release in ("0.4.0", "0.5.0")
    ),
    *(
        Difference(
            release, "MemberTests/test_members.py::Waiting::test_a_change_outlives", "timed out after|timed out waiting", ALLOWED,
            "large details are no longer in memory, so the new nodes have enough for them",
        )
        for release in ("0.2.0", "0.3.0", "0.4.0", "0.5.0")
    ),
    *(
        Difference(
            release, "PythonTests/test_task_options.py::test_mistakes_with_options_are_reported", "DID NOT RAISE", ALLOWED,
            "it expects a first backoff above five minutes to be refused",
        )
        for release in ("0.4.0", "0.5.0")
    ),
    Difference(
        "0.5.0", "FlowTests/test_large_backlog.py::*_in_the_log", "test_a_backlog_stays_in_the_log| == 0", ALLOWED,
        "large details are no longer in snapshots, so a backlog of them postpones none",
    ),
    Difference(
        "0.4.0", "PythonTests/test_client.py::test_dead_and_silent_nodes", "DID NOT RAISE BlockingIOError", ALLOWED,
        "on a busy machine its second call is slow, and so sends a copy to the silent node", is_race=True,
    ),
    Difference(
        "0.4.0", "PythonTests/test_repeated_work.py::test_a_step_that_keeps_its_error_sends_each_run", "<class 'KeyError'>)] !=",
        ALLOWED, "a kept error has a cause in later runs too, so that code which tests its class goes the same way in each",
    ),
    Difference(
        "0.4.0", "PythonTests/test_lost_answers.py::test_every_route_has_a_method", "{id}/wind-up'] == []", ALLOWED,
        "its last line finds the new routes continue and wind-up, which only a worker calls",
    ),
    Difference(
        "0.4.0", "GoTests/library/inside/outbox::TestEachDialectHasItsPlaceholders", '"max_failures_is_default":true', ALLOWED,
        "a row's options have a new key, which older relays ignore",
    ),
    Difference(
        "0.4.0", "PythonTests/test_lost_claims.py::test_a_follow_up_that_is_refused_for_now_is_posted_later[*-100000",
        "timed out after", ALLOWED, "it expects a task with a large outcome to fail and run again; now it runs once",
    ),
    *(
        Difference(
            "0.2.0", tests, "{'POST', 'PUT'} == {'PUT'}", ALLOWED,
            "an idle worker renews its claim twice a second, to notice a silent node; that still logs nothing",
        )
        for tests in ["PythonTests/test_tasks.py::test_an_idle_worker", "TaskFlowTests/test_conductor.py::test_an_idle_conductor"]
    ),
    Difference(
        "0.3.0", "PythonTests/test_task_options.py::test_mistakes_with_options_are_reported", "DID NOT RAISE", ALLOWED,
        "post_many takes the tasks of two boards again, as in 0.2.0",
    ),
    Difference(
        "0.3.0", "CeleryTests/test_celery_workers.py::test_a_task_stays_revoked", "too many values to unpack", ALLOWED,
        "revoke now cancels a delayed task's job, so there is none left to make due",
    ),
    *(
        Difference(
            release.name, "CeleryTests/test_celery_faults.py::test_a_task_that_celery_forgets", "this Celery forgets no task",
            SKIPPED, "it is for older versions of Celery",
        )
        for release in SINCE_0_3
    ),
    Difference(
        "0.3.0", "PythonTests/test_task_surroundings.py::test_a_job_with_a_rate_does_not_wait", "timed out after", ALLOWED,
        "it waits for a claim that was given back unstarted to show in claims",
    ),
    Difference(
        "0.3.0", "PythonTests/test_supervision.py::test_a_slow_import_does_not_use_up", "timed out after", ALLOWED,
        "it waits for a claim that was given back unstarted to show in claims", is_race=True,
    ),
    Difference(
        "0.3.0", "PythonTests/test_sharing.py::", "assert|timed out after|_consume_in_company", PRIVATE,
        "they hold and count the requests that calls shared before exchanges; today's file has the same tests", is_race=True,
    ),
    Difference(
        "0.3.0", "PythonTests/test_task_options.py::test_a_job_option_has_its_effect", "'on_trash'", ALLOWED,
        "its table of options lacks the new one",
    ),
    Difference(
        "0.3.0", "FlowTests/test_result_commands.py::test_max_run_ends_a_claim", "posted 0 jobs", ALLOWED,
        "post --from now takes options as defaults, instead of refusing them",
    ),
    Difference(
        "0.3.0", "WorldTests/test_files.py::test_a_column_of_other_names", "posted 1 job", ALLOWED,
        "such a column now goes into the details, instead of being refused",
    ),
    *(
        Difference(release, tests, symptom, ALLOWED, "format 4 takes larger details, results and steps")
        for releases, tests, symptom in [
            ("0.2.0 0.3.0", "PythonTests/test_client.py::test_a_bad_post_is_a_value_error[*at most 262144", "DID NOT RAISE"),
            ("0.2.0", "PythonTests/test_tasks.py::test_a_failure_is_recorded[*at most 262144", "DID NOT RAISE"),
            ("0.3.0", "PythonTests/test_retries.py::test_a_task_whose_outcome_cannot_be_stored", "DID NOT RAISE"),
            ("0.3.0", "PythonTests/test_steps.py::test_a_mistake_with_a_step", "DID NOT RAISE"),
            ("0.2.0 0.3.0", "TaskFlowTests/test_board.py::test_details_and_limits", "DID NOT RAISE"),
            ("0.3.0", "CeleryTests/test_celery_messages.py::test_a_large_task_is_compressed", "DID NOT RAISE"),
            ("0.3.0", "CeleryTests/test_celery_beat.py::test_entries_that_a_schedule_cannot_express", "assert ("),
        ]
        for release in releases.split()
    ),
    *(
        Difference(release, tests, symptom, PRIVATE, "it watches or loses the requests that the client sent before exchanges")
        for releases, tests, symptom in [
            ("0.3.0", "PythonTests/test_lost_answers.py::test_every_route_has_a_method", "assert ['POST /v1/"),
            ("0.2.0 0.3.0", "PythonTests/test_lost_answers.py::test_the_common_calls_use_no", "assert ['/v1/exchang"),
            ("0.2.0 0.3.0", "PythonTests/test_lost_answers.py::test_a_claim_whose_answer_is_lost", "without an HTTP answer"),
            ("0.2.0 0.3.0", "PythonTests/test_lost_answers.py::test_a_claim_whose_ending_never", "DID NOT RAISE"),
            ("0.2.0 0.3.0", "PythonTests/test_tasks.py::test_a_proxy_error_neither_fails", "'/v1/finish'"),
            ("0.3.0", "PythonTests/test_steps.py::test_a_step_is_stored_after_an_outage", "([1], 2, 1)"),
            ("0.3.0", "PythonTests/test_shortcut.py::test_waits_and_stale_reads", "the answer was lost"),
            ("0.3.0", "TaskFlowTests/test_board.py::test_consumes_that_share_a_request", "'finish' in"),
            ("0.3.0", "CeleryTests/test_celery_consuming.py::test_an_acknowledgement_outlasts", "timed out after"),
        ]
        for release in releases.split()
    ),
]


def explanation(rows, test, detail):
    # pytest also quotes the test's source, and marks the error's own lines.
    error = "\n".join(line for line in detail.splitlines() if line.startswith("E ")) or detail
    return next((row for row in rows if row.covers(test) and any(text in error for text in row.symptom.split("|"))), None)


def unexplained(rows, outcomes):
    return [test for test, (outcome, detail) in outcomes.items() if outcome != "passed" and not explanation(rows, test, detail)]


def problems(rows, outcomes):
    """What fails the proof, given the rows and outcomes of one suite."""
    found = [f"UNEXPLAINED: {test} {outcomes[test][0]}\n{outcomes[test][1][-3000:]}" for test in unexplained(rows, outcomes)]
    for row in rows:
        covered = {outcome for test, (outcome, _) in outcomes.items() if row.covers(test)}
        if not covered or ("passed" in covered and not row.is_race):
            found.append(f"OUTDATED: {row.tests} is listed as a difference, but {'passes' if covered else 'does not exist'}")
    if not any(outcome == "passed" for outcome, _ in outcomes.values()):
        found.append("EMPTY: no test passed")
    return found
