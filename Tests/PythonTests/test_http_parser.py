"""The blocking client's parser against `http.client`, on seeded answers. PARSER_SEEDS sets their number."""

import http.client
import io
import itertools
import os
import random
import re
import tracemalloc
from collections import Counter
from types import SimpleNamespace

import pytest
from jobboard._core.attempts import Reply
from jobboard._http import connections
from jobboard._nodes import wait_for

SEEDS = range(int(os.environ.get("PARSER_SEEDS", "1500")))
#: Bodies are made of these, so that they look like framing.
PIECES = [b"{}", b"\r\n", b"\n", b"\r\n\r\n", b"0\r\n\r\n", b"HTTP/1.1 200 OK\r\n", b"Content-Length: 1\r\n", b"\xff", b"x" * 99]
USED = ["Date", "Jobboard-Cluster", "Jobboard-Node", "Jobboard-Leader"]
IGNORED = ["Server", "X-Content-Length", "Content-Length-Hint", "X-Transfer-Encoding", "Proxy-Connection", "Jobboard-Term"]
VALUES = ["", "7", "close", "chunked", "a: b", "Content-Length: 3", "caf\xe9", "Mon, 04 Jan 2027 09:00:00 GMT"]
#: Heads that mean the same to both. `http.client` stops at a malformed field, which we skip, and misreads "chunked ".
FIELD = rb"(?!(?i:transfer-encoding):.*[ \t]\r?\n)[!-9;-~]+:[^\r\n]*\r?\n"
WELL_FORMED = re.compile(rb"(?:HTTP/\S+\s+1.*\n(?:%s)*\r?\n)*HTTP/\S+\s+[2-9].*\n(?:%s)*\r?\n" % (FIELD, FIELD))


class Answer:
    """A valid one, in `data`."""

    def __init__(self, seed):
        self.dice = dice = random.Random(seed)
        self._end = dice.choice(["\r\n", "\r\n", "\n"])
        status, version = dice.choice([200, 200, 201, 204, 304, 404, 503]), dice.choice(["1.1", "1.1", "1.1", "1.0"])
        self.framing = "none" if status in (204, 304) else dice.choice(["length", "chunks", "close"])
        body = b"".join(dice.choices(PIECES, k=dice.choice([0, 1, 5, 40]))) * dice.choice([1] * 30 + [200])
        fields = [(name, dice.choice(VALUES)) for name in dice.sample(USED + IGNORED, dice.randrange(8))]
        fields += [("Connection", dice.choice(["close", "Close", "keep-alive", "TE, close"]))] * (dice.random() < 0.3)
        # Chunks take precedence over a length, and some statuses have no body whatever it says.
        if self.framing == "length" or (self.framing != "close" and dice.random() < 0.2):
            fields += [("Content-Length", "0" * dice.randrange(3) + str(len(body)))] * dice.choice([1, 1, 2])
        if self.framing == "chunks":
            fields.append(("Transfer-Encoding", self._case("chunked")))
        interim = [self._head("1.1", code, [("Link", "</a>")] * (code == 103)) for code in (100, 102, 103) if dice.random() < 0.1]
        self.head = b"".join([*interim, self._head(version, status, dice.sample(fields, len(fields)))])
        self.data = self.head + (self._chunks(body) if self.framing == "chunks" else body * (self.framing != "none"))

    def _case(self, text):
        return self.dice.choice([text, text.lower(), text.upper(), text.swapcase()])

    def _space(self):
        return self.dice.choice(["", " ", " ", "\t", "  \t "])

    def _head(self, version, status, fields):
        lines = [f"HTTP/{version} {self._space()}{status}{self.dice.choice(['', ' ', ' OK', ' Date: 200 OK'])}"]
        for name, value in fields:
            # `http.client` doesn't recognise "chunked" if a space follows.
            lines.append(f"{self._case(name)}:{self._space()}{value}{self._space() * (name != 'Transfer-Encoding')}")
        return self._end.join([*lines, "", ""]).encode("latin-1")

    def _chunks(self, body):
        def size(count):
            extension = self.dice.choice(["", "", ";a", ';a="b;c"', " ; a=1"])
            return f"{'0' * self.dice.randrange(3)}{self._case(f'{count:x}')}{extension}{self._end}".encode()

        cuts = sorted({0, len(body), *(self.dice.randint(0, len(body)) for _ in range(self.dice.randrange(6)))})
        chunks = [size(end - start) + body[start:end] + b"\r\n" for start, end in itertools.pairwise(cuts)]
        trailers = self.dice.sample(["Date: later", "Content-Length: 1", "X: y"], self.dice.randrange(3))
        return b"".join([*chunks, size(0), self._end.join([*trailers, "", ""] if trailers else ["", ""]).encode()])


def ours(data, dice, *, closes=True):
    """The reply and whether the connection stays open; None if the answer is refused. It arrives in arbitrary pieces."""

    def recv(most):
        piece = stream.read(min(most, dice.randint(1, longest)))
        assert piece or closes, "it waits for more than the answer"
        return piece

    stream, longest = io.BytesIO(data), dice.choice([1, 3, 50, 100_000]) + len(data) // 500
    try:
        return connections._Reader(SimpleNamespace(recv=recv), 3600).answer()
    except OSError:
        return None


def theirs(data):
    stream = io.BytesIO(data)
    stream.close = lambda: None
    try:
        while True:
            response = http.client.HTTPResponse(SimpleNamespace(makefile=lambda _: stream))
            response.begin()
            # It skips only the status 100 by itself.
            if response.status >= 200:
                fields = {name.lower(): value.strip(" \t") for name, value in response.getheaders()}
                return Reply.of(response.status, response.read(), fields), not response.will_close
    except (http.client.HTTPException, ValueError, OverflowError):
        return None


def test_valid_answers_are_read_alike():
    kinds = Counter()
    for seed in SEEDS:
        answer = Answer(seed)
        reply, stays_open = theirs(answer.data)
        # HTTP/1.0 may keep a connection too, but needn't.
        stays_open &= b"HTTP/1.0" not in answer.head
        assert ours(answer.data, answer.dice, closes=answer.framing == "close") == (reply, stays_open), seed
        kinds[answer.framing, stays_open] += 1
    assert len(kinds) == 7, kinds


def test_an_answer_that_is_cut_off_is_refused_unless_only_the_close_marks_its_end():
    for seed in SEEDS:
        answer = Answer(seed)
        for length in answer.dice.randrange(len(answer.data)), len(answer.data) - answer.dice.randint(1, 5):
            data, is_whole = answer.data[:length], answer.framing == "close" and length >= len(answer.head)
            assert ours(data, answer.dice) == (theirs(data) if is_whole else None), seed


def test_a_damaged_answer_is_refused_or_read_alike():
    outcomes = Counter()
    for seed in SEEDS:
        answer = Answer(seed)
        dice, data = answer.dice, bytearray(answer.data)
        for _ in range(dice.randint(1, 3)):
            at = dice.randrange(min(len(data), len(answer.head) + 50) + 1)
            damage = dice.choice([b"", dice.randbytes(dice.randint(1, 4)), *map(str.encode, " \r\n:-0f")])
            data[at : at + dice.randrange(3)] = damage
        if (read := ours(data, dice)) is None:
            outcomes["refused"] += 1
        elif WELL_FORMED.match(data):
            outcomes["read"] += 1
            # We also accept a bare line feed after a chunk.
            repaired = (theirs(data[:at] + b"\r" + data[at:]) for at in range(len(data)) if data[at] == 10)
            others = filter(None, [other] if (other := theirs(data)) else repaired)
            assert any((read[0].status, read[0].body) == (reply.status, reply.body) for reply, _ in others), seed
    assert min(outcomes["refused"], outcomes["read"]) > len(SEEDS) / 10, outcomes


def test_a_nodes_answer_has_the_usual_head_and_is_read_as_any_other(direct, monkeypatch, no_copies):
    def reader(connection, timeout, read=connections._Reader):
        return read(SimpleNamespace(recv=lambda most: pieces.append(connection.recv(most)) or pieces[-1]), timeout)

    def has_usual_head():
        pieces.clear()
        direct.post("any")
        return connections._USUAL_HEAD.match(b"".join(pieces).decode())

    def read(data):
        try:
            return connections._Reader(SimpleNamespace(recv=io.BytesIO(data).read), 3600).answer()
        except OSError:
            return None

    pieces = []
    with monkeypatch.context() as patch:
        patch.setattr(connections, "_Reader", reader)
        # A new node may not have named its leader yet.
        wait_for(has_usual_head)
    data = b"".join(pieces)
    assert read(data) == theirs(data)
    edits = itertools.product(range(len(data) + 1), [b"", b" ", b"0", b"\n", b"\r\n", b"\xb2"], (0, 1))
    answers = [data[:at] + new + data[at + replaced :] for at, new, replaced in edits]
    with_shortcut = list(map(read, answers))
    monkeypatch.setattr(connections, "_USUAL_HEAD", re.compile("(?!)"))
    assert with_shortcut == list(map(read, answers))


def test_garbage_is_refused():
    for seed in SEEDS:
        dice = random.Random(seed)
        assert ours(dice.choice([b"", b"HTTP/", b"HTTP/1.1 "]) + dice.randbytes(dice.randrange(300)), dice) is None, seed


CHUNKED = b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"


@pytest.mark.parametrize(
    ("start", "repeated"),
    [
        pytest.param(b"HTTP/1.1 200 ", b"x", id="status line"),
        pytest.param(b"HTTP/1.1 200 OK\r\n", b"Date: x\r\n", id="fields"),
        pytest.param(b"", b"HTTP/1.1 100 Continue\r\n\r\n", id="interim answers"),
        pytest.param(b"HTTP/1.1 200 OK\r\n\r\n", b"x", id="body"),
        pytest.param(CHUNKED, b"40\r\n" + bytes(64) + b"\r\n", id="chunks"),
        pytest.param(CHUNKED + b"ffffffffffffffff\r\n", b"x", id="one chunk"),
        pytest.param(CHUNKED + b"1;", b"x", id="extension"),
        pytest.param(CHUNKED + b"0\r\n", b"X: y\r\n", id="trailers"),
    ],
)
def test_an_endless_answer_is_refused_within_bounded_memory(start, repeated, monkeypatch):
    monkeypatch.setattr(connections, "_MAX_BYTES", most := 200_000)
    pieces = itertools.chain([start + repeated], itertools.repeat(repeated * (4096 // len(repeated))))
    tracemalloc.start()
    try:
        with pytest.raises(OSError, match="too large"):
            connections._Reader(SimpleNamespace(recv=lambda _: next(pieces)), 3600).answer()
        assert tracemalloc.get_traced_memory()[1] < 3 * most
    finally:
        tracemalloc.stop()
