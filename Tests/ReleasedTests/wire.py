"""Records and replays the binary client protocol (Docs/Formats/Messages.md).

A conversation is a list of frames in the order in which a proxy saw them. Each has its `connection`, and either `sent`, the
client's bytes in hexadecimal, or `answer`, the node's bytes as `described` returns them.
"""

import re
import socket
import threading
import time
from collections import defaultdict
from contextlib import ExitStack, suppress

from jobboard._nodes import TIMEOUT, free_port
from matching import differences, relative_time
from varints import Reader, varint

_HELLO = b"JBCL"
_REFUSED, _STATUS, _EVENTS, _FAILED, _DIGEST, _ALIVE, _SESSIONS, _BULK_OPERATIONS = 6, 11, 14, 15, 17, 20, 21, 61
_HISTORY, _EXPLANATION, _BACKUP, _FLOW = 40, 50, 90, 100
# A time is a zigzag varint of six bytes until 2039.
_TIME = re.compile(rb"([\x80-\xff]{5}[\x00-\x7f])")


def _text(data):
    """The bytes as text, with placeholders for ports and times."""

    def placeholder(match):
        return (relative_time(Reader(match[0]).varint() / 2000) or "").encode() or match[0]

    data = re.sub(rb"127\.0\.0\.1:\d{5}", b"<address>", data)
    return repr(_TIME.sub(placeholder, data))[2:-1]


def _recorded_request(body):
    """In hex, with placeholders for times that the client has computed from its clock."""
    parts = enumerate(_TIME.split(body))
    return "".join((index % 2 and relative_time(Reader(part).varint() / 2000)) or part.hex() for index, part in parts)


def _replayed_request(text):
    def moment(match):
        value = 2 * round((time.time() + 3600 * int(match[1])) * 1000)
        return bytes(value >> 7 * index & 0x7F | (index < 5) << 7 for index in range(6)).hex()

    return bytes.fromhex(re.sub(r"<now\+(\d+)h>", moment, text))


def _status(reader):
    """Reads a status, and keeps what doesn't depend on the machine or on timing."""
    flags = reader.varint()
    # The other flags announce measurements, which are left out until there are any.
    status = {"flags": flags & 0b1_1011_1111, "role": reader.take(1)[0], "cluster": reader.string()}
    status["node, leader, term"] = reader.varints(3)
    status["position"] = reader.varints(4)[-1]
    status["jobs"] = reader.varints(9)[-4:]
    status["members"] = [
        [*reader.varints(2), _text(reader.string().encode()), reader.varint() > 0] for _ in range(reader.varint())
    ]
    if flags & 1 << 6:
        reader.varints(9)  # The scrubber's progress, if it has started.
    status["budgets"] = {reader.string(): len(reader.varints(3)) for _ in range(reader.varint())}
    if flags & 1 << 8:
        reader.varints(7)  # Changes of the leader by reason, then the latest ones.
        reader.varints(4 * reader.varint())
    reader.varints(17 * (flags >> 9 & 0b11).bit_count())  # Histograms.
    return status | _membership(reader)


def _membership(reader):
    """The end of the status of a node without TLS, which 0.2.0 added."""
    parts = reader.varint()
    if parts & 1 << 1:
        reader.varints(2)  # The generation and the last backup.
    reader.string(), reader.take(6)  # The version and its formats.
    reader.varint()
    found = {"parts": parts & 0b1111, "phase, waits": list(reader.take(2)), "nodes": []}
    for _ in range(reader.varint()):
        flags = reader.varint()
        found["nodes"].append([flags & 0b11, reader.varint(), _text(reader.string().encode()), reader.take(1)[0]])
        reader.varints(2 if flags & 1 << 2 else 1)
    return found


def _schedule(reader):
    """Leaves out the next run, which depends on the date, and whether the leader has planned it yet."""
    flags, counters, _ = reader.varint(), reader.varints(5), reader.varint()
    return [flags & ~0b10, counters, _text(reader.rest)]


def _without_warnings(explanation: bytes) -> bytes:
    """They are prose, and follow the reasons. A flag still says that there are some."""
    reader = Reader(explanation)
    flags = reader.varint()
    reader.varints(1 + (flags & 0b101).bit_count())
    for _ in range(reader.varint()):
        reader.take(int.from_bytes(reader.take(4), "little"))
    return explanation.removesuffix(reader.rest) if flags & 1 << 3 else explanation


def _without_labels(event: bytes) -> bytes:
    """The last release's clients skip the group and the tags, which format 7 adds at the end."""
    reader = Reader(event)
    flags = reader.varint()
    fields = reader.rest
    reader.take(1), reader.varints(2), reader.string()  # Its kind, position, time and board.
    # By their flags. The first two say that the id or the name is missing.
    readers = {3: lambda: reader.take(16), 4: reader.string, 0: reader.string, 1: reader.varint, 2: reader.string}
    for bit, read in (readers | {5: reader.varint, 6: reader.varint, 7: reader.varint, 8: reader.string}).items():
        if (flags ^ 0b1_1000) & 1 << bit:
            read()
    return varint(flags & ~(0b11 << 9)) + fields.removesuffix(reader.rest) if flags >> 9 else event


def _events(body: bytes, tag: int) -> bytes:
    """A history or a part of a watch, as the last release's clients read it."""
    reader = Reader(body)
    _ = reader.varint() if tag == _HISTORY else (reader.string(), reader.string())
    count = reader.varint()
    head = body.removesuffix(reader.rest)
    events = [_without_labels(reader.take(int.from_bytes(reader.take(4), "little"))) for _ in range(count)]
    return head + b"".join(len(event).to_bytes(4, "little") + event for event in events) + reader.rest


def described(body):
    """A node's frame without what varies: times, ports, measurements and the wording of errors."""
    if body.startswith(_HELLO):
        # Clients skip the sixth extension, which announces format 7.
        body = re.sub(rb"(?s)(:\d+.)\x06(\x01.*\x07\x00)\x08\x00\Z", b"\\1\x05\\2", body)
        return {"number": "hello", "body": _text(re.sub(rb"(?s)\x04.\d+(\.\d+){5}", b"<history>", body))}
    reader = Reader(body)
    answer = {"tag": reader.take(1)[0], "number": reader.varint()}
    if answer["tag"] == _STATUS:
        return answer | _status(reader)
    if answer["tag"] in (_REFUSED, _FAILED):
        answer |= {"flags": reader.varint(), "outcome": reader.take(1)[0], "code": reader.string()}
        reader.string()
    elif answer["tag"] == _DIGEST:
        reader.varint()
        reader.take(8)
    elif answer["tag"] == _ALIVE:
        answer |= {"session": reader.varint(), "hours": round(reader.varint() / 3_600_000)}
    elif answer["tag"] in (_HISTORY, _EVENTS):
        reader.rest = _events(reader.rest, answer["tag"])
    elif answer["tag"] == _EXPLANATION:
        reader.rest = _without_warnings(reader.rest)
    elif answer["tag"] == _BACKUP:
        # The file's magic and format.
        reader.rest = reader.take(reader.varint())[:8]
    elif answer["tag"] == _FLOW and reader.rest.startswith(b"\x02\x00"):
        reader.take(2)
        items = [reader.take(int.from_bytes(reader.take(4), "little")) for _ in range(reader.varint())]
        answer["schedules"] = [_schedule(Reader(item)) for item in items]
    elif answer["tag"] == _FLOW and reader.rest.startswith(b"\x04\x00"):
        reader.take(2)
        answer["offsets of times"] = reader.varints(2 * reader.varint())[1::2]
    elif answer["tag"] == _SESSIONS:
        # The last field says how long the only session has been silent.
        reader.rest = re.sub(rb"[\x80-\xff]*[\x00-\x7f]\Z", b"", reader.rest)
    return answer | {"body": _text(reader.rest)}


def _is_keepalive(body):
    """Whether this is a watch's frame without events, which comes when enough time has passed."""
    reader = Reader(body)
    if reader.take(1)[0] != _EVENTS:
        return False
    reader.varint(), reader.string(), reader.string()
    return reader.varint() == 0


def _is_pending(body):
    """Whether a backup's next bytes are not ready yet, so that the client must ask again."""
    return body[0] == _BACKUP and not described(body)["body"]


def _receive(stream):
    prefix = stream.read(4)
    return stream.read(int.from_bytes(prefix, "little")) if len(prefix) == 4 else None


def _send(connection, body):
    connection.sendall(len(body).to_bytes(4, "little") + body)


class _Connection:
    def __init__(self, port, stack):
        self._socket = stack.enter_context(socket.create_connection(("127.0.0.1", port), TIMEOUT))
        self._stream = stack.enter_context(self._socket.makefile("rb"))
        self._arrived = defaultdict(list)
        self.last_request = None

    def send(self, body):
        self.last_request = body
        _send(self._socket, body)

    def answer(self, number):
        """The next answer to one request. Answers to others may overtake it."""
        while not self._arrived[number]:
            if (body := _receive(self._stream)) is None:
                raise AssertionError(f"the node closed the connection after the request {self.last_request.hex()}")
            if _is_pending(body):
                self.send(self.last_request)
            elif not _is_keepalive(body):
                answer = described(body)
                self._arrived[answer["number"]].append(answer)
        return self._arrived[number].pop(0)


def replay(frames, port):
    """Sends a conversation's requests to a node. Returns the differences of the first answer that has any."""
    with ExitStack() as stack:
        connections = defaultdict(lambda: _Connection(port, stack))
        for index, frame in enumerate(frames):
            connection = connections[frame["connection"]]
            if "sent" in frame:
                connection.send(_replayed_request(frame["sent"]))
                continue
            recorded, deadline = frame["answer"], time.monotonic() + TIMEOUT
            while found := list(differences(recorded, connection.answer(recorded["number"]), f"frame {index}")):
                # A bulk operation ends in the background, so ask again.
                if recorded.get("tag") != _BULK_OPERATIONS or time.monotonic() > deadline:
                    return found
                connection.send(connection.last_request)
    return []


class Proxy:
    """Passes connections on to a node and keeps their frames."""

    def __init__(self, node_port):
        self.frames = []
        #: The errors that have cost a frame. A client asks again, so they would go unnoticed.
        self.errors = []
        self.address = f"127.0.0.1:{(port := free_port())}"
        self._node_port = node_port
        self._listener = socket.create_server(("127.0.0.1", port))
        threading.Thread(target=self._accept, daemon=True).start()

    def ask(self, bodies):
        """Sends frames through the proxy, each after the answer to the one before."""
        with socket.create_connection(self._listener.getsockname(), TIMEOUT) as connection, connection.makefile("rb") as stream:
            for body in bodies:
                _send(connection, body)
                while _is_pending(_receive(stream)):
                    _send(connection, body)

    def _accept(self):
        name = 0
        while True:
            client, _ = self._listener.accept()
            node = socket.create_connection(("127.0.0.1", self._node_port))
            name += 1
            for ends in ((client, node, True), (node, client, False)):
                threading.Thread(target=self._pass_on, args=(name, *ends), daemon=True).start()

    def _pass_on(self, name, source, target, is_request):
        try:
            self._copy(name, source, target, is_request)
        except Exception as error:
            self.errors.append(error)
            raise

    def _copy(self, name: int, source: socket.socket, target: socket.socket, is_request: bool) -> None:
        with suppress(OSError), source.makefile("rb") as stream:
            while (body := _receive(stream)) is not None:
                if is_request:
                    self.frames.append({"connection": name, "sent": _recorded_request(body)})
                elif _is_pending(body):
                    self.frames.remove(next(frame for frame in reversed(self.frames) if frame["connection"] == name))
                elif not _is_keepalive(body):
                    self.frames.append({"connection": name, "answer": described(body)})
                # A client that learned the node's own address would go around the proxy.
                _send(target, body.replace(f"127.0.0.1:{self._node_port}".encode(), self.address.encode()))
        with suppress(OSError):
            target.shutdown(socket.SHUT_WR)
