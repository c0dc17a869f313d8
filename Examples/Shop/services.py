"""Stand-ins for the systems that a real shop would call."""

import os
import time
from decimal import Decimal
from uuid import uuid4

PRICES = {"teapot": Decimal("24.90"), "cup": Decimal("4.35"), "tea": Decimal("7.10")}


def charge(customer: str, amount: Decimal) -> str:
    """Returns the payment's id. Each call adds a line to charges.txt."""
    payment = f"pay-{uuid4().hex[:8]}"
    with open("charges.txt", "a") as charges:
        print(payment, customer, amount, file=charges)
    return payment


def refund(payment: str, customer: str) -> None:
    with open("charges.txt", "a") as charges:
        print(payment, customer, "refunded", file=charges)


def book_parcel(address: str) -> str:
    """Returns the tracking number. The carrier is slow, which leaves you time to kill the worker."""
    print(f"booking a parcel to {address}")
    time.sleep(float(os.environ.get("CARRIER_SECONDS", "15")))
    return f"parcel-{uuid4().hex[:8]}"
