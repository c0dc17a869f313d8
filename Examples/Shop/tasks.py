"""What the worker does for an order: it prices each item, then charges the total and ships."""

from decimal import Decimal

import jobboard
import services
from pydantic import BaseModel, Field

# With convert=True, arguments and results are converted to and from JSON by their annotations.
app = jobboard.App(convert=True)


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
        # A retry wouldn't help. This job goes to the trash, and so does the checkout that waits for it.
        raise jobboard.Reject(f"we don't sell {item.product}")
    return Line(item=item, amount=services.PRICES[item.product] * item.quantity)


@app.task(timeout=120, max_failures=8, backoff=jobboard.Backoff(first=5, longest=600))
def checkout(order: Order) -> Receipt:
    run = jobboard.current()
    # The parents are the order's price jobs, and their results are plain JSON.
    lines = [Line.model_validate(parent.result) for parent in run.parents()]
    total = sum((line.amount for line in lines), Decimal(0))

    # A step's result is stored with the job. If the job runs again, it gets that result without the call.
    payment = run.step("charge", lambda: services.charge(order.customer, total))
    parcel = run.step("ship", lambda: services.book_parcel(order.address))
    return Receipt(lines=lines, total=total, payment=payment, parcel=parcel)
