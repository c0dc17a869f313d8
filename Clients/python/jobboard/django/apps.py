from django.apps import AppConfig

# It notes what the process has before any app's `ready` runs.
from jobboard.django import _startup  # noqa: F401


class JobboardConfig(AppConfig):
    name = "jobboard.django"
    label = "jobboard"
