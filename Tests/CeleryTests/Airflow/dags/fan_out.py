"""One task, many that depend on it, and one that depends on those. Each notes its start in the file RUN.starts."""

import os
from pathlib import Path

from airflow.sdk import dag, task


@task
def note(ti=None):
    with open(Path(os.environ["AIRFLOW_HOME"], f"{ti.run_id}.starts"), "a") as starts:
        starts.write(f"{ti.task_id}\n")


@dag
def fan_out():
    parts = [note.override(task_id=f"part_{number}")() for number in range(int(os.environ["FAN_OUT"]))]
    note.override(task_id="first")() >> parts >> note.override(task_id="last")()


fan_out()
