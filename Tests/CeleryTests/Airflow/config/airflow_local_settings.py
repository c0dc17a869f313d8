"""Airflow loads this into its processes. It notes each publish, and sends the signal that the file `fault` asks for.

A fan-out is published so quickly that a signal from outside could miss it.
"""

import json
import os
from contextlib import suppress
from pathlib import Path

from celery.signals import after_task_publish, before_task_publish

HOME = Path(os.environ["AIRFLOW_HOME"])


def note(event):
    with open(HOME / "publishes", "a") as publishes:
        publishes.write(f"{event}\n")


@before_task_publish.connect
def before(**_):
    note("try")
    with suppress(FileNotFoundError):
        fault = json.loads((HOME / "fault").read_text())
        if (HOME / "publishes").read_text().count("sent") >= fault["after"]:
            # Only one of the publishing processes gets past this.
            (HOME / "fault").unlink()
            os.kill(fault["pid"], fault["signal"])
            note("fault")


@after_task_publish.connect
def after(**_):
    note("sent")
