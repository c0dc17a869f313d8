import os

INSTALLED_APPS = ["jobboard.django"]
TASKS = {"default": {"BACKEND": "jobboard.django.JobboardBackend", "QUEUES": [os.environ["JOBBOARD_BOARD"]]}}
