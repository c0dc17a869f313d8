"""Examples/Agent as its README runs it, on three nodes that require a token."""

import re
import shlex
import shutil
import socket
import subprocess
import sys
from pathlib import Path
from typing import ClassVar

import pytest
from browser import BrowserCase
from cluster import eventually
from jobboard._nodes import free_port
from secure_cluster import SecureCluster
from test_texts import MARKUP

pytestmark = pytest.mark.long

EXAMPLE = Path(__file__).resolve().parents[2] / "Examples/Agent"
# So that the test decides what happens in the middle of an answer.
HELD_MODEL = """
def stream_reply(history, stream=stream_reply):
    for number, token in enumerate(stream(history)):
        while number == 3 and os.path.exists(f"hold {history[-1][1]}"):
            time.sleep(0.02)
        yield token
"""
ENDED = "The chat has ended."


def answered(text: str) -> list[str]:
    return [text, f"You said “{text}”. I am only a stand-in, but begin a message with “mail”, and I will call a tool."]


def mailed(text: str, outcome: str) -> list[str]:
    call = f"I will send that if you approve. SEND_MAIL {text}"
    return [f"mail {text}", call, f"Send the mail “{text}”?", outcome, f"The tool says that {outcome}. What else can I do?"]


def is_listening(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def goodbye(messages: int) -> list[str]:
    return [f"Goodbye for now. Messages in this chat: {messages}.", ENDED]


class AgentCluster(SecureCluster):
    def prepare(self) -> None:
        super().prepare()
        self.add_token("web", "--roles=read,post,signal")
        self.add_token("worker", "--roles=work")


class AgentTests(BrowserCase):
    cluster_class = AgentCluster
    settings: ClassVar = {"nodes": 3}

    def setUp(self) -> None:
        self.resize()
        self.shown: list[str] = []
        folder = self.cluster.folder
        shutil.copytree(EXAMPLE, folder, dirs_exist_ok=True, ignore=shutil.ignore_patterns("outbox.txt"))
        with open(folder / "services.py", "a") as services:
            services.write(HELD_MODEL)
        commands = re.findall(r"```sh\n(.*?)```", (EXAMPLE / "README.md").read_text(), re.DOTALL)[0]
        self.web, self.worker = (shlex.split(line.replace("jobboard-worker", "jobboard")) for line in commands.splitlines())

    def start(self, principal: str, *command: object, **variables: str) -> subprocess.Popen[str]:
        access = {
            "JOBBOARD_URL": ",".join(map(self.cluster.url, self.cluster.nodes)),
            "JOBBOARD_TLS_CA": "ca.pem",
            "JOBBOARD_TOKEN_FILE": f"{principal}.token",
        }
        return self.cluster.spawn(["-m", *command], sys.executable, {**access, "TOKEN_SECONDS": "0.01", **variables})

    def hold(self, prompt: str) -> Path:
        """The answer to this stops after three tokens, until the file is removed."""
        (file := self.cluster.folder / f"hold {prompt}").touch()
        return file

    def say(self, text: str) -> None:
        self.find("input").send_keys(f"{text}\n")

    def expect(self, *added: str, unfinished: str | None = None) -> None:
        """Checks the whole page, so anything that is lost or doubled fails."""
        self.shown += added
        wanted = [*self.shown, *filter(None, [unfinished])]
        script = "return [...document.querySelectorAll('main p')].map((one) => one.textContent.trim())"
        try:
            eventually("the chat is as expected", lambda: self.browser.execute_script(script) == wanted)
        finally:
            self.assertEqual(self.browser.execute_script(script), wanted)

    def test_a_chat_shows_each_message_and_answer_once_through_kills_and_idle_ends(self) -> None:
        port = free_port()
        self.start("web", *self.web, "--port", port)
        worker = self.start("worker", *self.worker)
        eventually("the app listens", lambda: is_listening(port))
        self.browser.get(f"http://127.0.0.1:{port}/")

        self.say(f"mail {MARKUP}")
        self.find(".question button")
        self.assertFalse((self.cluster.folder / "outbox.txt").exists())
        self.take_picture("agent-question")
        self.press(".question button", "Approve")
        self.expect(*mailed(MARKUP, "the mail was sent"))
        self.say("mail spam")
        self.press(".question button", "Decline")
        self.expect(*mailed("spam", "the mail was not approved"))

        held = self.hold("leader")
        self.say("leader")
        self.expect("leader", unfinished="You said “leader”.")
        self.cluster.kill(self.cluster.get("v1/cluster")["leader"])
        held.unlink()
        self.expect(answered("leader")[1])

        held, held_goodbye = self.hold("worker"), self.hold("Sum up.")
        self.say("worker")
        self.expect("worker", unfinished="You said “worker”.")
        worker.kill()
        worker.wait()
        held.unlink()
        self.start("worker", *self.worker, IDLE_TIMEOUT="0.1s")
        self.expect(answered("worker")[1], unfinished="Goodbye for now.")

        # The job has stopped reading, and has not ended yet.
        self.say("too late")
        node = min(self.cluster.running)
        (job,) = self.cluster.get("v1/boards/default/jobs", node)["jobs"]
        eventually("the job has it", lambda: self.cluster.get(f"v1/boards/default/jobs/{job['uuid']}", node).get("signals"))
        held_goodbye.unlink()
        self.expect(*goodbye(4), *answered("too late"), *goodbye(1))
        self.say("back again")
        self.expect(*answered("back again"), *goodbye(1))

        self.browser.refresh()
        self.expect()
        self.assertEqual((self.cluster.folder / "outbox.txt").read_text(), f"{MARKUP}\n")
        of_another_chat = f"chats/{job['uuid']}/jobs/{job['uuid']}/output"
        status = self.browser.execute_script("return fetch(arguments[0]).then((one) => one.status)", of_another_chat)
        self.assertEqual(status, 404)
        self.resize(390, "dark")
        self.check_for_barriers()
        self.take_picture("agent-390")
