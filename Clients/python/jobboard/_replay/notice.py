"""A warning that replay returns instead of logging it."""

from typing import NamedTuple


class Notice(NamedTuple):
    #: As the transcripts call it.
    subject: str
    #: For the log, with places for the job's name, its uuid and `argument`.
    template: str
    argument: str
