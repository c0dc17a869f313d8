"""Has the workers of 0.6.0 leave jobs suspended without `strict`, so that their steps' errors were not recorded.

The stored cluster `unrecorded` has those of each library's conformance driver, of a Django project, of a script, and of a
TypeScript worker. Each job waits for a signal. Later releases have no such workers.
"""

import shutil
import sys
from pathlib import Path
from typing import Any

from Conformance.board import Board, do, job
from Conformance.driver import LANGUAGES, Driver
from Harness.cluster import Cluster
from record_languages import drivers, labelled
from record_programs import CLOCK
from record_stored import Writer, put_clock_ahead
from releases import save
from stored_unrecorded import BOARD, CASES, SIGNAL, start_worker, variables

RESERVE, INVOICE, SHIP = (labelled("step", name) for name in ("reserve", "invoice", "ship"))
VOTE = labelled("wait", SIGNAL, signal=SIGNAL)
DECLINED = {"flaky": 1000, "attempts": 1}


def twins(*signals: str) -> dict[str, Any]:
    """Concurrent waits of one name."""
    return labelled("parallel", "both", branches=[[do("wait", SIGNAL, at=f"{n} {s}", signal=s)] for n, s in enumerate(signals)])


PROGRAMS = {
    "caught": [RESERVE, labelled("step", "card", **DECLINED, catch=[INVOICE]), VOTE, SHIP],
    "caught first": [labelled("step", "card", **DECLINED, catch=[VOTE]), SHIP],
    "kept": [RESERVE, labelled("step", "card", keep=True, catch=[INVOICE]), VOTE, SHIP],
    "later": [RESERVE, VOTE, labelled("step", "card", **DECLINED), SHIP],
    "twins": [RESERVE, twins(SIGNAL, "veto"), SHIP],
    "equal twins": [RESERVE, twins(SIGNAL, SIGNAL), SHIP],
    "post": [RESERVE, labelled("post", "receipt", job={"at": "receipt", "body": []}), VOTE, SHIP],
    "odd name": [RESERVE, VOTE, labelled("step", "tab\there"), SHIP],
}


def is_suspended(found: dict[str, Any]) -> bool:
    return "suspended" in found and found["state"] == "UNCLAIMED"


def record(program: Path, sources: Path, folder: Path) -> None:
    released, waiting = drivers(program, sources), {}
    files = sorted(Path(__file__).parent.glob("Programs/unrecorded/orders.*"))

    def note(name: str, board: Board, uuid: str) -> None:
        assert "strict" not in board.until(uuid, is_suspended, "the suspension")
        waiting[name] = {"board": board.name, "uuid": uuid, "steps": list(board.steps(uuid))}

    with Cluster(program) as cluster:
        put_clock_ahead(cluster, CLOCK)
        board = Board(cluster.start(), BOARD)
        for language in LANGUAGES:
            with Driver(language, board, **released[language]) as worker:
                worker.work()
                for case, body in PROGRAMS.items():
                    note(f"{language}: {case}", board, worker.post(job("program", at=case, body=body)))
                worker.stop()
        for file in files:
            shutil.copy(file, cluster.folder)
        for name, cases in CASES.items():
            board, process = Board(cluster, name), start_worker(name, cluster, sources)
            for case in cases:
                if name == "django":
                    posted = cluster.run(["orders.py", "post", case], sys.executable, variables=variables(cluster, sources))
                    uuid = posted.stdout.strip()[-36:]
                else:
                    uuid = board.post({"name": "order", "details": case})
                note(f"{name}: {case}", board, uuid)
            process.terminate()
            process.wait()
        Writer(cluster).store(folder / "unrecorded.tar.xz", [1], *(file.name for file in files), "calls")
    save(folder / "unrecorded.expected.json.xz", waiting)
