"""Running clients follow a token file or CA file that is replaced."""

import hashlib
import os
import shutil
import signal
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from uuid import uuid4

import jobboard
import pytest
from jobboard import errors
from jobboard._core import calls
from jobboard._nodes import TIMEOUT, wait_for
from jobboard.testing import LocalCluster
from support import Proxy


@pytest.fixture(scope="module")
def node():
    with LocalCluster(secure=True) as node:
        yield node


@pytest.fixture
def admin(node):
    with node._client(node.urls, TIMEOUT, uuid4().hex) as client:
        yield client


class Tokens:
    """The old and the new token of one principal. `file` has the old one."""

    def __init__(self, node, folder):
        self.node, self.name, self.file = node, uuid4().hex, folder / "token"
        shutil.move(node.add_token(self.name, "read,post,work"), self.file)
        self.old = self.file.read_text()
        self.new = Path(node.add_token(self.name, "read,post,work")).read_text()

    def replace_and_revoke(self):
        self.file.write_text(self.new)
        old_id = hashlib.sha256(self.old.strip().encode()).hexdigest()[:8]
        self.node._nodes.succeed("tokens", "revoke", self.name, "--id", old_id, "--access-file", "access.json", "--yes")
        self.node.processes[1].send_signal(signal.SIGHUP)
        with jobboard.Client(self.node.urls, timeout=TIMEOUT, tls_ca=self.node.tls_ca, token=self.old) as client:
            wait_for(lambda: not self.node._knows(client))


@pytest.fixture
def tokens(node, tmp_path):
    return Tokens(node, tmp_path)


def test_a_claim_that_waits_with_the_old_token_continues_with_the_new(connect, node, admin, tokens, monkeypatch):
    def attempt(request, *arguments, make=calls.Request.attempt):
        if request.wait_until is not None:
            waits.append(request)
        return make(request, *arguments)

    waits = []
    monkeypatch.setattr(calls.Request, "attempt", attempt)
    monkeypatch.setattr(calls, "WAIT_SLICE", 50)
    client = connect(node.urls, admin.board, timeout=TIMEOUT, tls_ca=node.tls_ca, token_file=tokens.file)
    with client.session() as session, ThreadPoolExecutor(1) as thread:
        claims = thread.submit(session.claim_next, wait=TIMEOUT)
        wait_for(lambda: admin.explain_claim().waiting_claims)
        tokens.replace_and_revoke()
        # The node ends the first wait a moment later.
        wait_for(lambda: len(waits) > 1 or claims.done())
        job = admin.post("x")
        assert [claim.uuid for claim in claims.result()] == [job.uuid]


def test_a_refusal_is_repeated_only_with_another_token(connect, node, admin, tokens):
    def replace_file(*_):
        tokens.file.write_text("jbt_unknown_too")

    tokens.file.write_text("jbt_unknown")
    with Proxy(node.urls[0], node.folder) as proxy, pytest.raises(errors.Unauthorized):
        proxy.drops = replace_file
        connect(proxy.url, admin.board, tls_ca=node.tls_ca, token_file=tokens.file).count()
    assert [headers["Authorization"] for _, _, headers, _ in proxy.requests] == ["Bearer jbt_unknown", "Bearer jbt_unknown_too"]


def test_authorities_are_added_and_removed(connect, node, admin, tmp_path):
    node._nodes.succeed("certs", "ca", "--dir", tmp_path)
    file, ours = tmp_path / "ca.pem", Path(node.tls_ca).read_text()
    other = file.read_text()
    client = connect(node.urls, admin.board, timeout=TIMEOUT, tls_ca=file, token_file=node.token_file)
    with pytest.raises(errors.CertificateError):
        client.count()
    file.write_text(other + ours)
    assert client.count() == 0
    file.write_text(other)
    with pytest.raises(errors.CertificateError):
        client.count()


def test_a_missing_or_bad_file_leaves_its_content_in_force(node, admin, tmp_path, caplog):
    files = [Path(shutil.copy(path, tmp_path)) for path in (node.tls_ca, node.token_file)]
    with jobboard.Client(node.urls, admin.board, timeout=TIMEOUT, tls_ca=files[0], token_file=files[1]) as client:
        for damage in (lambda file: file.write_text(""), Path.unlink):
            for file in files:
                damage(file)
            assert client.count() == client.count() == 0
    assert ["CA file" in line for line in caplog.messages if "still using" in line] == [True, False]


def test_a_relative_path_through_a_link_follows_the_link(node, admin, tmp_path, monkeypatch):
    for folder, token in (("first", "jbt_unknown"), ("second", Path(node.token_file).read_text())):
        (tmp_path / folder).mkdir()
        (tmp_path / folder / "token").write_text(token)
    (tmp_path / "data").symlink_to("first")
    monkeypatch.chdir(tmp_path)
    with jobboard.Client(node.urls, admin.board, timeout=TIMEOUT, tls_ca=node.tls_ca, token_file="data/token") as client:
        monkeypatch.chdir(tmp_path / "first")
        (tmp_path / "data").unlink()
        (tmp_path / "data").symlink_to("second")
        assert client.count() == 0


def test_a_pipe_is_read_once(node, admin, tmp_path):
    os.mkfifo(pipe := tmp_path / "pipe")
    with ThreadPoolExecutor(1) as thread:
        thread.submit(pipe.write_text, Path(node.token_file).read_text())
        client = jobboard.Client(node.urls, admin.board, timeout=TIMEOUT, tls_ca=node.tls_ca, token_file=pipe)
    with client:
        pipe.chmod(0o600)
        assert client.count() == 0


@pytest.mark.long
@pytest.mark.parametrize("command", ["jobboard", pytest.param("django", marks=pytest.mark.proof)])
def test_a_worker_outlives_its_first_token(project, node, admin, tokens, command):
    variables = {"JOBBOARD_URL": node.urls[0], "JOBBOARD_BOARD": admin.board, "DJANGO_SETTINGS_MODULE": "settings"}
    if command == "django":
        pytest.importorskip("django.tasks", reason="Django 6 needs Python 3.12")
        options = {"TLS_CA": node.tls_ca, "TOKEN_FILE": "token"}
        backends = {"default": {"BACKEND": "jobboard.django.JobboardBackend", "QUEUES": [admin.board], "OPTIONS": options}}
        project.write("settings.py", f"SECRET_KEY = 'x'\nINSTALLED_APPS = ['jobboard.django', 'shop']\nTASKS = {backends}")
        project.write("shop/tasks.py", f"from django.tasks import task\n@task(queue_name='{admin.board}')\ndef one(): return 1")
        worker = project.start("-m", "django", "jobboard_worker", **variables)
        post = "import django; django.setup(); from shop.tasks import one; one.enqueue()"
    else:
        app = f"jobboard.App(tls_ca='{node.tls_ca}', token_file='token')"
        project.write("tasks.py", f"import jobboard\napp = {app}\n@app.task\ndef one(): return 1")
        worker = project.start("-m", "jobboard", "tasks", **variables)
        post = "import tasks; tasks.one.post()"
    wait_for(lambda: admin.explain_claim().waiting_claims)
    tokens.replace_and_revoke()
    assert project.start("-c", post, **variables).wait(TIMEOUT) == 0, project.output
    wait_for(lambda: admin.count("complete") or worker.poll() is not None)
    assert worker.poll() is None, project.output
