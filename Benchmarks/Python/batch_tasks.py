"""The tasks of Benchmarks/batches. Each call is one statement, which PostgreSQL commits before it answers."""

import threading
from typing import Any

import jobboard
import psycopg
from Comparison.systems import postgresql

app = jobboard.App("default")
BATCH = 500
_thread = threading.local()


def _execute(statement: str, *values: object) -> None:
    if not hasattr(_thread, "connection"):
        _thread.connection = psycopg.connect(postgresql.ADDRESS, autocommit=True)
    _thread.connection.execute(statement, values)


@app.task
def insert_one(number: int, text: str) -> None:
    _execute("insert into arrivals values (%s, %s)", number, text)


@app.task(batch=BATCH)
def insert_many(rows: list[dict[str, Any]]) -> None:
    columns = ([row[name] for row in rows] for name in ("number", "text"))
    _execute("insert into arrivals select * from unnest(%b::bigint[], %b::text[])", *columns)
