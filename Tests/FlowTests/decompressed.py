"""Decompresses everything in a data folder, also what a node would no longer read. Written from Docs/Formats."""

import ctypes
import re
import struct

_LZ4 = ctypes.CDLL("liblz4.so.1")
# For each magic: the size of the header, and the offsets of the raw and the stored length.
_BLOCKS = {b"jblk": (112, 52, 56), b"evtb": (48, 8, 4), b"evtx": (48, 8, 4)}


def _number(data, offset):
    return struct.unpack_from("<I", data, offset)[0]


def _inflated(stored, size):
    """As much as can be read, since a recycled segment has the remains of blocks."""
    if len(stored) >= size:
        return stored
    raw = ctypes.create_string_buffer(size)
    _LZ4.LZ4_decompress_safe(stored, raw, len(stored), size)
    return raw.raw


def _blocks(data):
    for found in re.finditer(b"|".join(_BLOCKS), data):
        header, raw, stored = _BLOCKS[found[0]]
        start = found.start()
        if start + header <= len(data) and _number(data, start + raw) <= 32 << 20:
            yield _inflated(data[start + header:start + header + _number(data, start + stored)], _number(data, start + raw))


def _state(data):
    table_bytes = _number(data, len(data) - 20)
    count, offset = (table_bytes - 88) // 20, 0
    lengths = len(data) - 24 - 4 * count
    for chunk in range(count):
        size = _number(data, lengths + 4 * chunk)
        yield _inflated(data[offset:offset + size], _number(data, lengths - table_bytes + 88 + 20 * chunk + 16))
        offset += size


def _records(data):
    offset = 24
    while offset + 40 <= len(data) and 0 < (stored := _number(data, offset + 28)) <= _number(data, offset + 24) <= 16 << 20:
        yield _inflated(data[offset + 40:offset + 40 + stored], _number(data, offset + 24))
        offset += 40 + stored


def files_with(text, folder):
    """The names of the files of a stopped or paused node that have these bytes."""
    names = []
    for path in sorted(folder.iterdir()):
        data = path.read_bytes()
        pieces = [b"".join(_state(data))] if path.name.startswith("snapshot-") else _blocks(data)
        if path.name.startswith("details-"):
            pieces = _records(data)
        if text in data or any(text in piece for piece in pieces):
            names.append(path.name)
    return names
