"""The roles that are enough for one purpose, and what they don't show."""

import re

from jobboard._nodes import wait_for


def is_logged(cluster, action, principal):
    pattern = f'administrative request.*action="{action}".*principal={principal}'
    return re.search(pattern, "".join(map(cluster.log, (1, 2, 3))))


def test_cancel_works_alone_and_shows_no_job(cluster):
    token, board = cluster.known_token("stopper", "--roles", "cancel", "--boards", "stop"), "/v1/boards/stop"
    job = {"name": "a", "details": "private", "tags": ["private"]}
    jobs = cluster.ask(f"{board}/jobs", cluster.admin, [job] * 3).json["jobs"]
    answer = cluster.ask(f"{board}/jobs/{jobs[0]['uuid']}/cancel", token, method="POST")
    assert answer.json["state"] == "TRASHED" and "private" not in answer.text
    wait_for(lambda: is_logged(cluster, "cancel jobs", "stopper"))
    cluster.output("cancel", jobs[1]["uuid"], "--board", "stop", *cluster.acting("stopper"))

    everything = {"action": "cancel", "filter": ""}
    preview = cluster.ask(f"{board}/bulk", token, everything | {"dry_run": True}).json
    assert (preview["matched"], preview["sample"]) == (1, [])
    assert cluster.ask(f"{board}/bulk", token, {"action": "trash", "filter": "", "dry_run": True}).status == 403
    assert cluster.ask("/v1/boards/others/jobs", cluster.admin, {"name": "a"}).status == 201
    assert cluster.ask("/v1/boards/others/bulk", cluster.admin, everything).status == 202
    assert cluster.ask(f"{board}/bulk", cluster.admin, {"action": "purge", "filter": ""}).status == 202
    cluster.output("bulk", "cancel-jobs", "name=a", "--yes", "--board", "stop", *cluster.acting("stopper"))
    assert [(one["board"], one["action"]) for one in cluster.ask("/v1/bulk", token).json["operations"]] == [("stop", "cancel")]


def test_schedule_works_alone(cluster):
    token, path = cluster.known_token("planner", "--roles", "schedule", "--boards", "plan"), "/v1/boards/plan/schedules/s"
    assert cluster.ask(f"{path}/set", token, {"cron": "@yearly", "job": {"name": "a"}}).json["last_outcome"] is None
    for verb in (["pause"], ["resume"], ["run"], ["delete", "--yes"]):
        cluster.output("schedule", *verb, "s", "--board", "plan", *cluster.acting("planner"))
    wait_for(lambda: is_logged(cluster, "run schedules", "planner"))


def test_a_worker_reads_the_parents_of_its_own_job_and_a_poster_no_checkpoint(cluster):
    other, poster = cluster.token("rival", "--roles", "work", "--who-prefix", "rival-"), cluster.token("asker", "--roles", "post")
    token, jobs = cluster.known_token("adder", "--roles", "work", "--who-prefix", "adder-"), "/v1/boards/sums/jobs"
    who = {"who": "adder-1"}
    part = cluster.ask(jobs, poster, {"name": "part"}).json["uuid"]
    posting, key = (jobs, poster, {"name": "sum", "key": "k", "after": [part]}), {"Idempotency-Key": "k"}
    path = f"{jobs}/" + cluster.ask(*posting, headers=key).json["uuid"]
    cluster.ask(f"{jobs}/{part}/claim", token, who)
    cluster.ask(f"{jobs}/{part}/consume", token, who | {"result": 7})
    assert cluster.ask(f"{path}/parents", token).status == 403
    wait_for(lambda: cluster.ask(f"{path}/claim", token, who | {"lease_ms": 3_600_000}).status == 200)
    assert [parent["result"] for parent in cluster.ask(f"{path}/parents", token).json["jobs"]] == [7]
    assert cluster.ask(f"{path}/parents", other).status == 403

    cluster.ask(f"{path}/extend", token, who | {"checkpoint": "private"})
    assert cluster.ask(path, token).json["checkpoint"] == "private"
    for answer in (cluster.ask(*posting), cluster.ask(*posting, headers=key)):
        assert answer.status < 300 and "private" not in answer.text


def test_signal_works_alone_and_shows_no_job(cluster):
    cluster.known_token("approver", "--roles", "signal", "--boards", "orders")
    jobs, acting = "/v1/boards/orders/jobs", ["--board", "orders", *cluster.acting("approver")]
    job = cluster.ask(jobs, cluster.admin, {"name": "a", "key": "k", "details": "private", "on_trash": {"name": "private"}}).json
    for target in ([job["uuid"]], ["--key", "k"]):
        assert "private" not in cluster.output("signal", *target, "approval", "--value", "1", *acting)
    assert len(cluster.ask(f"{jobs}/{job['uuid']}", cluster.admin).json["signals"]) == 2
    cluster.output("steps", job["uuid"], *acting, status=6)
