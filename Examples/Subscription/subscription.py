"""A monthly subscription as one job, which lives until it is cancelled or stays unpaid."""

from functools import partial

import billing
import jobboard
from jobboard import Sleep, WaitFor
from jobboard.errors import StepFailed

app = jobboard.App()
CHARGES = 3


def collect(customer: str, month: int) -> bool:
    """Reminds the customer of a declined card, and tries again after three days or when there is a new one."""
    run = jobboard.current()
    for number in range(1, CHARGES + 1):
        # The provider charges once for each key, also if a step is cut off and runs again.
        key = f"{run.job.uuid}:{month}:{number}"
        try:
            run.step(f"charge {number}", partial(billing.charge, customer, key), reject_on=billing.CardDeclined, backoff="10m")
            return True
        except StepFailed:
            if number < CHARGES:
                run.step(f"remind {number}", lambda: billing.mail(customer, "Please check your card"))
                run.first("grace", WaitFor("new card"), Sleep("3d"))
    return False


@app.task
def subscription(customer: str, month: int = 1) -> str:
    run = jobboard.current()
    if not collect(customer, month):
        return f"unpaid in month {month}"
    index, _ = run.first("month", WaitFor("cancel"), Sleep("30d"))
    if index == 0:
        run.step("goodbye", lambda: billing.mail(customer, "Sorry to see you go"))
        return f"cancelled in month {month}"
    # Each month starts without the steps of the last.
    run.continue_with(customer, month + 1)
