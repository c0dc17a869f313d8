"""A backend for `django.tasks`. Add "jobboard.django" to INSTALLED_APPS for `manage.py jobboard_worker`."""

from jobboard.django._task import JobboardTask, task
from jobboard.django.backend import JobboardBackend

__all__ = ["JobboardBackend", "JobboardTask", "task"]
