"""The code of Docs/PythonFrameworks.md, and Examples/Shop."""

import json
import os
import re
import shlex
import shutil
import sqlite3
import sys
from contextlib import closing, suppress
from pathlib import Path
from uuid import uuid4

import httpx
import pytest
from jobboard._nodes import TIMEOUT, free_port, wait_for

pytestmark = pytest.mark.long

ROOT = Path(__file__).resolve().parents[2]
PAGE = (ROOT / "Docs/PythonFrameworks.md").read_text()
TASKS = """
    import jobboard

    app = jobboard.App()

    @app.task
    def welcome(email):
        return f"sent to {email}"
"""


def blocks(text):
    return re.findall(r"^```\w+\n(.*?)^```", text, re.M | re.S)


def code(heading):
    return blocks(PAGE.partition(f"\n## {heading}\n")[2].partition("\n## ")[0])


def is_running(pid):
    with suppress(OSError):
        return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] != "Z"
    return False


@pytest.mark.proof
def test_the_setup_of_opentelemetry_and_sentry(project, direct):
    project.write("tasks.py", TASKS)
    project.write("observed.py", "".join([*code("OpenTelemetry"), *code("Sentry"), "from tasks import app"]))
    job = direct.post("welcome", {"email": "ada"})
    status, output = project.run("-m", "jobboard", "observed:app", "--until-idle", "0", SENTRY_DSN="")
    assert status == 0 and f'"messaging.message.id": "{job.uuid}"' in output, output


def test_the_outbox_posts_one_job_for_a_commit_and_none_for_a_rollback(project, direct):
    outbox, transaction = code("Posting in a database transaction")
    project.write("tasks.py", TASKS)
    project.write("outbox.py", outbox)
    start = "import os, sqlite3\nfrom outbox import *\nfrom tasks import welcome\ndb = sqlite3.connect('db')\n"
    tables = "db.execute(SCHEMA)\ndb.execute('CREATE TABLE users (email)')\n"
    assert project.run("-c", f"{start}{tables}email = 'bob'\n{transaction}    raise SystemExit(3)") == (3, "")
    assert project.run("-c", f"{start}email = 'ada'\n{transaction}") == (0, "")

    crash = "db.set_trace_callback(lambda statement: statement.startswith('DELETE') and os._exit(4))\n"
    for _ in range(2):
        assert project.run("-c", f"{start}{crash}relay(db)") == (4, "")
        (job,) = direct.jobs()
    assert job.details == {"email": "ada"}
    direct.cancel(job)
    direct.purge(job)
    assert project.run("-c", f"{start}relay(db)") == (0, "")
    with closing(sqlite3.connect(project.folder / "db")) as db:
        assert direct.count() == 0 and not db.execute("SELECT * FROM outbox").fetchall()


def test_fastapi_posts_and_reports_and_closes(project, job_board):
    program = """
        import uuid, jobboard
        from fastapi.testclient import TestClient
        from web import api, app

        with TestClient(api) as http:
            route = "/jobs/" + http.post("/welcome", params={"email": "ada"}).json()["uuid"]
            assert http.get(route).json() == {"state": "UNCLAIMED", "result": None}
            jobboard.Worker(app, until_idle=0).run()
            assert http.get(route).json() == {"state": "COMPLETE", "result": "sent to ada"}
            assert [http.get(f"/jobs/{each}").status_code for each in (uuid.uuid4(), "nonsense")] == [404, 422]
    """
    project.write("tasks.py", TASKS)
    project.write("web.py", code("FastAPI")[0])
    project.write("program.py", program)
    status, output = project.run("-W", "always::ResourceWarning", "program.py")
    assert status == 0 and "unclosed" not in output.lower(), output


@pytest.mark.proof
def test_watchfiles_restarts_a_busy_worker_and_leaves_no_process(project, direct):
    tasks = """
        import os, subprocess, jobboard

        app = jobboard.App()

        @app.task
        def hang():
            program = subprocess.Popen(["sleep", "3600"])
            jobboard.current().progress([os.getppid(), os.getpid(), program.pid])
            program.wait()
    """
    project.write("tasks.py", tasks)
    job = direct.post("hang")
    path = os.pathsep.join([str(Path(sys.executable).parent), os.environ["PATH"]])
    watcher = project.start("-m", *shlex.split(code("Reloading in development")[0]), PATH=path)
    try:
        first = wait_for(lambda: direct.get(job).progress)
        project.write("tasks.py", tasks.replace("program.pid]", "program.pid, 'new']"))
        *second, _ = wait_for(lambda: "new" in (progress := direct.get(job).progress or ()) and progress)
        assert not any(map(is_running, first)) and all(map(is_running, second))
    finally:
        watcher.terminate()
        watcher.wait(TIMEOUT)
    assert not any(map(is_running, second)) and "SIGKILL" not in project.output, project.output
    job = direct.get(job)
    assert (job.state, job.claims, job.failures, job.lost_claims) == ("UNCLAIMED", 2, 0, 0)


def test_the_shop_charges_once_despite_kill_9_and_refunds_what_is_not_approved(project, direct):
    shutil.copytree(ROOT / "Examples/Shop", project.folder, dirs_exist_ok=True, ignore=shutil.ignore_patterns("charges.txt"))
    commands, curl, approve = blocks((project.folder / "README.md").read_text())
    web, worker = (shlex.split(line) for line in commands.splitlines())
    work = ("-m", "jobboard", *worker[1:], "--ttl", "10s")
    order, port = json.loads(shlex.split(curl)[-1]), free_port()
    project.start("-m", *web, "--port", str(port))
    doomed = project.start(*work, CARRIER_SECONDS="3600")
    wait_for(lambda: "Uvicorn running" in project.output)

    def ledger(customer):
        lines = map(str.split, (project.folder / "charges.txt").read_text().splitlines())
        return [(payment, what) for payment, who, what in lines if who == customer]

    with httpx.Client(base_url=f"http://127.0.0.1:{port}", timeout=TIMEOUT, trust_env=False) as http:

        def place(**changes):
            return http.post("/orders", json=order | changes).json()["id"]

        def reaches(uuid, state):
            return wait_for(lambda: (status := http.get(f"/orders/{uuid}").json())["state"] == state and status, state)

        def decide(uuid, decision):
            return http.post(f"/orders/{uuid}/approval", json=decision).status_code

        placed, declined = place(), place(customer="bob")
        for uuid, decision in [(placed, json.loads(shlex.split(approve)[-1])), (declined, {"approved": False})]:
            reaches(uuid, "needs_approval")
            assert decide(uuid, decision) == 202
        wait_for(lambda: "booking a parcel" in project.output)
        wait_for(lambda: list(direct.jobs(name="refund", state="complete")))
        doomed.kill()
        project.start(*work, CARRIER_SECONDS="0", APPROVAL_DEADLINE="0.1s")
        reaches(place(customer="cy"), "failed")
        reaches(place(customer="di", items=[*order["items"], {"product": "kettle", "quantity": 1}]), "failed")
        reaches(place(customer="ed", items=order["items"][:1]), "shipped")
        receipt = reaches(placed, "shipped")["receipt"]
        reaches(declined, "failed")
        assert [decide(uuid, {"approved": True}) for uuid in (placed, declined, uuid4())] == [409, 409, 404]
        assert http.get(f"/orders/{uuid4()}").status_code == 404
    wait_for(lambda: not direct.count())
    assert [line["amount"] for line in receipt["lines"]] == ["24.90", "26.10"] and receipt["total"] == "51.00"
    assert ledger("ada") == [(receipt["payment"], "51.00")]
    for customer in ("bob", "cy"):
        (payment, amount), refund = ledger(customer)
        assert (amount, refund) == ("51.00", (payment, "refunded"))
    assert not ledger("di") and [amount for _, amount in ledger("ed")] == ["24.90"]
    assert project.output.count("booking a parcel") >= 3
