import json
import os
from array import array

import celery
import servers

# These would override the settings below, and send the tasks to a broker that is not the benchmark's.
for name in [name for name in os.environ if name.startswith("CELERY_")]:
    del os.environ[name]
app = celery.Celery()
# Like the other workers, it keeps a task until that has run.
app.conf.update(task_acks_late=True, broker_url=f"redis://127.0.0.1:{servers.REDIS_PORT}")
app.conf.update(json.loads(os.environ.get("BENCHMARK_SETTINGS", "{}")))


def _nothing(number: int) -> None:
    pass


def _recorded(number: int) -> None:
    with open(os.environ["BENCHMARK_RUNS"], "ab", buffering=0) as runs:
        runs.write(array("q", [number]))


nothing = app.task(_nothing, name="nothing")
recorded = app.task(_recorded, name="recorded")
