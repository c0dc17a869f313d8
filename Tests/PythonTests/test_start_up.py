"""A program imports only the parts of the package that it uses."""

import dataclasses
import pickle
import subprocess
import sys
from pathlib import Path

import jobboard
import pytest
from jobboard.models import Claim, JobLink, Step

_HEAVY = ["asyncio", "ssl", "tempfile", "concurrent.futures.thread"]


def python(code):
    """Without `site`, whose hooks may import anything."""
    command = [sys.executable, "-S", "-c", f"import os, sys\n{code}"]
    done = subprocess.run(command, cwd=Path(jobboard.__file__).parents[1], capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    return done.stdout.split()


@pytest.mark.parametrize(
    ("code", "unwanted"),
    [
        ("import jobboard", [*_HEAVY, "jobboard.errors", "typing", "dataclasses", "inspect", "logging", "json", "re", "socket"]),
        ("import jobboard; jobboard.Client('localhost')", [*_HEAVY, "pathlib", "jobboard._app", "jobboard._replay"]),
        ("import jobboard; jobboard.App()", [*_HEAVY, "subprocess", "jobboard._worker"]),
        ("import jobboard._cli", [*_HEAVY, "jobboard.models", "jobboard._core.calls"]),
    ],
    ids=["bare", "client", "app", "supervisor"],
)
def test_slow_modules_are_not_loaded(code, unwanted):
    assert {*python(f"{code}; print(*sys.modules)")} & {*unwanted} == set()


def test_every_name_is_listed_and_found():
    python("import jobboard; assert set(jobboard.__all__) <= set(dir(jobboard)); from jobboard import *")
    assert not hasattr(jobboard, "Unknown")


def test_a_client_has_loaded_tls_before_its_first_request():
    assert python("import jobboard; jobboard.Client('https://localhost'); print('ssl' in sys.modules)") == ["True"]


def test_models_compare_hash_and_print_like_any_dataclass():
    link = JobLink.from_json({"uuid": "u", "board": "b"})
    assert {link, JobLink(uuid="u", board="b"), pickle.loads(pickle.dumps(link))} == {link}
    assert link not in (dataclasses.replace(link, uuid="v"), Claim("b", "u", "w", 1), ("u", "b"))
    assert repr(link) == "JobLink(uuid='u', board='b')" and "secret" not in repr(Step.from_json({"value": "secret"}))
