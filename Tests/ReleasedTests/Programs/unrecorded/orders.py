"""A Django project in one file: `post` enqueues its orders, and `jobboard_worker` works on them."""

import sys
from collections.abc import Callable
from typing import Any

import django
import jobboard
from django.conf import settings
from django.core.management import execute_from_command_line

if not settings.configured:
    backend = {"BACKEND": "jobboard.django.JobboardBackend", "QUEUES": ["django"]}
    settings.configure(INSTALLED_APPS=["jobboard.django", "orders"], TASKS={"default": backend})
    django.setup()

from jobboard.django import task


class Declined(Exception):
    code = "expired"

    def __init__(self) -> None:
        super().__init__("declined")
        self.status = 402


def effect(case: str, name: str) -> Callable[[], str]:
    def run() -> str:
        with open("calls", "a") as calls:
            calls.write(f"django: {case} {name}\n")
        if name == "card":
            raise Declined
        return name

    return run


@task(queue_name="django")
def receipt() -> None:
    pass


@task(queue_name="django")
def order(case: str) -> Any:
    run, details = jobboard.current(), None
    run.step("reserve", effect(case, "reserve"))
    if case == "caught":
        try:
            run.step("card", effect(case, "card"))
        except Declined:
            run.step("invoice", effect(case, "invoice"))
    elif case == "kept":
        try:
            run.step("card", effect(case, "card"), keep_on=Declined)
        except jobboard.errors.StepFailed as error:
            details = error.details
    elif case == "post":
        receipt.enqueue()
    run.wait_for("vote")
    if case == "later":
        try:
            run.step("card", effect(case, "card"))
        except Declined:
            run.step("invoice", effect(case, "invoice"))
    run.step("ship", effect(case, "ship"))
    return details


if __name__ == "__main__":
    if sys.argv[1] == "post":
        import orders

        print(orders.order.enqueue(sys.argv[2]).id)
    else:
        execute_from_command_line()
