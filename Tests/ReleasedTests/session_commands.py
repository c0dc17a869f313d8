"""Sends commands in the binary protocol (Docs/Formats/Block.md), for what HTTP can't do.

The commands of a step are sent in one piece, so the leader logs them together. They belong to the session that the step names,
and are numbered from `sequence`. No answer is acknowledged, so the session keeps them all. With `repeated`, the session must
exist, and the commands are copies of earlier ones.
"""

import socket
from contextlib import ExitStack

from jobboard._nodes import TIMEOUT, wait_for
from varints import Reader, varint
from wire import described

_HELLO = b"JBCL\x01\x00\x01\x00\x00\x00\x00\x00\x00"
_WRITE, _PRESENT = b"\x01", b"\x0c"
_CONSUME, _CONTINUE, _WIND_UP, _FLOW = b"\x08", b"\x13", b"\x17", b"\x32"
_CANCEL = b"\x08"
_LONGEST_TTL = 3_600_000


def _string(text):
    return varint(len(text.encode())) + text.encode()


def _id(job):
    return bytes.fromhex(job.replace("-", ""))


def consume(board, job, who, result):
    return _CONSUME + b"\x02" + _string(board) + _id(job) + _string(who) + _string(result)


def cancel(board, job):
    return _FLOW + _string(board) + _CANCEL + _id(job)


def continue_with(board, job, who, details):
    return _CONTINUE + b"\x00" + _string(board) + _id(job) + _string(who) + _string(details) + varint(0)


def wind_up(board, job, who):
    """Says that a cancelled run has ended, without further steps."""
    return _WIND_UP + b"\x02" + _string(board) + _id(job) + _string(who) + varint(0)


def together(session, *commands, sequence=1, **more):
    """A step. A command is its tag and its own fields."""
    return {"commands": [command.hex() for command in commands], "session": session, "sequence": sequence, **more}


def _exchange(connection, stream, bodies):
    connection.sendall(b"".join(len(body).to_bytes(4, "little") + body for body in bodies))
    return [stream.read(int.from_bytes(stream.read(4), "little")) for _ in bodies]


def _find_leader(cluster, stack):
    # A node that was removed from the cluster has exited.
    for node in [node for node, process in cluster.running.items() if process.poll() is None]:
        with ExitStack() as own:
            connection = own.enter_context(socket.create_connection(("127.0.0.1", cluster.nodes[node]["client_port"]), TIMEOUT))
            stream = own.enter_context(connection.makefile("rb"))
            hello = Reader(_exchange(connection, stream, [_HELLO])[0][8:])
            hello.string(), hello.varint(), hello.varint() and hello.string()
            if term := hello.varint():
                stack.push(own.pop_all())
                return connection, stream, term
    return None


def send(cluster, step):
    """Performs a step. Returns the answers to its commands, or the refusal of its session."""
    repeated = varint(int(step.get("repeated", False)))
    with ExitStack() as stack:
        connection, stream, term = wait_for(lambda: _find_leader(cluster, stack), "a leader")
        present = _PRESENT + b"\x00\x00" + repeated + b"\x01" + _id(step["session"]) + varint(_LONGEST_TTL)
        if "code" in (answer := described(*_exchange(connection, stream, [present]))):
            return [answer]
        writes = []
        for sequence, command in enumerate(map(bytes.fromhex, step["commands"]), step["sequence"]):
            request = _WRITE + varint(sequence) + b"\x00" + repeated + varint(term) + b"\x00"
            writes.append(request + command[:1] + b"\x00\x01" + varint(sequence) + varint(sequence - 1) + command[1:])
        return sorted(map(described, _exchange(connection, stream, writes)), key=lambda answer: answer["number"])
