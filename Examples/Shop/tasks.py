"""What the worker does for an order: it prices the items, charges the total, waits for approval and ships."""

import os
from decimal import Decimal

import jobboard
import services
from pydantic import BaseModel, Field

# With convert=True, arguments and results are converted to and from JSON by their annotations.
app = jobboard.App(convert=True)
APPROVAL_ABOVE = 50
APPROVAL_DEADLINE = os.environ.get("APPROVAL_DEADLINE", "3d")


class Item(BaseModel):
    product: str
    quantity: int = Field(gt=0)


class Order(BaseModel):
    customer: str
    address: str
    items: list[Item] = Field(min_length=1, max_length=100)


class Line(BaseModel):
    item: Item
    amount: Decimal


class Receipt(BaseModel):
    lines: list[Line]
    total: Decimal
    payment: str
    parcel: str


@app.task(timeout=10)
def price(item: Item) -> Line:
    if item.product not in services.PRICES:
        # A retry wouldn't help. This job goes to the trash, and so does the checkout that called it.
        raise jobboard.Reject(f"we don't sell {item.product}")
    return Line(item=item, amount=services.PRICES[item.product] * item.quantity)


@app.task(timeout=60)
def refund(order: Order) -> None:
    """The cluster posts this when a checkout is trashed for any cause, even if its worker has died."""
    run = jobboard.current()
    (trashed,) = run.parents()
    if payment := next((step.value for step in trashed.steps if step.name == "charge"), None):
        run.step("refund", lambda: services.refund(payment, order.customer))


@app.task(timeout=120, max_failures=8, backoff=jobboard.Backoff(first=5, longest=600), on_trash=refund)
def checkout(order: Order) -> Receipt:
    run = jobboard.current()
    # Each item gets its own job. This one holds no worker until they have ended, and then runs again from the top.
    lines: list[Line] = run.call_all("price", [price.job(item) for item in order.items])
    total = sum((line.amount for line in lines), Decimal(0))

    # A step's result is stored with the job. If the job runs again, it gets that result without the call.
    # A step that fails is tried again by the task's rules, and its last error trashes the job.
    payment = run.step("charge", lambda: services.charge(order.customer, total))

    if total > APPROVAL_ABOVE:
        try:
            is_approved = run.wait_for("approval", timeout=APPROVAL_DEADLINE)
        except TimeoutError:
            raise jobboard.Reject("the order was not approved in time") from None
        if not is_approved:
            raise jobboard.Reject("the order was declined")

    parcel = run.step("ship", lambda: services.book_parcel(order.address))
    return Receipt(lines=lines, total=total, payment=payment, parcel=parcel)
