"""Bytes in the data folders of a system's nodes."""

import os
import threading
from contextlib import suppress

PIECE = 1 << 20


def files(folders):
    for folder in folders:
        for parent, _, names in os.walk(folder):
            for name in names:
                yield os.path.join(parent, name)


def content_end(path):
    """The size of a file without the zeros at its end, with which it was filled ahead of need."""
    with open(path, "rb") as file:
        end = file.seek(0, os.SEEK_END)
        while end > 0:
            begin = max(0, end - PIECE)
            file.seek(begin)
            piece = file.read(end - begin).rstrip(b"\0")
            if piece:
                return begin + len(piece)
            end = begin
    return 0


def contents(folders):
    """The size of each file's content, by device and inode, so that a renamed file counts as the same one."""
    found = {}
    for path in files(folders):
        try:
            status = os.stat(path)
            if status.st_nlink and os.path.isfile(path):
                found[status.st_dev, status.st_ino] = content_end(path)
        except OSError:
            continue
    return found


def allocated(folders):
    """The allocated space in bytes, as `du` counts it."""
    seen = {}
    for path in files(folders):
        try:
            status = os.stat(path)
            seen[status.st_dev, status.st_ino] = status.st_blocks * 512
        except OSError:
            continue
    return sum(seen.values())


class Keeper:
    """Keeps a hard link to every file in the data folders, so that the content of files that a system removes can still be
    counted. Looks for new files five times a second."""

    def __init__(self, folders, keep):
        self.folders = folders
        self.keep = str(keep)
        self.ended = threading.Event()
        self.known = set()
        os.makedirs(self.keep)
        self.before = contents(folders)
        self.allocated_before = allocated(folders)
        self.thread = threading.Thread(target=self.watch, daemon=True)
        self.thread.start()

    def watch(self):
        self.look()
        while not self.ended.wait(0.2):
            self.look()

    def look(self):
        """Reads only the folders, since a stat of each file would slow down systems with thousands of them."""
        folders = list(self.folders)
        while folders:
            # A folder or a file may have been removed already.
            with suppress(OSError), os.scandir(folders.pop()) as entries:
                for entry in entries:
                    if entry.is_dir(follow_symlinks=False):
                        folders.append(entry.path)
                    elif entry.inode() not in self.known:
                        with suppress(OSError):
                            os.link(entry.path, os.path.join(self.keep, str(entry.inode())))
                            self.known.add(entry.inode())

    def finish(self):
        """Returns by how many bytes the contents have grown, including those of removed files, and the allocated space."""
        self.ended.set()
        self.thread.join()
        after = contents([*self.folders, self.keep])
        grown = sum(max(0, size - self.before.get(number, 0)) for number, size in after.items())
        space = allocated(self.folders) - self.allocated_before
        for name in os.listdir(self.keep):
            os.unlink(os.path.join(self.keep, name))
        os.rmdir(self.keep)
        return grown, space
