from django.apps import AppConfig


class JobboardConfig(AppConfig):
    name = "jobboard.django"
    label = "jobboard"
