"""Reads which positions a node's files of finished jobs cover, in format 3 (Docs/Formats/Journal.md)."""

import struct

_FILE_HEADER = 64
# Its magic, the bytes stored, the number of positions, and the first one.
_BLOCK = struct.Struct("<4sI4xIQ24x")


def _ranges(folder):
    for path in folder.glob("finished-[0-9]*"):
        data, offset = path.read_bytes(), _FILE_HEADER
        while offset < len(data):
            magic, size, count, first = _BLOCK.unpack_from(data, offset)
            assert magic == b"evtb", f"{path} has no block at {offset}"
            yield range(first, first + count)
            offset += _BLOCK.size + size


def holders(cluster, position):
    """The nodes of a stopped cluster that have the job that was consumed at this position."""
    return [node for node in cluster.nodes if any(position in each for each in _ranges(cluster.folder / f"n{node}"))]
