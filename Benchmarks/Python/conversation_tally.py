"""Compares the messages that were acknowledged with those that the chats have in their results."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Sequence
from dataclasses import dataclass
from itertools import pairwise


@dataclass(frozen=True)
class Chat:
    """A complete job."""

    uuid: str
    key: str | None
    messages: list[int]


@dataclass(frozen=True)
class Tally:
    lost: int
    #: Receipts beyond one for each message that was sent.
    doubled: int
    #: Messages that a job with the same key has received right after a later one.
    out_of_order: int
    #: Jobs whose first message was sent to another job.
    successors: int


def tally(recipients: Sequence[str], chats: Sequence[Chat]) -> Tally:
    """Messages are numbered from 0, and `recipients` has the job that each was sent to. `chats` are in posting order."""
    by_key: dict[str | None, list[int]] = defaultdict(list)
    for chat in chats:
        by_key[chat.key] += chat.messages
    sent, received = Counter(range(len(recipients))), Counter(message for chat in chats for message in chat.messages)
    return Tally(
        lost=(sent - received).total(),
        doubled=(received - sent).total(),
        out_of_order=sum(one > other for messages in by_key.values() for one, other in pairwise(messages)),
        successors=sum(recipients[first] != chat.uuid for chat in chats for first in chat.messages[:1] if first in sent),
    )
