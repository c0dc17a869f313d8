"""A warning that replay returns instead of logging it."""

from typing import NamedTuple


class Notice(NamedTuple):
    #: other_child or older_code.
    subject: str
    #: For the log, with places for the job's name, its uuid and `argument`.
    template: str
    argument: str
