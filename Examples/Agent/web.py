"""Serves the page, and passes its requests on to the cluster. Only this process has a token, and it keeps no state."""

import json
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Annotated, Any
from uuid import UUID

from fastapi import FastAPI, Header, HTTPException
from fastapi.responses import StreamingResponse
from fastapi.staticfiles import StaticFiles
from jobboard import JobHandle
from jobboard.errors import InvalidArgument, NotFound, Unanswered, Unclaimable
from pydantic import BaseModel, Field
from tasks import app, chat


class Message(BaseModel):
    #: The page chooses it, and can so repeat a request whose answer it has missed.
    id: UUID
    text: str = Field(min_length=1, max_length=2000)


class Decision(BaseModel):
    turn: int = Field(gt=0, lt=10_000)
    approved: bool


@asynccontextmanager
async def lifespan(_: FastAPI) -> AsyncIterator[None]:
    with app.client:
        async with app.async_client:
            yield


api = FastAPI(lifespan=lifespan)


async def find(chat_id: UUID, job_id: UUID) -> JobHandle[None]:
    """The token can read the whole board, but a page may see only its own chat."""
    try:
        handle = await app.ahandle(job_id)
    except NotFound:
        handle = None
    if handle is None or handle.job.key != f"chat:{chat_id}":
        raise HTTPException(404, "the chat has no such job")
    return handle


@api.post("/chats/{chat_id}/messages", status_code=202)
async def say(chat_id: UUID, message: Message) -> str:
    """Returns the job that has the message: the one that holds the chat's key, or a new one."""
    job = await app.async_client.post_with_signal(
        chat.using(key=f"chat:{chat_id}").job(), "say", message.model_dump(mode="json"), idempotency_key=str(message.id)
    )
    return job.uuid


@api.post("/chats/{chat_id}/jobs/{job_id}/decisions")
async def decide(chat_id: UUID, job_id: UUID, decision: Decision) -> Any:
    """Returns the tool's outcome. A second click waits for the same answer."""
    handle = await find(chat_id, job_id)
    try:
        return await handle.aask(
            f"approve {decision.turn}", decision.approved, idempotency_key=f"{job_id}:{decision.turn}", timeout=30
        )
    except (InvalidArgument, Unanswered, Unclaimable):
        raise HTTPException(409, "it is too late for this decision") from None
    except TimeoutError:
        raise HTTPException(504, "the agent has not answered yet") from None


@api.get("/chats/{chat_id}/jobs/{job_id}/output")
async def follow(chat_id: UUID, job_id: UUID, last_event_id: Annotated[int, Header(ge=0)] = 0) -> StreamingResponse:
    """Server-Sent Events. The library goes on through a change of the leader, and the browser through a restart of this app."""
    handle = await find(chat_id, job_id)

    async def events() -> AsyncIterator[str]:
        async for entry in handle.afollow(after=last_event_id, with_end=True):
            # The log is for operators.
            if entry.topic != "$log":
                names = ("kind", "position", "topic", "step", "value", "void_from", "state", "successor")
                yield f"id: {entry.position}\ndata: {json.dumps({name: getattr(entry, name) for name in names})}\n\n"

    return StreamingResponse(events(), media_type="text/event-stream")


api.mount("/", StaticFiles(directory=Path(__file__).with_name("page"), html=True))
