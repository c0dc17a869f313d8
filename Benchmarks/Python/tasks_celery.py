import os

import celery

app = celery.Celery(broker=os.environ.get("BENCHMARK_BROKER"))
# Like the other workers, it keeps a task until that has run.
app.conf.task_acks_late = True


def _nothing(number: int) -> None:
    pass


nothing = app.task(_nothing, name="nothing")
