import celery
import servers

app = celery.Celery(broker=f"redis://127.0.0.1:{servers.REDIS_PORT}")
# Like the other workers, it keeps a task until that has run.
app.conf.task_acks_late = True


def _nothing(number: int) -> None:
    pass


nothing = app.task(_nothing, name="nothing")
