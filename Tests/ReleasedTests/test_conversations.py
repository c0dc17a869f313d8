"""What was asked of a release gets the same answers today."""

import unittest

import pytest
import wire
from Harness.cluster import Cluster, program
from releases import NUMBERED, SINCE_0_2, SINCE_0_3, data_format, load
from steps import Conversation, marked_port


def allow_bodies(step):
    """0.1.0 printed null for these fields, and 8e58e42 their values. Today's commands print the values."""
    if step.get("run", [""])[0] in ("extend", "abandon", "consume") and isinstance(step.get("out"), list):
        for job in step["out"]:
            if isinstance(job, dict):
                job.update({key: "<any>" for key in ("details", "result") if job.get(key, "") is None})
    return step


def allow_own_address(value):
    """0.1.0 left out the HTTP address of the node that was asked."""
    if isinstance(value, list):
        return [allow_own_address(item) for item in value]
    if isinstance(value, dict):
        return {
            key: "<any>" if key == "http_address" and item is None else allow_own_address(item) for key, item in value.items()
        }
    return value


def allow_later_replay(frame):
    """The record of 0.2.0 lacks the placeholder for the time that `set --delay 3h` sent."""
    return frame | {"sent": frame["sent"].replace("8c95fe9dd768", "<now+3h>")} if "sent" in frame else frame


def allow_event_of_lost_signal(step):
    """From format 5 on, the script's unread signal leaves an event, which moves the jobs that are posted later."""
    if step.get("run") == ["list", "--board", "exports"]:
        for job in step["out"]:
            job["position"] += 1
    return step


class Conversations(unittest.TestCase):
    def replay(self, name, differences, releases, size=1):
        for release in releases:
            with self.subTest(release=release.name), Cluster(program(), size) as cluster:
                record = load(release / f"{name}.json.xz")
                if release.name == "0.1.0":
                    record = [allow_own_address(allow_bodies(step)) for step in record]
                if release.name == "0.2.0":
                    record = list(map(allow_later_replay, record))
                if release.name == "0.4.0":
                    record = list(map(allow_event_of_lost_signal, record))
                found = differences(record, cluster, release)
                self.assertEqual(len(found), 0, "\n" + "\n".join(found[:20]))

    @staticmethod
    def check_steps(steps, cluster, _):
        talk = Conversation.begin(cluster, steps)
        return [line for step in steps for line in talk.check(step)]

    @staticmethod
    def check_frames(frames, cluster, release):
        # The record of 0.1.0 has no flow fields, so it reads like that of format 2.
        return wire.replay(frames, marked_port(cluster), max(data_format(release), 2))

    @pytest.mark.long
    def test_command_line(self):
        self.replay("commands", self.check_steps, NUMBERED[-1:])

    @pytest.mark.long
    @pytest.mark.proof
    def test_command_line_of_earlier_releases(self) -> None:
        self.replay("commands", self.check_steps, NUMBERED[:-1])

    def test_http(self):
        self.replay("http", self.check_steps, NUMBERED[-1:])

    @pytest.mark.long
    def test_http_of_earlier_releases(self) -> None:
        self.replay("http", self.check_steps, NUMBERED[:-1])

    def test_binary_protocol(self):
        self.replay("binary", self.check_frames, NUMBERED[-1:])

    @pytest.mark.long
    def test_binary_protocol_of_earlier_releases(self) -> None:
        self.replay("binary", self.check_frames, NUMBERED[:-1])

    @pytest.mark.long
    def test_security(self):
        self.replay("security", self.check_steps, SINCE_0_2)

    @pytest.mark.long
    def test_members(self):
        self.replay("members", self.check_steps, SINCE_0_2, size=4)

    @pytest.mark.long
    def test_copies_of_boards(self):
        self.replay("copy", self.check_steps, SINCE_0_3, size=2)
