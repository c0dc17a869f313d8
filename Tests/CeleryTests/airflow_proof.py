"""Airflow with the settings and commands of Docs/Celery.md, while the leader is killed and while it is frozen.

`Scripts/check-python airflow` runs it. After a failure, it keeps Airflow's folder with the logs.
"""

import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack, closing, suppress
from pathlib import Path
from urllib.request import ProxyHandler, build_opener

import psycopg2
from jobboard import Client
from jobboard._nodes import Failure, ending, free_port, inherited_environment, wait_for
from jobboard.testing import LocalCluster

HERE = Path(__file__).resolve().parent
SECTION = (HERE.parents[1] / "Docs/Celery.md").read_text().split("\n## Airflow\n")[1].split("\n## ")[0]
SETTINGS, COMMANDS = (block.splitlines() for block in re.findall(r"```sh\n(.*?)```", SECTION, re.DOTALL))
BOARD = re.search(r"the board `(.*?)`", SECTION)[1]
FAN_OUT = 12
TASKS = sorted(["first", "last", *(f"part_{number}" for number in range(FAN_OUT))])
#: Seconds. Airflow starts slowly on a busy machine.
TIMEOUT = 900


def start_postgres(stack):
    """Returns the address of a private database."""
    programs = max(Path("/usr/lib/postgresql").glob("*/bin/initdb")).parent
    folder, port = stack.enter_context(tempfile.TemporaryDirectory(prefix="postgres-")), free_port(stack)
    # It refuses to run as root.
    options = {"user": None if os.getuid() else "postgres", "cwd": folder, "stdout": subprocess.DEVNULL, "check": True}
    shutil.chown(folder, options["user"] or os.getuid())
    subprocess.run([programs / "initdb", "-D", "data", "-U", "airflow", "-A", "trust", "-E", "UTF8", "--no-sync"], **options)
    control = [programs / "pg_ctl", "-D", "data", "-l", "log", "-t", str(TIMEOUT)]
    subprocess.run([*control, "-o", f"-h 127.0.0.1 -p {port} -k {folder} -F", "start"], **options)
    stack.callback(subprocess.run, [*control, "-m", "immediate", "stop"], **options)
    return f"airflow@127.0.0.1:{port}/postgres"


def settings_of_page(cluster):
    nodes = ",".join(url.partition("://")[2] for url in cluster.urls)
    lines = (line.replace("node1:7301,node2:7301,node3:7301", nodes) for line in SETTINGS)
    return dict(shlex.split(line, comments=True)[1].split("=", 1) for line in lines)


def small_installation(home, database, port):
    """Few processes, all on loopback. Nothing here concerns the broker or Airflow's timeouts for it."""
    settings = {
        "DATABASE__SQL_ALCHEMY_CONN": f"postgresql+psycopg2://{database}",
        "CORE__LOAD_EXAMPLES": False,
        "CORE__DAGS_ARE_PAUSED_AT_CREATION": False,
        "CORE__HOSTNAME_CALLABLE": "socket.gethostname",
        "CORE__DAGBAG_IMPORT_TIMEOUT": TIMEOUT,
        "API__HOST": "127.0.0.1",
        "API__PORT": port,
        "API__BASE_URL": f"http://127.0.0.1:{port}",
        "API__WORKERS": 1,
        "API_AUTH__JWT_SECRET": os.urandom(64).hex(),
        "DAG_PROCESSOR__PARSING_PROCESSES": 1,
        "DAG_PROCESSOR__MIN_FILE_PROCESS_INTERVAL": 3600,
        "DAG_PROCESSOR__DAG_FILE_PROCESSOR_TIMEOUT": TIMEOUT,
        "CELERY__WORKER_CONCURRENCY": 2,
        # As on a larger machine: the scheduler publishes a single task itself, and forks new processes for each batch.
        "CELERY__SYNC_PARALLELISM": 2,
        "METRICS__OTEL_ON": False,
        "METRICS__STATSD_ON": False,
        "TRACES__OTEL_ON": False,
    }
    variables = {"AIRFLOW_HOME": str(home), "FAN_OUT": str(FAN_OUT), "C_FORCE_ROOT": "1", "no_proxy": "*", "DO_NOT_TRACK": "1"}
    return variables | {f"AIRFLOW__{name}": str(value) for name, value in settings.items()}


class Airflow:
    def __init__(self, stack, home, cluster):
        self.home, self._stack, self._services = home, stack, {}
        shutil.copytree(HERE / "Airflow", home, dirs_exist_ok=True)
        database, self._port = start_postgres(stack), free_port(stack)
        inherited = {name: value for name, value in inherited_environment().items() if not name.startswith("AIRFLOW")}
        self._environment = inherited | small_installation(home, database, self._port) | settings_of_page(cluster)
        self._environment["PATH"] = f"{Path(sys.executable).parent}:{os.environ['PATH']}"
        self._database = stack.enter_context(closing(psycopg2.connect(f"postgresql://{database}")))
        self._database.autocommit = True

    def start(self):
        for line in COMMANDS:
            # The servers of logs would listen on every address.
            self.run(re.sub(r"(scheduler|worker) &$", r"\1 --skip-serve-logs &", line))
        self.wait(self._serves, "the API server")
        self.wait(lambda: " ready." in self.log("celery"), "the worker")
        self.wait(lambda: self.query("select 1 from serialized_dag"), "the DAG")

    def run(self, line):
        words = shlex.split(line.removesuffix("&"))
        with open(self.home / f"{words[1]}.log", "a") as log:
            streams = {"stdin": subprocess.DEVNULL, "stdout": log, "stderr": log}
            process = subprocess.Popen(words, cwd=self.home, env=self._environment, start_new_session=True, **streams)
        self._stack.callback(_end, process)
        if line.endswith("&"):
            self._services[words[1]] = process
        elif process.wait(TIMEOUT):
            raise Failure(f"{line} failed:\n{ending(self.log(words[1]))}")

    def log(self, name):
        return (self.home / f"{name}.log").read_text(errors="replace")

    def query(self, text, *arguments):
        with self._database.cursor() as cursor:
            cursor.execute(text, arguments)
            return cursor.fetchall()

    def wait(self, condition, what):
        def is_met():
            for name, process in self._services.items():
                if process.poll() is not None:
                    raise Failure(f"airflow {name} has exited:\n{ending(self.log(name))}")
            # Less often than `wait_for` would ask, since Airflow needs the processor.
            return condition() or time.sleep(0.5)

        return wait_for(is_met, what, TIMEOUT)

    def _serves(self):
        with suppress(OSError), build_opener(ProxyHandler({})).open(f"http://127.0.0.1:{self._port}/execution/health"):
            return True
        return False


def _end(process):
    if process.returncode is None:
        with suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        process.wait()


def expect(is_true, problem):
    if not is_true:
        raise Failure(problem)


def run_with_fault(airflow, cluster, run, fault):
    began, leader, publishes = time.monotonic(), cluster.leader(), airflow.home / "publishes"
    publishes.write_text("")
    (airflow.home / "fault").write_text(json.dumps({"pid": cluster.processes[leader].pid, "signal": fault, "after": 4}))
    airflow.run(f"airflow dags trigger fan_out --run-id {run}")
    airflow.wait(lambda: airflow.query("select 1 from dag_run where run_id = %s and end_date is not null", run), "the run's end")

    tasks = airflow.query("select task_id, state, try_number from task_instance where run_id = %s", run)
    expect(sorted(tasks) == [(task, "success", 1) for task in TASKS], f"{run}: not all succeeded on their first try: {tasks}")
    before, _, after = publishes.read_text().partition("fault")
    sent = before.count("sent"), after.count("sent")
    expect(min(sent) > 1, f"{run}: the fault missed the fan-out, with {sent[0]} publishes before it and {sent[1]} after it")
    with Client([url for node, url in enumerate(cluster.urls, 1) if node != leader], BOARD) as board:
        # A publish that Airflow has interrupted may have left a second message, which must start nothing.
        airflow.wait(lambda: not board.count(), "an empty board")
        ids = airflow.query("select external_executor_id from task_instance where run_id = %s", run)
        messages = [len(list(board.jobs(tag=f"id:{each}", state="COMPLETE"))) for (each,) in ids]
    expect(all(messages), f"{run}: some tasks didn't pass through the board {BOARD}")
    starts = (airflow.home / f"{run}.starts").read_text().split()
    expect(sorted(starts) == TASKS, f"{run}: not all ran exactly once: {starts}")
    print(
        f"leader {run} after {sent[0]} of {len(TASKS)} publishes: each task ran once, on its first try "
        f"({(before + after).count('try') - sum(sent)} publishes interrupted, {sum(messages)} messages, "
        f"{time.monotonic() - began:.0f} s)",
        flush=True,
    )
    return leader


def main():
    began, home = time.monotonic(), Path(tempfile.mkdtemp(prefix="airflow-"))
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    try:
        with LocalCluster(3, os.environ["JOBBOARD"]) as cluster, ExitStack() as stack:
            airflow = Airflow(stack, home, cluster)
            airflow.start()
            print(f"Airflow started in {time.monotonic() - began:.0f} s", flush=True)
            cluster.kill(run_with_fault(airflow, cluster, "killed", signal.SIGKILL))
            cluster.start()
            run_with_fault(airflow, cluster, "frozen", signal.SIGSTOP)
    except Failure as failure:
        sys.exit(f"{failure}\nAirflow's logs are in {home}")
    shutil.rmtree(home)
    print(f"{2 * len(TASKS)} tasks ran once, on their first try, with a killed and a frozen leader")


if __name__ == "__main__":
    main()
