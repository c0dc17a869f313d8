"""Asking and following jobs from the command line, and output and answers in scripts, on a real node."""

import json
from typing import Any

import pytest
from Harness.backups import Board
from jobboard._nodes import wait_for
from test_result_commands import post, show, table
from test_script_rules import until
from test_step_commands import awaited, on_path, owning, working


def entries(node: Board, *arguments: object) -> list[Any]:
    return [json.loads(line) for line in node.succeed(*arguments, "--json").stdout.splitlines()]


def test_a_replay_repeats_no_output_and_a_failed_attempt_is_void_and_shown(node: Board) -> None:
    script = r"""
        set -e
        jobboard emit status --text -early
        jobboard emit --log info --text "$(printf 'begun\033[2J\nforged')"
        jobboard extend "$JOBBOARD_JOB" --progress 10 >/dev/null
        jobboard show "$JOBBOARD_JOB" >seen
        jobboard step run think --backoff 1h -- sh -c '
            echo thinking | jobboard emit --log warning --lines
            printf "a\nb" | jobboard emit tokens --lines
            mkdir "$JOBBOARD_JOB" 2>/dev/null || exit 0
            printf "at frame\nmodel is down\n" >&2; exit 3'
        jobboard extend "$JOBBOARD_JOB" --progress 50 >/dev/null
        jobboard step wait go
        { echo 1; echo '{'; head -c 70000 /dev/zero | tr '\0' 7; echo; echo 2; } |
            jobboard emit status --lines --json 2>refusal || echo $? >>refusal
    """
    job = post(node, "agent")
    with working(node, script):
        failing = awaited(node, job, "$attempt:think:1")
        assert failing["last_failure"] == "step 'think': CommandFailed: exit 3: model is down\nat frame\nmodel is down"
        header, row = table(node, "list", "failures>=1").splitlines()
        assert row[:header.index("FAILURES") + 8].endswith(" 1") and row[header.index("PROGRESS"):].startswith("10 ")
        assert f"set {job} --now" in node.succeed("explain", job, "-o", "table").stderr
        node.succeed("set", job, "--now")
        awaited(node, job, "go")
        card = table(node, "show", job)
        assert "attempt 1: CommandFailed: exit 3: model is down" in card and "1 (in steps 1)" in card
        before = entries(node, "logs", job)
        checked = node.succeed("work", "--check", "--", "sh", "-c", script, variables=on_path(node))
        assert "would hold none" in checked.stderr and entries(node, "logs", job) == before
        node.succeed("signal", job, "go")
        tokens = node.succeed("follow", job, "tokens")
    assert tokens.stdout == "a\nb\na\nb\n" and "void" in tokens.stderr and "step 'think'" in tokens.stderr
    followed = entries(node, "follow", job, "tokens")
    assert [entry["kind"] for entry in followed] == ["value", "value", "void", "value", "value", "end"]
    assert entries(node, "follow", job, "tokens", "--after", followed[2]["position"]) == followed[3:]
    assert node.succeed("follow", job, "status").stdout == "-early\n1\n2\n"
    complaint, status = (node.folder / "refusal").read_text().splitlines()
    assert "line 2" in complaint and status == "2"
    last = json.loads((node.folder / "seen").read_text())
    assert (last.get("progress"), last["last_progress"]) == (None, 50)
    log = node.succeed("logs", job).stdout.splitlines()
    assert log[0].endswith(" info [attempt 1] begun [2J") and log[1] == "    forged"
    assert [line.split(" ", 1)[1] for line in log[2:]] == [f"warning [think, attempt {n}] thinking" for n in (1, 2)]
    assert "step 'think': CommandFailed" in table(node, "history", job)


def test_a_script_answers_refuses_and_leaves_unread_requests_to_a_successor(node: Board) -> None:
    script = """
        set -e
        while text=$(jobboard step wait say); do
            case $text in
                '"no"') jobboard step answer say --refuse 'not allowed' ;;
                '"bye"') jobboard step wait leave; exit ;;
                *) jobboard step answer say --value "[$text]" ;;
            esac
        done
    """

    def saying(text: str, *options: object) -> list[object]:
        return ["ask", "--post", "chat", "--key", "chat:7", "say", "--value", json.dumps(text), *options]

    first = post(node, "chat", "--key", "chat:7", "--signal", "say", "--value", 0)
    node.refuse(7, "--idempotency-key hi", *saying("hi", "--for", "0s", "--idempotency-key", "hi"))
    with working(node, script):
        assert node.succeed(*saying("hi", "--idempotency-key", "hi")).stdout == '["hi"]\n'
        node.refuse(11, "not allowed", "ask", first, "say", "--value", '"no"')
        for text in ("bye", "late"):
            node.refuse(7, "not answered", *saying(text, "--for", "0s", "--idempotency-key", text))
        awaited(node, first, "leave")
        explained = table(node, "explain", first)
        assert "1 request without answering, the first in step 'say#4'" in explained and "inbox has 1 request" in explained
        assert "request late" in table(node, "show", first)
        node.succeed("signal", first, "leave")
        node.refuse(12, "without answering", *saying("bye", "--idempotency-key", "bye"))
        assert node.succeed(*saying("late", "--idempotency-key", "late")).stdout == '["late"]\n'
    successor = entries(node, "follow", first)[-1]["successor"]
    assert successor in table(node, "explain", first)
    node.succeed("cancel", successor)
    node.refuse(4, "trashed", "follow", successor)


@pytest.mark.long
def test_a_signal_that_a_skipped_wait_has_taken_reaches_a_successor(node: Board) -> None:
    script = '[ $JOBBOARD_NAME = exits ] || jobboard consume "$JOBBOARD_JOB" --idempotency-key "$JOBBOARD_JOB"'
    jobs = {name: post(node, name, "--key", name) for name in ("exits", "consumes")}
    for name, job in jobs.items():
        assert node.run(["step", "wait", "say", *owning(node, job)]).returncode == 9
        post(node, name, "--key", name, "--signal", "say", "--value", 7)
    with working(node, script):
        for job in jobs.values():
            node.succeed("accept", until(node, job, "held")["uuid"])
        # The successors read nothing either, so theirs are born in the trash.
        wait_for(lambda: len(node.ask("list", "state=trashed")) == 2, "the successors")
    for trashed in node.ask("list", "state=trashed"):
        assert [signal["value"] for signal in show(node, trashed["uuid"])["signals"]] == [7]
        assert "1 posted signal" in table(node, "explain", trashed["uuid"])


@pytest.mark.long
def test_a_posted_listing_keeps_requests_posts_and_what_was_emitted(node: Board) -> None:
    script = "jobboard emit status --value 1; jobboard step wait say; jobboard step wait go; jobboard step answer say --value 2"
    job = post(node, "chat", "--key", "k", "--signal", "note", "--value", 3)
    request = node.run(["ask", "--key", "k", "say", "--for", "0s"]).stderr.split()[-1]
    with working(node, script):
        awaited(node, job, "go")
    post(node, "keyless", "--signal", "say")
    listing = node.succeed("list", "--with-steps").stdout
    node.environment["JOBBOARD_BOARD"] = "copy-of-chats"
    said = node.succeed("post", "--from", "-", stdin=listing).stderr
    assert "1 job copied without any output" in said and "1 job copied with posted signals as plain ones" in said
    node.succeed("signal", job, "go")
    with working(node, script, "--name", "chat"):
        assert node.succeed("ask", "--key", "k", "say", "--idempotency-key", request).stdout == "2\n"
        (end,) = entries(node, "follow", job)
    assert [signal["value"] for signal in show(node, end["successor"])["signals"]] == [3]


STEP = "jobboard step run first -- true"
CHECKPOINT = 'jobboard emit rows --value 1; jobboard extend "$JOBBOARD_JOB" --checkpoint 1'
BACKGROUND = "jobboard emit rows --value 1 & wait"


@pytest.mark.parametrize(
    ("script", "key", "problem"),
    [
        (f"{STEP}; {CHECKPOINT}", "held", "can't both emit and save"),
        (f"{CHECKPOINT}; {STEP}", "last_failure", "can't both emit and save"),
        (f'{STEP}; jobboard extend "$JOBBOARD_JOB" --checkpoint 1; {CHECKPOINT}', "held", "can't both emit and save"),
        (f"{BACKGROUND}; {STEP}", "last_failure", "can't emit from the background"),
        (f"{STEP}; {BACKGROUND}", "held", "can't emit from the background"),
        (f"{STEP}; (echo 1 | jobboard emit rows --lines) & wait", "held", "can't emit from the background"),
    ],
    ids=range(6),
)
def test_uncountable_output_is_refused(node: Board, script: str, key: str, problem: str) -> None:
    job = post(node, "export")
    with working(node, script):
        found = until(node, job, key) if key == "held" else until(node, job, "state", "TRASHED")
    assert problem in str(found[key])


@pytest.mark.parametrize("script", [CHECKPOINT, BACKGROUND, f"jobboard step run all -- {BACKGROUND}"], ids=range(3))
def test_plain_scripts_and_steps_emit(node: Board, script: str) -> None:
    job = post(node, "export")
    with working(node, f"{{ {script}; }} >/dev/null"):
        assert node.succeed("follow", job, "rows").stdout == "1\n"
