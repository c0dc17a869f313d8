"""Stand-ins for a language model, and for the tool that it can call."""

import os
import time
from collections.abc import Iterator

#: Who has said what: "user", "agent" or "tool".
History = list[tuple[str, str]]
#: The model calls the tool by ending its reply with this word and the mail's text.
SEND_MAIL = "SEND_MAIL"


def stream_reply(history: History) -> Iterator[str]:
    """The model is slow, which leaves you time to kill a worker or a node."""
    role, text = history[-1]
    if role == "tool":
        reply = f"The tool says that {text}. What else can I do?"
    elif text == "Sum up.":
        reply = f"Goodbye for now. Messages in this chat: {sum(role == 'user' for role, _ in history) - 1}."
    elif text.lower().startswith("mail "):
        reply = f"I will send that if you approve. {SEND_MAIL} {text[5:]}"
    else:
        reply = f"You said “{text}”. I am only a stand-in, but begin a message with “mail”, and I will call a tool."
    for word in reply.split():
        time.sleep(float(os.environ.get("TOKEN_SECONDS", "0.25")))
        yield f"{word} "


def send_mail(text: str) -> str:
    """Each call adds a line to outbox.txt."""
    with open("outbox.txt", "a", encoding="utf-8") as outbox:
        print(text, file=outbox)
    return "the mail was sent"
