"""The command line and its workers."""

import ctypes
import json
import os
import signal
import socket
import subprocess

import pytest
from Harness.cluster import gives_up
from jobboard import NewJob
from jobboard._nodes import TIMEOUT, wait_for


@pytest.mark.long
def test_a_job_is_found_by_any_spelling_of_its_id(shell, client):
    job = client.using(board=f"{client.board}-b").post("x")
    for form in (job.uuid.upper(), job.uuid.replace("-", ""), f"{{{job.uuid}}}", job.uuid + "\r", job.uuid[:8]):
        assert shell("show", form, "-o", "id", "--board", job.board).strip() == job.uuid
    shell("trash", job.uuid[:8], status=3)
    shell("trash", job.uuid[:8], "--board", job.board)
    assert client.get(job).state == "TRASHED"
    client.post_many(NewJob("x", uuid=f"abcdef01-0000-4000-8000-00000000000{digit}") for digit in "12")
    assert "several jobs match" in shell("purge", "abcdef01", "--yes", status=2)


def test_lists_and_counts(shell, client):
    jobs = client.post_many(NewJob("ab"[n % 2], priority=("low", "high", "normal")[n % 3]) for n in range(2500))
    client.trash(jobs[7])
    newest = shell("list", "--newest", "--state", "unclaimed,Trashed", "-o", "id").split()
    assert newest == [job.uuid for job in reversed(jobs)]
    assert shell("count", "name=b").strip() == "1249" and shell("count", "--state", "trashed,unclaimed").strip() == "2500"
    assert len(shell("list", "--limit", "1e1", "-o", "id").split()) == 10
    assert "the comma is part of the name" in shell("list", "name=a,b")
    assert "only the last one counts" in shell("list", "--name", "c", "--name", "d")


def test_tables_keep_joiners_and_nothing_else_that_is_invisible(shell, client):
    persian = "\u0645\u06cc\u200c\u062e\u0648\u0627\u0647\u0645"
    client.post_many([NewJob(persian), NewJob("👩\u200d💻"), NewJob("a\u202eb\u200dc")])
    table = shell("list", "-o", "table")
    assert persian in table and "👩\u200d💻" in table and "a\ufffdb\ufffdc" in table


def test_set_delay_and_wait(shell, client):
    job = client.post("x")
    shell("set", job.uuid, "--delay", "1h 30m")
    assert 5300 < (client.get(job).not_before - job.created_on).total_seconds() < 5500
    shell("wait", job.uuid, "--for", "10ms", status=7)
    waiting = shell.start("wait", job.uuid, "-o", "json", stdout=subprocess.PIPE)
    shell("set", job.uuid, "--now")
    client.consume(client.claim(job), 7)
    assert json.loads(waiting.communicate(timeout=TIMEOUT)[0])["result"] == 7 and waiting.returncode == 0
    client.trash(trashed := client.post("x"))
    shell("wait", trashed.uuid, status=4)


@pytest.mark.parametrize(
    ("typed", "meant"), [("ls", "list"), ("get", "show"), ("workers", "entities"), ("pause", "board pause"), ("revoke", "cancel")]
)
def test_the_commands_of_other_tools_get_a_hint(shell, typed, meant):
    assert f"Did you mean '{meant}'?" in shell(typed, status=2)


@pytest.mark.parametrize(
    ("typed", "meant"),
    [("post x --retries 3", "max-failures"), ("group set a --concurrency=2", "running"), ("group set a --runing 2", "running")],
)
def test_unknown_options_get_a_hint_before_anything_is_missed(shell, typed, meant):
    assert f"Did you mean '--{meant}'?" in shell(*typed.split(), status=2)


def test_each_setting_of_a_board_has_a_label(shell, client):
    lines = shell("board", "set", client.board, "--keep-complete-for", "1h", "-o", "table").splitlines()
    assert "keep complete 1h" in [" ".join(line.split()) for line in lines]


@pytest.mark.long
def test_the_http_port_is_recognised(shell, client):
    assert "client_port" in shell("count", "--nodes", client.urls[0], status=2)
    address = client.urls[0].removeprefix("http://")
    gives_up("client_port", lambda *options: shell("status", "--nodes", address, *options, status=5))


def test_the_oldest_ready_job_counts_even_if_it_is_not_the_first(client):
    first = client.claim(client.post("a"))
    second = client.post("b")
    wait_for(lambda: client.extend(first).last_modified > second.created_on)
    client.abandon(first)
    assert client.status().ready_since == second.created_on


def test_a_worker_serves_all_its_boards_and_names_within_its_concurrency(shell, client):
    boards = [client, client.using(board=f"{client.board}-b")]
    script = 'mkdir lock || exit 1; echo "$JOBBOARD_NAME"; rmdir lock'
    shell.start(
        "work", "--who", "w", *(f"--board={each.board}" for each in boards), "--name=a", "--name=b,c", "--", "sh", "-c", script
    )
    wait_for(lambda: boards[1].explain_claim().waiting_claims == 2)
    for board in boards:
        board.post_many(NewJob(name) for name in ("a", "b,c", "b") * 5)
    wait_for(lambda: [board.status().complete for board in boards] == [10, 10])
    assert {(job.name, job.failures) for board in boards for job in board.jobs(state=["unclaimed", "complete"])} == {
        (name, 0) for name in ("a", "b,c", "b")
    }


def test_a_failure_has_the_last_lines_without_colours(shell, client):
    job = client.post("x", max_failures=1)
    script = r"printf '\033[31mError: no file\033[0m\n    at main\n\nNode.js v20\n' >&2; exit 1"
    shell("work", "--who", "w", "--until-idle", "100ms", "--", "sh", "-c", script)
    assert client.get(job).last_failure == "exit 1: Error: no file\n    at main\nNode.js v20"


def test_a_job_is_given_back_even_if_the_signal_handler_runs_late(shell, client):
    job = client.post("x")
    script = "trap 'exit 0' TERM; echo $$; while :; do sleep 0.02; done"
    worker = shell.start("work", "--who", "w", "--", "sh", "-c", script, stdout=subprocess.PIPE)
    command = int(worker.stdout.readline())
    # A traced thread stops after it has taken a signal and before it handles it. The other threads continue.
    ptrace, seize, detach = ctypes.CDLL(None).ptrace, 0x4206, 17
    if ptrace(seize, worker.pid, None, None) != 0:
        pytest.skip("ptrace is not allowed here")
    worker.terminate()
    assert os.WSTOPSIG(os.waitpid(worker.pid, 0)[1]) == signal.SIGTERM
    try:
        os.killpg(command, signal.SIGTERM)
        wait_for(lambda: not os.path.exists(f"/proc/{command}"))
        shell("wait", job.uuid, "--for", "500ms", status=7)
    finally:
        ptrace(detach, worker.pid, None, ctypes.c_void_p(signal.SIGTERM))
    assert worker.wait(TIMEOUT) == 0
    assert (client.get(job).state, client.get(job).failures) == ("UNCLAIMED", 0)


@pytest.mark.long
def test_check_finds_what_serve_would_fail_on(shell):
    def check(**options):
        return shell(*cluster.serve_arguments(1), "--check", **options)

    cluster = shell.cluster()
    with socket.create_server(("127.0.0.1", cluster.nodes[1]["http_port"])):
        assert "(http_port of node 1): already in use" in check(status=2)
    cluster.start()
    check()
    shell.cluster(["192.0.2.1"], insecure=True)
    assert "is not an address of this machine" in check(status=2)
    shell.cluster(["0.0.0.0", "127.0.0.1", "127.0.0.1"], insecure=True, secret="9f3c1b7e5a2d4c60818f0e6b7d5a3c21")
    assert "other machines can't connect to" in check(status=2)


@pytest.mark.long
def test_a_new_cluster_says_which_node_it_waits_for(shell):
    cluster = shell.cluster(["127.0.0.1"] * 3)
    for node in (1, 2):
        cluster.launch(node)

    def status():
        output = shell("status", "--config", "cluster.json", "-o", "table", status=5)
        return output.count("starting") == 2 and "waiting for node 3" in output and output

    assert "repairing" not in wait_for(status)
    gives_up("waiting for node 3", lambda *options: shell("post", "x", "--config", "cluster.json", *options, status=5))
