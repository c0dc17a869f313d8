"""Reads the jobs and events in a node's binary answers as a release does, which skips the fields that it doesn't know."""

import re

_FLOW, _WORKFLOW = 1 << 22, 1 << 14
# A job's length, and four bytes of flags that announce flow fields.
_JOB = re.compile(rb"(?s)..\0\0[\x80-\xff]{3}[\x02\x03\x06\x07\x0a\x0b\x0e\x0f\x12\x13\x16\x17\x1a\x1b\x1e\x1f]")
# The same with the flags of format 6 for the start of a claim, and then a state and a priority.
_CLAIMED = re.compile(rb"(?s)..\0\0[\x80-\xff]{3}(?:[\x40-\x7f]|[\xc0-\xff]\x01)[\0-\4][\0-\4]")
_HAS_START, _STORED_START = 1 << 27, 1 << 28
# An event's length, two bytes of flags that announce a step, and a kind that has one.
_EVENT = re.compile(rb"(?s)[^\0]\0\0\0[\xc0\xc3]\x02[\x03\x12\x13]")
# The optional fields in their order, by flag. s: a text; v: a varint; b: a byte; i: an id; e: a time or none; p: parents;
# w: a workflow of format 4; j: a posted job; f: its flow; t: a step of format 4; c: a cancelled run; (…): a list.
_JOB_FIELDS = {
    0: "s", 1: "v", 2: "v", 20: "v", 3: "is", 4: "s", 5: "v", 6: "v", 7: "v", 8: "v", 9: "s", 10: "s", 12: "v", 13: "v",
    14: "(s)", 15: "s", 16: "s", 17: "s", 18: "e", 19: "(i)v",
}
_FLOW_FIELDS = {
    0: "s", 1: "(iv)", 2: "s", 3: "b", 5: "s", 6: "v", 7: "v", 8: "v", 9: "p", 10: "v", 11: "s", 12: "vv", 13: "b", 14: "w",
}
_POSTED_FIELDS = dict(enumerate(["is", "s", "v", "v", "v", "v", "v", "v", "(s)", "s", "e", "v", "b", "f"]))
# The values that begin with flags: their optional fields, and those that always come before them.
_FLAGGED = {
    "p": ({0: "iv", 1: "svvv", 2: "v"}, "(iv)"),
    "w": ({0: "j", 1: "i", 2: "(t)", 3: "(ssv)", 4: "vtvb(v)", 5: "sivbb", 7: "v"}, ""),
    "j": (_POSTED_FIELDS, "biss"),
    "f": (_FLOW_FIELDS, ""),
    "t": ({0: "v", 1: "v", 2: "s", 3: "siv"}, "bbssv"),
    "c": ({0: "i"}, "svv"),
}
# What format 5 adds to a step and to a workflow. u: eight bytes; h: two.
_STEP_REST = {7: "v", 8: "u", 9: "h"}
_WORKFLOW_REST = {8: "b", 10: "vv", 11: "c", 12: "v"}
# The flow fields that the release with a data format knows.
_KNOWN = {2: 0xFF, 3: 0x3FFF, 4: 0x7FFF, 5: 0x7FFF}
# The flags of a workflow and of a step that 0.4.0 knows. The fields of the others come last.
_KNOWN_FLAGS = {"w": 0xFF, "t": 0x1F}
# Those that 0.5.0 knows.
_WORKFLOW_FLAGS, _STEP_FLAGS = 0x3FFF, 0x7FF
_STEPS, _UNDONE_STEPS = 2, 13


class Reader:
    def __init__(self, data):
        self.rest = data

    def take(self, count):
        if count > len(self.rest):
            raise AssertionError("an answer ends in the middle of a field")
        taken, self.rest = self.rest[:count], self.rest[count:]
        return taken

    def varint(self):
        byte = self.take(1)[0]
        return byte if byte < 0x80 else byte - 0x80 + (self.varint() << 7)

    def varints(self, count):
        return [self.varint() for _ in range(count)]

    def string(self):
        return self.take(self.varint()).decode()


def _field(reader, field):
    start = reader.rest
    if field[0] == "(":
        count = reader.varint()
        return varint(count) + _read(reader, 0, {}, field[1:-1] * count)
    if field in _FLAGGED:
        flags = reader.varint() & _KNOWN_FLAGS.get(field, -1)
        return varint(flags) + _read(reader, flags, *_FLAGGED[field])
    if field == "e":
        reader.varints(reader.take(1)[0])
    elif field == "v":
        reader.varint()
    else:
        reader.take(reader.varint() if field == "s" else {"b": 1, "h": 2, "u": 8, "i": 16}[field])
    return start[: len(start) - len(reader.rest)]


def _read(reader, flags, fields, always=""):
    layout = always + "".join(layout for bit, layout in fields.items() if flags >> bit & 1)
    return b"".join(_field(reader, field) for field in re.findall(r"\(.*?\)|.", layout))


def varint(value):
    return bytes([value]) if value < 0x80 else bytes([value & 0x7F | 0x80]) + varint(value >> 7)


def _steps(reader: Reader) -> tuple[bytes, list[int]]:
    """A list of steps of format 5, and their flags, which say what their rests have."""
    data, found = varint(count := reader.varint()), []
    for _ in range(count):
        found.append(flags := reader.varint() & _STEP_FLAGS)
        data += varint(flags) + _read(reader, flags, *_FLAGGED["t"])
    return data, found


def _rests(reader: Reader, steps: list[int]) -> bytes:
    return b"".join(_read(reader, flags, _STEP_REST) for flags in steps)


def _workflow_of_format_5(reader: Reader) -> bytes:
    flags, fields = reader.varint() & _WORKFLOW_FLAGS, _FLAGGED["w"][0]
    before = _read(reader, flags % (1 << _STEPS), fields)
    listed, steps = _steps(reader) if flags >> _STEPS & 1 else (b"", [])
    after = _read(reader, flags & -(2 << _STEPS), fields) + _rests(reader, steps) + _read(reader, flags, _WORKFLOW_REST)
    undone, steps = _steps(reader) if flags >> _UNDONE_STEPS & 1 else (b"", [])
    return varint(flags) + before + listed + after + undone + _rests(reader, steps)


def _released_job(job, data_format):
    reader = Reader(job)
    flags = reader.varint()
    fields = _read(reader, flags, _JOB_FIELDS, always="bbisssvvvvv")
    flow = reader.varint() & _KNOWN[data_format]
    known = _read(reader, flow & ~_WORKFLOW, _FLOW_FIELDS)
    # A workflow that has only later fields reads as none.
    if flow & _WORKFLOW and not Reader(reader.rest).varint() & (_WORKFLOW_FLAGS if data_format >= 5 else _KNOWN_FLAGS["w"]):
        flow &= ~_WORKFLOW
    if flow & _WORKFLOW:
        known += _workflow_of_format_5(reader) if data_format >= 5 else _field(reader, "w")
    if flow:
        return varint(flags) + fields + varint(flow) + known
    return varint(flags & ~_FLOW) + fields


def _without_claim_start(job):
    reader = Reader(job)
    flags = reader.varint()
    fields = reader.rest
    if flags & _STORED_START:
        # It comes last, and is as long as the time of the post.
        _read(reader, 0, {}, "bbisss")
        fields = fields[: -len(_field(reader, "v"))]
    return varint(flags & ~(_HAS_START | _STORED_START)) + fields


def _released_event(event):
    reader = Reader(event)
    flags = reader.varint() & 0xFF
    return varint(flags) + _read(reader, flags, {0: "s", 1: "v", 6: "v"}, always="bvvsis")


def _with_items_cut(body, start, cut):
    done = b""
    while match := start.search(body):
        reader = Reader(body[match.start() :])
        item = cut(reader.take(int.from_bytes(reader.take(4), "little")))
        done, body = done + body[: match.start()] + len(item).to_bytes(4, "little") + item, reader.rest
    return done + body


def without_additions(body, data_format):
    """An answer whose jobs and events are cut to what the release with this data format reads."""
    body = _with_items_cut(body, _CLAIMED, _without_claim_start)
    body = _with_items_cut(body, _JOB, lambda job: _released_job(job, data_format))
    return body if data_format >= 5 else _with_items_cut(body, _EVENT, _released_event)
