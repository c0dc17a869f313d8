"""Every name in the last release's references is still offered."""

import os
import re
import unittest
from concurrent.futures import ThreadPoolExecutor

import interface
import pytest
from Harness.cluster import Cluster, program
from releases import LAST, load

pytestmark = pytest.mark.long


def keeps(today, released):
    """Whether an argument takes everything that it took in the release, with the same default."""
    return (
        today["kind"] == released["kind"]
        and today["optional"] >= released["optional"]
        and today["repeating"] >= released["repeating"]
        and released["default"] in (None, today["default"])
    )


class Interface(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(program(), 3)
        cls.addClassCleanup(cls.cluster.__exit__)
        cls.cluster.start()
        cls.record = load(LAST / "interface.json.xz")
        cls.commands = cls.record["commands"].items()

    def assert_none(self, broken):
        self.assertEqual(len(broken), 0, "\n" + "\n".join(sorted(broken)[:40]))

    def test_routes(self):
        self.assert_none(set(self.record["routes"]) - interface.routes(self.cluster))

    def test_metrics(self):
        # The manual didn't show the first release's names.
        shown = {fact for fact in self.record["metrics"] if not re.search(r"_mended_|_log_room ", fact)}
        self.assert_none(shown - interface.metrics(self.cluster))

    def test_cluster_file_keys(self):
        for settings in self.record["cluster files"]:
            with Cluster(program(), **settings) as cluster:
                (cluster.folder / "secret").write_text("0123456789abcdef" * 4)
                for name in ("secret", "cluster.json"):
                    (cluster.folder / name).chmod(0o600)
                done = cluster.run([*cluster.serve_arguments(1), "--check"])
                self.assertEqual(done.returncode, 0, done.stderr)

    def test_commands_and_options(self):
        commands, broken = interface.commands(self.cluster), []
        for command, released in self.commands:
            if command not in commands:
                broken.append(f"{command} is gone")
                continue
            today = commands[command]
            positions = [[argument for argument in each if not argument["names"]] for each in (today, released)]
            if len(positions[0]) < len(positions[1]) or not all(map(keeps, *positions)):
                broken.append(f"{command} takes other positional arguments")
            if sum(not argument["optional"] for argument in today) > sum(not argument["optional"] for argument in released):
                broken.append(f"{command} requires more arguments")
            options = {name: option for option in today for name in option["names"]}
            for option in released:
                for name in option["names"]:
                    if name in options and not keeps(options[name], option):
                        broken.append(f"{command} {name} has changed: {options[name]}")
                    # What the help doesn't list may be a hidden alias, so try it.
                    listed = options[name]["values"] or [None] if name in options else []
                    broken += [
                        f"{command} {name} {value or ''} is not accepted"
                        for value in option["values"] or [None]
                        if value not in listed and not self.accepts(command, released, option, name, value)
                    ]
        self.assert_none(broken)

    def accepts(self, command, arguments, option, name, value):
        """Whether the parser treats a name or value differently from a made-up one. An unknown option keeps it from running."""
        words = [*command.split(), "--no-such-option"]
        for required in (each for each in arguments if not each["optional"] and each is not option):
            words += [*required["names"][:1], "00000000-0000-4000-8000-000000000001"]

        def complaint(word):
            # A known option is refused for lacking its value, and a known flag for having one.
            last = [name, word] if value else [f"{word}=1" if option["kind"] == "flag" else word]
            return self.cluster.run(words + last).stderr

        word, made_up = (value, "made-up") if value else (name, "--made-up")
        return complaint(word) != complaint(made_up).replace(made_up, word)

    @pytest.mark.proof
    def test_variables(self):
        """A variable that is read is refused by name if it isn't UTF-8. One that is ignored leads to the help."""
        uses = {}
        for command, arguments in self.commands:
            # Some variables only count together with --where.
            where = ["--where=name=a"] if any("--where" in argument["names"] for argument in arguments) else []
            uses |= {argument["variable"]: [*command.split(), *where] for argument in arguments if argument["variable"]}

        def is_read(variable):
            variables = {"JOBBOARD_NODES": "", variable: os.fsdecode(b"\xff")}
            done = self.cluster.run([*uses[variable], "--help"], variables=variables)
            # For Nagios, `check` reports a usage error as UNKNOWN, on standard output.
            status, message = (3, done.stdout) if uses[variable][0] == "check" else (2, done.stderr)
            return done.returncode == status and variable in message

        with ThreadPoolExecutor(2) as pool:
            self.assert_none([name for name, read in zip(uses, pool.map(is_read, uses), strict=True) if not read])
