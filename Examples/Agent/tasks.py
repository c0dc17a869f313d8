"""A chat as a workflow. Everything that the page shows is its output."""

import logging
import os

import jobboard
import services

app = jobboard.App()
IDLE_TIMEOUT = os.environ.get("IDLE_TIMEOUT", "1m")
#: A job has a limited number of steps. Further messages start a successor.
MAX_TURNS = 200

# These lines appear on the job's page in the console.
log = logging.getLogger("agent")
log.addHandler(jobboard.LogHandler())
log.setLevel(logging.INFO)


def think(step: str, history: services.History) -> str:
    """Streams a reply, and adds it to the history."""
    run = jobboard.current()

    def stream() -> str:
        log.info("asking the model about %d messages", len(history))
        reply = ""
        for token in services.stream_reply(history):
            run.emit("token", token)
            reply += token
        return reply

    # If the step fails or its worker dies, it runs again, and readers learn that the earlier tokens are void.
    reply = run.step(step, stream)
    history.append(("agent", reply))
    return reply


def call_tool(turn: int, mail: str) -> str:
    run = jobboard.current()
    run.emit("question", {"turn": turn, "text": mail})
    # The name has the turn, so that a late or repeated approval can't allow another call.
    request = run.next_request(f"approve {turn}", timeout="1h")
    is_approved = request is not None and request.value is True
    outcome = run.step(f"mail {turn}", lambda: services.send_mail(mail)) if is_approved else "the mail was not approved"
    run.emit("outcome", {"turn": turn, "text": outcome})
    if request is not None:
        request.answer(outcome)
    return outcome


@app.task(timeout=600)
def chat() -> None:
    run = jobboard.current()
    history: services.History = []
    for turn in range(1, MAX_TURNS + 1):
        # While it waits, the job holds no worker. It then runs again from the top, and emits nothing twice.
        message = run.next_request("say", timeout=IDLE_TIMEOUT)
        if message is None:
            break
        run.emit("message", message.value)
        history.append(("user", message.value["text"]))
        if mail := think(f"reply {turn}", history).partition(services.SEND_MAIL)[2].strip():
            history.append(("tool", call_tool(turn, mail)))
            think(f"report {turn}", history)
    # A message that arrives from here on isn't lost: the cluster starts a successor with it.
    think("goodbye", [*history, ("user", "Sum up.")])
