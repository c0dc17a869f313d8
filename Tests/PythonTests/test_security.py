"""TLS, tokens and least privilege, against secure nodes."""

import asyncio
import json
import logging
import subprocess
import traceback
from pathlib import Path
from uuid import uuid4

import jobboard
import pytest
from jobboard import errors
from jobboard._nodes import TIMEOUT, wait_for
from jobboard.testing import LocalCluster, TestBoard
from support import HOUR, Proxy, refusing_url

WORKER = ("-m", "jobboard", "tasks")
TOKEN = "jbt_" + "5e" * 32
TASKS = """
    import os, pathlib, time
    import jobboard

    app = jobboard.App()

    @app.task
    def count():
        os.chdir("/")
        return jobboard.Client().count("trashed")

    @app.task
    def hold():
        pathlib.Path("started").touch()
        while not jobboard.current().lost:
            time.sleep(0.01)
"""


@pytest.fixture(scope="module")
def nodes():
    with LocalCluster(secure=True) as nodes:
        yield nodes


@pytest.fixture
def admin(nodes):
    with nodes._client(nodes.urls, TIMEOUT, uuid4().hex) as client:
        yield client


@pytest.fixture
def grant(nodes, admin):
    """Makes the arguments for a token that is limited to the test's boards."""

    def grant(roles, **limits):
        path = nodes.add_token(f"{roles[:4]}-{admin.board}", roles, boards=[admin.board, f"{admin.board}-b"], **limits)
        return {"tls_ca": nodes.tls_ca, "token_file": path}

    return grant


@pytest.fixture
def proxy(nodes):
    with Proxy(nodes.urls[0], nodes.folder) as proxy:
        yield proxy


@pytest.fixture
def failing_urls(proxy):
    """A node that is down, and one that loses every first answer."""
    proxy.drop_every_first_answer()
    with refusing_url() as down:
        yield [down.replace("http:", "https:"), proxy.url]


@pytest.fixture
def other_ca(nodes, tmp_path):
    subprocess.run([nodes.program, "certs", "ca", "--dir", tmp_path / "other"], check=True, capture_output=True)
    return tmp_path / "other/ca.pem"


@pytest.fixture
def tasks(project, nodes, admin, monkeypatch):
    project.write("tasks.py", TASKS)
    monkeypatch.setenv("JOBBOARD_URL", nodes.urls[0])
    monkeypatch.setenv("JOBBOARD_BOARD", admin.board)
    return project


def flags(credentials):
    return "--tls-ca", credentials["tls_ca"], "--token-file", credentials["token_file"]


def revoke(nodes, credentials):
    command = [nodes.program, "tokens", "revoke", Path(credentials["token_file"]).stem, "--access-file", "access.json", "--yes"]
    subprocess.run(command, cwd=nodes.folder, check=True, capture_output=True)


def test_credentials_come_from_arguments_or_variables(connect, nodes, admin, monkeypatch):
    token = Path(nodes.token_file).read_text()
    job = connect(nodes.urls, admin.board, tls_ca=Path(nodes.tls_ca), token=token).post("x", lease=5)
    monkeypatch.setenv("JOBBOARD_TLS_CA", nodes.tls_ca)
    monkeypatch.setenv("JOBBOARD_TOKEN_FILE", nodes.token_file)
    assert connect(nodes.urls[0].removeprefix("https://")).get(job).lease == 5
    assert connect("a", tls_ca="", token_file="").urls == ("http://a:7301",)


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_files_as_editors_save_them(nodes, tmp_path, encoding):
    (tmp_path / "ca").write_text("# Zürich\n" + Path(nodes.tls_ca).read_text(), encoding, newline="\r\n")
    (tmp_path / "token").write_text(Path(nodes.token_file).read_text() + "\n", encoding, newline="\r\n")
    with jobboard.Client(nodes.urls, "empty", tls_ca=tmp_path / "ca", token_file=tmp_path / "token") as client:
        assert client.count() == 0


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ({"urls": "https://a,http://b", "token": TOKEN}, "only over TLS"),
        ({"urls": f"https://a?token={TOKEN}"}, "not a node's URL"),
        ({"token": f"{TOKEN}\r\nHost: b"}, "one word"),
        ({"token": ""}, "one word"),
        ({"token": TOKEN, "token_file": "two"}, "not both"),
        ({"token_file": TOKEN}, "not a token"),
        ({"tls_ca": TOKEN}, "not a token"),
        ({"token_file": "missing"}, "token file missing: no such file"),
        ({"token_file": "two"}, "token file two must contain one word"),
        ({"tls_ca": "two"}, "no valid PEM certificate"),
        ({"tls_ca": "empty"}, "no valid PEM certificate"),
        ({"tls_ca": False}, "expected the path"),
    ],
)
def test_bad_credentials_are_refused_without_showing_the_token(tmp_path, monkeypatch, arguments, message):
    monkeypatch.chdir(tmp_path)
    Path("two").write_text(f"{TOKEN}\n{TOKEN}\n")
    Path("empty").touch()
    with pytest.raises(errors.InvalidArgument, match=message) as raised:
        jobboard.Client(**arguments)
    assert TOKEN not in "".join(traceback.format_exception(raised.value)) + str(raised.value.__context__)


def test_a_ca_file_rules_out_plain_text(nodes):
    with pytest.raises(errors.InvalidArgument, match="must start with https://"):
        jobboard.Client("http://a", tls_ca=nodes.tls_ca)


def test_a_bad_certificate_fails_at_once_with_its_cause(connect, nodes, proxy, other_ca):
    by_name = proxy.url.replace("127.0.0.1", "localhost")
    for url, ca, cause in [(proxy.url, None, "CA file"), (proxy.url, other_ca, "CA file"), (by_name, nodes.tls_ca, "match")]:
        with pytest.raises(errors.CertificateError, match=f"^{url}: bad certificate: .*{cause}.*$") as raised:
            connect(url, timeout=3600, tls_ca=ca, token=TOKEN).post("x")
        assert raised.value.outcome == "not_applied"
    assert proxy.requests == []
    assert connect([by_name, *nodes.urls], "empty", tls_ca=nodes.tls_ca, token_file=nodes.token_file).count() == 0


@pytest.mark.long
def test_the_systems_authorities_count_only_without_a_ca_file(tasks, nodes, other_ca):
    arguments = *WORKER, "--token-file", nodes.token_file, "--until-idle", "0"
    assert tasks.run(*arguments, SSL_CERT_FILE=nodes.tls_ca)[0] == 0
    status, output = tasks.run(*arguments[:-2], "--tls-ca", str(other_ca), SSL_CERT_FILE=nodes.tls_ca)
    assert status == 5 and "bad certificate" in output and output.count("\n") == 1, output


def test_refusals_are_not_retried_and_nothing_shows_the_token(connect, nodes, admin, grant, proxy, caplog):
    caplog.set_level(logging.DEBUG)
    cases = [({"token": TOKEN}, errors.Unauthorized), ({}, errors.Unauthorized), (grant("read"), errors.Forbidden)]
    for credentials, kind in cases:
        client = connect(proxy.url, admin.board, **{"tls_ca": nodes.tls_ca, **credentials})
        with pytest.raises(kind) as raised:
            client.post("x")
        assert raised.value.outcome == "not_applied" and "jbt_" not in f"{raised.value!r} {vars(raised.value)}"
    app = jobboard.App(token=TOKEN)
    assert len(proxy.requests) == 3 and "jbt_" not in f"{caplog.text} {app.client} {vars(app)} {vars(app.client._cluster)}"


def test_a_refusal_after_a_lost_answer_has_an_unknown_outcome(connect, admin, grant, proxy):
    refusal = json.dumps({"error": {"code": "unauthorized", "message": "revoked", "outcome": "not_applied"}}).encode()
    proxy.drop_every_first_answer()
    proxy.answers = lambda *_: (401, refusal) if proxy.dropped else None
    with pytest.raises(errors.Unauthorized) as raised:
        connect(proxy.url, admin.board, **grant("post")).post("x", key="k")
    assert raised.value.outcome == "unknown" and admin.count() == 1


def test_posting_needs_only_post(admin, grant, failing_urls):
    app = jobboard.App(admin.board, urls=failing_urls, timeout=TIMEOUT, **grant("post"))
    echo = app.task(name="echo")(lambda n: n)
    handles = [echo.post(n=1), echo.using(key="k").post(n=1), asyncio.run(echo.apost(n=1))]
    assert [(each.job.details, each.job.duplicate) for each in handles] == [({"n": 1}, False)] * 3 and admin.count() == 3
    with pytest.raises(errors.Forbidden):
        handles[0].result(0)


def test_a_hidden_result_is_not_mistaken_for_none(admin, grant, proxy):
    def work_and_drop(*_):
        proxy.drops = lambda *_: False
        return admin.consume(admin.claim_next()[0], 1)

    proxy.drops = work_and_drop
    handle = jobboard.App(admin.board, urls=proxy.url, **grant("post")).task(name="one")(lambda: 1).post()
    with pytest.raises(errors.Forbidden):
        handle.result(0)


def test_claims_get_a_name_with_the_tokens_prefix(connect, nodes, admin, grant):
    client = connect(nodes.urls, admin.board, **grant("work", who_prefix="w-"))
    jobs = admin.post_many([jobboard.NewJob("x")] * 4)
    with client.session() as session:
        claims = [session.claim(jobs[0]), client.claim(jobs[1]), *session.claim_next(), *client.claim_next()]
        assert [claim.owner[:2] for claim in claims] == ["w-"] * 4
    with pytest.raises(errors.Forbidden):
        client.claim_next(who="other")


@pytest.mark.parametrize("suffixes", [[""], ["", "-b"]])
def test_a_worker_needs_only_work(admin, grant, failing_urls, proxy, suffixes, caplog, heartbeats):
    app = jobboard.App(admin.board, urls=failing_urls, timeout=TIMEOUT, **grant("work", who_prefix="w-"))

    @app.task
    def step(last=False):
        jobboard.current().progress(1)
        if last:
            worker.stop()
            raise jobboard.Reject("enough")
        if jobboard.current().job.last_progress is None:
            raise jobboard.Retry(0)
        jobboard.current().post(step, last=True)

    # The first answer with a job is lost too, so a heartbeat has to abandon that claim.
    seen = set()

    def drops(method, path, _, answer):
        kind = method, path, b'"fence"' in answer
        return kind not in seen and not seen.add(kind)

    proxy.drops = drops
    job = admin.post("step")
    worker = jobboard.Worker(app, [admin.board + suffix for suffix in suffixes], concurrency=1, ttl=HOUR)
    heartbeats.set()
    worker.run()
    assert (admin.get(job).state, admin.count("trashed"), admin.count()) == ("COMPLETE", 1, 0)
    assert "may not" not in caplog.text and list(admin.entities()) == []


@pytest.mark.long
def test_child_processes_and_their_tasks_keep_the_credentials(tasks, nodes, admin, grant):
    tasks.write("tasks.py", TASKS.replace("App()", f"App(token={TOKEN!r})"))
    tasks.write("token", Path(grant("work,read")["token_file"]).read_text())
    job = admin.post("count")
    status, output = tasks.run(*WORKER, "--tls-ca", nodes.tls_ca, "--token-file", "token", "--processes=2", "--until-idle=0")
    assert (status, admin.get(job).result) == (0, 0), output


@pytest.mark.long
@pytest.mark.proof
def test_a_refused_worker_exits_with_one_line(tasks, nodes, grant):
    worker = flags(grant("work", who_prefix="w-"))
    for arguments, code, message in [
        (worker[:2], 6, "token"),
        (flags(grant("post")), 6, "role work"),
        ((*worker, "--who", "other"), 6, "w-"),
        (("--token", TOKEN), 2, "not a token"),
        ((TOKEN,), 2, "unrecognized"),
    ]:
        status, output = tasks.run(*WORKER, *arguments)
        assert status == code and message in output and output.count("\n") == 1 and TOKEN not in output, output
    status, output = tasks.run(*WORKER, *worker, "--board", "other", "--processes", "2")
    assert status == 6 and "on board other" in output and "Traceback" not in output, output


@pytest.mark.long
@pytest.mark.parametrize("is_busy", [False, True])
def test_a_revoked_worker_exits(tasks, nodes, admin, grant, is_busy):
    credentials = grant("work")
    worker = tasks.start(*WORKER, *flags(credentials), "--concurrency", "1", "--ttl", "4")
    wait_for(lambda: list(admin.entities()))
    if is_busy:
        admin.post("hold")
        wait_for((tasks.folder / "started").exists)
    revoke(nodes, credentials)
    assert worker.wait(TIMEOUT) == 6, tasks.output
    assert tasks.output.splitlines()[-1].startswith("jobboard-worker: ") and "Traceback" not in tasks.output


@pytest.mark.long
def test_django_with_limited_tokens(tasks, nodes, admin, grant):
    pytest.importorskip("django.tasks", reason="Django 6 needs Python 3.12")
    options = {key.upper(): value for key, value in grant("post,read").items()}
    backend = {"BACKEND": "jobboard.django.JobboardBackend", "QUEUES": [f"{admin.board}-b", admin.board], "OPTIONS": options}
    tasks.write("mysite/settings.py", f"SECRET_KEY = 'x'\nINSTALLED_APPS = ['jobboard.django']\nTASKS = {{'default': {backend}}}")
    tasks.write("mysite/jobs.py", f"from django.tasks import task\n@task(queue_name='{admin.board}-b')\ndef one(): return 1")
    tasks.write(
        "check.py",
        """
        import subprocess, sys
        import django
        django.setup()
        from mysite.jobs import one

        result = one.enqueue()
        worker = [sys.executable, "-m", "django", "jobboard_worker", "--until-idle", "0"]
        assert subprocess.run(worker).returncode == 6
        subprocess.run([*worker, *sys.argv[1:]], check=True)
        assert one.get_result(result.id).return_value == 1
        """,
    )
    status, output = tasks.run("check.py", *flags(grant("work", who_prefix="w-")), DJANGO_SETTINGS_MODULE="mysite.settings")
    assert status == 0, output


def test_least_privilege_survives_the_leader():
    with LocalCluster(3, secure=True) as nodes:
        arguments = {"urls": nodes.urls, "timeout": TIMEOUT, "tls_ca": nodes.tls_ca}
        poster = jobboard.Client(board="mail", token_file=nodes.add_token("shop", "post", boards="mail"), **arguments)
        app = jobboard.App("mail", token_file=nodes.add_token("mailers", "work", boards="mail", who_prefix="m-"), **arguments)

        @app.task
        def kill():
            nodes.kill_leader()
            poster.post("rest")

        app.task(name="rest")(lambda: None)
        poster.post("kill")
        jobboard.Worker(app, until_idle=0).run()
        with TestBoard(nodes):
            assert jobboard.Client(board="mail", timeout=TIMEOUT).count("complete") == 2


def test_a_workflow_needs_only_work_and_a_child_on_a_forbidden_board_fails_only_its_parent(nodes, admin, grant):
    app = jobboard.App(admin.board, urls=nodes.urls, timeout=TIMEOUT, **grant("work"))
    large = app.task(name="large")(lambda: "x" * 20_000)
    far = app.task(name="far")(lambda: jobboard.current().call("c", large.using(board="elsewhere").job()))
    near = app.task(name="near")(lambda: [len(jobboard.current().call("c", large.job())), jobboard.current().wait_for("go")])
    refused, allowed = admin.post_many([far.using(max_failures=1).job(), near.job()])
    jobboard.Client(nodes.urls, timeout=TIMEOUT, **grant("signal")).signal(allowed, "go", 1)
    jobboard.Worker(app, until_idle=0).run()
    assert admin.get(allowed).result == [20_000, 1]
    assert "the cluster refused what the job waits for" in admin.get(refused).last_failure
