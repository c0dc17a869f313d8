"""The Python packages still offer what each release offered."""

import tempfile
import unittest
from pathlib import Path

import pytest
import python_api
from releases import ROOT, SINCE_0_2, load

SAMPLE = {
    "pyproject.toml": """
[project]
name = "shop"
scripts = {shop-worker = "shop._cli:main"}
optional-dependencies = {fast = []}
entry-points.pytest11.shop = "shop.plugin"
""",
    "shop/__init__.py": """
from shop._client import Client
__all__ = ["Client"]
""",
    "shop/_client.py": """
from __future__ import annotations
from typing import TypedDict
from missing_library import Base, Unpack

class Options(TypedDict, total=False):
    delay: int

class Receipt:
    def wait(self): ...

class Client(Base):
    def __init__(self, url, board="default", *, timeout=10):
        self.url = url
    def __enter__(self): ...
    def post(self, name, /, **options: Unpack[Options]) -> Receipt: ...
    async def count(self, *states): ...
    def _send(self, body): ...
""",
    "shop/models.py": """
from dataclasses import dataclass
from typing import Literal
from shop._client import Receipt

State = Literal["NEW", "DONE"]

class Failed(ValueError):
    code = "failed"

@dataclass(frozen=True)
class Job:
    uuid: str
    tries: int = 0
""",
    "shop/plugin.py": """
import pytest

@pytest.fixture(scope="session")
def node(): ...
""",
    "shop/_cli.py": """
import argparse

def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("app")
    parser.add_argument("--level", choices=["info", "debug"], default="info")
    parser.add_argument("--board", action="append")
    parser.parse_args()
""",
}

# Each edit is a text in the sample and its replacement.
COMPATIBLE = [
    ('board="default", *, timeout=10', 'board="default", timeout=10.0, *, token=None'),
    ("self.url = url", "self._url = url\n    @property\n    def url(self): ..."),
    ("name, /,", "title, details=None, /,"),
    ("delay: int", "delay: int\n    group: str"),
    ("def _send(self, body)", "def close(self)"),
    ('__all__ = ["Client"]', 'from shop._client import Receipt\n__all__ = ["Client", "Receipt"]'),
    ("from shop._client import Receipt\n\nState", "from shop._client import Failed\n\nState"),
    ('class Failed(ValueError):\n    code = "failed"\n', ""),
    ("class Receipt:", 'class Failed(ValueError, KeyError):\n    code = "failed"\n\nclass Receipt:'),
    ('"NEW", "DONE"', '"NEW", "LATE", "DONE"'),
    ("tries: int = 0", "tries: int = 0\n    group: str = ''"),
    ("def node()", "def node(tmp_path_factory)"),
    ('"info", "debug"]', '"info", "debug", "error"]'),
    ('parser.add_argument("app")', 'parser.add_argument("--ttl")\n    parser.add_argument("app", nargs="?")'),
]
# The third text is the start of the expected complaint.
BREAKING = [
    ('__all__ = ["Client"]', "__all__ = []", "shop has the star"),
    ("def __enter__", "def _enter", "shop.Client.__enter__ is gone"),
    ("self.url = url", "self._url = url", "shop.Client.url is gone"),
    ("url, board=", "url, queue=", "shop.Client takes board in another way"),
    ("self, url, board=", "self, url, port=1, board=", "shop.Client takes board in another way"),
    ('board="default", *,', '*, board="default",', "shop.Client takes board in another way"),
    ("timeout=10", "timeout=20", "shop.Client has another default for timeout"),
    ("timeout=10", "timeout=10, token", "shop.Client requires token"),
    ("Client(Base)", "Client", "shop.Client has the bases"),
    ("async def count", "def count", "shop.Client.count has the kind function"),
    ("self, *states", "self", "shop.Client.count takes no states"),
    ("delay: int", "wait: int", "shop.Client.post takes delay in another way"),
    ("def wait", "def join", "shop.Client.post().wait is gone"),
    ("Failed(ValueError)", "Failed(Exception)", "shop.models.Failed has the bases"),
    ('code = "failed"', 'code = "broken"', "shop.models.Failed.code has the value"),
    ('"NEW", "DONE"', '"NEW"', "shop.models.State has the choices"),
    ("    tries: int = 0", "", "shop.models.Job.tries is gone"),
    ("tries: int = 0", "tries: int", "shop.models.Job has another default for tries"),
    ("frozen=True", "frozen=False", "shop.models.Job.__hash__ is gone"),
    ('@pytest.fixture(scope="session")', "", "shop.plugin.node has the kind function"),
    ('(scope="session")', "", "shop.plugin.node has the scope function"),
    ('"--level"', '"--log-level"', "shop-worker --level is gone"),
    ('"info", "debug"]', '"info"]', "shop-worker --level has the choices"),
    ('default="info"', 'default="debug"', "shop-worker --level has the default"),
    (', action="append"', "", "shop-worker --board has the repeats"),
    ('action="append"', 'action="append", required=True', "shop-worker requires --board"),
    ("{fast = []}", "{}", "pip install shop has the extras"),
    ("pytest11.shop", "pytest11.store", "entry point pytest11 shop is gone"),
]


def sample_listing(*edits):
    files = SAMPLE
    for old, new in edits:
        assert sum(text.count(old) for text in files.values()) == 1, old
        files = {name: text.replace(old, new) for name, text in files.items()}
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "project/shop").mkdir(parents=True)
        for name, text in files.items():
            Path(folder, "project", name).write_text(text)
        return python_api.listing(folder)


class PythonAPI(unittest.TestCase):
    def test_released_names_are_unchanged(self):
        today = python_api.listing(ROOT / "Clients")
        for release in SINCE_0_2:
            with self.subTest(release=release.name):
                released = load(release / "python.json.xz")
                for name in ("jobboard.AsyncClient.post", "jobboard-worker --ttl", "manage.py jobboard_worker --ttl"):
                    self.assertIn(name, released)
                self.assertEqual(list(python_api.breaks(released, today)), [])


@pytest.mark.long
class Comparison(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.released = python_api.promised(sample_listing())

    def test_additions_and_moved_definitions_pass(self):
        self.assertEqual(list(python_api.breaks(self.released, sample_listing(*COMPATIBLE))), [])

    def test_removals_and_incompatible_changes_fail(self):
        for old, new, complaint in BREAKING:
            with self.subTest(complaint=complaint):
                found = list(python_api.breaks(self.released, sample_listing((old, new))))
                self.assertTrue(any(line.startswith(complaint) for line in found), found)
