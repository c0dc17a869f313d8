from django.apps import AppConfig
from jobboard._worker import processes

# Before any app's `ready` opens files, which `jobboard_worker` must not pass on.
processes.inherited()


class JobboardConfig(AppConfig):
    name = "jobboard.django"
    label = "jobboard"
