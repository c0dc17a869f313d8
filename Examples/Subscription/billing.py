"""Stand-ins for a payment provider and a mail service."""

#: The customers whose cards are declined, the customer of each payment by its key, and the mails.
declined: set[str] = set()
payments: dict[str, str] = {}
mails: list[tuple[str, str]] = []


class CardDeclined(Exception):
    pass


def charge(customer: str, key: str) -> None:
    if customer in declined:
        raise CardDeclined(f"the card of {customer} was declined")
    payments[key] = customer


def mail(customer: str, text: str) -> None:
    mails.append((customer, text))
