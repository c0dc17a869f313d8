"""The commands that change an access file keep what people have written in it."""

import json
import re

import pytest
from secure import Cluster

SALT = '"salt": "0123456789abcdef"'
COMMENTED = f"""// Ask Ann, before any change.
{{"principals": [
  # the shop, "since" 2020 ]
  {{"name": "shop", "roles": ["post"], {SALT} /* no tokens, yet */}}, // first
  {{
    "name": "mailers", "roles": ["work"], {SALT},
    "tokens": [
      {{"sha256": "{"a" * 64}"}}, // on mail-1
    ],
  }} // last, without a comma
]}}
"""


@pytest.mark.parametrize("line_end", ["\n", "\r\n"])
def test_comments_stay(line_end: str) -> None:
    with Cluster(1) as cluster:
        file = cluster.folder / "access.json"
        file.write_bytes(COMMENTED.replace("\n", line_end).encode())
        for name in ("shop", "mailers"):
            cluster.token(name)
        cluster.token("new", "--roles", "read")
        cluster.revoke("mailers", "--id", "a" * 8)
        rows = json.loads(cluster.output("tokens", "list", "--access-file", "access.json", "-o", "json"))
        assert [(row["name"], row["id"] not in (None, "a" * 8)) for row in rows] == [
            (name, True) for name in ("shop", "mailers", "new")
        ]
        cluster.revoke("new")
        comments = re.compile(r"(?://|#).*|/\*.*\*/")
        assert comments.findall(file.read_text()) == comments.findall(COMMENTED)


def test_plain_json_stays_plain() -> None:
    with Cluster(1) as cluster:
        file = cluster.folder / "access.json"
        before = file.read_text()
        for name in ("a", "b", "b", "c"):
            cluster.token(name, "--roles", "read")
        for name in ("b", "c", "a"):
            assert name in [entry["name"] for entry in json.loads(file.read_text())["principals"]]
            cluster.revoke(name)
        assert file.read_text() == before
