"""Compares an answer with a recorded one, in which placeholders stand for the values that differ from run to run."""

import re
import time
from datetime import datetime

_TIME = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z")
_MARK = r"\$retry#parts:#calls:\w+"
_TYPES = {str: "<string>", int: "<number>", float: "<number>"}
# Text for people, which any release may reword, and values that no run repeats.
_ALWAYS_VARIES = {"message", "detail", "title", "text", "summary", "request_id", "silent_ms", "expires_in_ms"}
# Null until the node has run long enough to measure it.
_MEASURED_LATER = {"commit_p99_ms"}
# Omitted until the first finished jobs have reached the disk.
_STORED_LATER = {"finished_since"}
#: The differences that the changelog lists: the first release's keys in the command line's output, and the rules of scripts. And
#: once a cluster has left format 3, it no longer says why a job below a floor is not found. The mark of a call takes a number.
LISTED = re.compile(
    r"""(watch|history|log)\ .*\]\.who\ is\ missing
    | status\ .*\.(mended_blocks|mended_snapshots|waits_for|state_digest|room|cluster_room)\ is\ missing
    | (extend|abandon)\ .*\]\.details\ is\ None,
    | consume\ .*\]\.result\ is\ None,
    | step\ run\ .*--keep-error\ .*\.out\ is\ \[\{'type':\ 'CommandFailed'
    | work\ .*\.steps_version\ is\ 3,\ recorded\ 2
    | (claim|steps|list)\ .*--board\ (orders|loops):\ .*\]\.(order|race)\ is\ \d+,
    | history\ \S+039\ --board\ loops:\ .*\.(position|cursor)\ is
    | .*explain.*\.reasons\ is\ .*'descendant_unclaimed'
    | GET\ /v1/boards/\w+-floor/.*\.error\.reason\ is\ missing""",
    re.VERBOSE,
)


def relative_time(seconds):
    """A placeholder for a time that is a whole number of hours from now, give or take the length of a test run."""
    hours = (seconds - time.time()) / 3600
    return f"<now+{round(hours)}h>" if -0.25 < hours < 1000 and abs(hours - round(hours)) < 0.25 else None


def _time_placeholder(value):
    if isinstance(value, str) and _TIME.fullmatch(value):
        return relative_time(datetime.strptime(value, "%Y-%m-%dT%H:%M:%S.%f%z").timestamp())
    return None


def masked(value, varies, key=None):
    """Puts placeholders for times, prose, and the values of the keys in `varies`, which may also name a whole type."""
    if f"{key}?" in varies:
        return "<any>"
    if isinstance(value, dict):
        return {name: masked(item, varies, name) for name, item in value.items()}
    if isinstance(value, list):
        return [masked(item, varies, key) for item in value]
    if "<any>" in varies:
        return "<any>"
    kind = _TYPES.get(type(value))
    if kind and (key in varies or key in _ALWAYS_VARIES or kind in varies):
        return kind
    return _time_placeholder(value) or value


def _without_marks(value):
    """The changelog lists the internal step that a call of children now adds, and that events name too."""
    if isinstance(value, str):
        return re.sub(f", {_MARK}", "", value)
    if not isinstance(value, list):
        return value
    return [item for item in value if not (isinstance(item, dict) and re.match(_MARK, str(item.get("step") or item.get("name"))))]


def differences(recorded, actual, path=""):
    """Yields a line for each difference. Objects may have more keys than were recorded."""
    actual = _without_marks(actual)
    if isinstance(recorded, dict) and isinstance(actual, dict):
        for key, item in recorded.items():
            if key in _MEASURED_LATER and isinstance(actual.get(key, ""), int | float | None):
                continue
            if key in actual:
                yield from differences(item, actual[key], f"{path}.{key}")
            elif key not in _STORED_LATER:
                yield f"{path}.{key} is missing"
    elif isinstance(recorded, list) and isinstance(actual, list) and len(recorded) == len(actual):
        for index, pair in enumerate(zip(recorded, actual, strict=True)):
            yield from differences(*pair, f"{path}[{index}]")
    elif not _matches(recorded, actual):
        yield f"{path} is {actual!r:.600}, recorded {recorded!r:.600}"


def _matches(recorded, actual):
    if isinstance(recorded, str) and recorded in ("<any>", _TYPES.get(type(actual)), _time_placeholder(actual)):
        return True
    return type(recorded) is type(actual) and recorded == actual
