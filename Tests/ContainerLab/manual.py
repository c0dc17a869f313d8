"""Reads the manual's commands."""

import re
import textwrap

from machines import PROJECT


def blocks(page, heading):
    """The shell blocks between a heading and the next one."""
    text = (PROJECT / f"Docs/{page}.md").read_text()
    section = re.search(rf"^#+ {re.escape(heading)}\n(.*?)(?=^##+ |\Z)", text, re.M | re.S)[1]
    return [textwrap.dedent(block) for block in re.findall(r"```sh\n(.*?) *```", section, re.S)]


def runbook(heading):
    return blocks("Kubernetes", heading)
