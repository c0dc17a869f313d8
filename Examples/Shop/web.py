"""The shop's HTTP API. It posts jobs, signals them and reads their state, and leaves the work to the worker."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Literal
from uuid import UUID

from fastapi import FastAPI, HTTPException
from jobboard import JobHandle
from jobboard.errors import NotFound, Unclaimable
from pydantic import BaseModel
from tasks import Order, Receipt, app, checkout


class Status(BaseModel):
    id: UUID
    state: Literal["pending", "needs_approval", "shipped", "failed"]
    receipt: Receipt | None = None


class Decision(BaseModel):
    approved: bool


@asynccontextmanager
async def lifespan(_: FastAPI) -> AsyncIterator[None]:
    with app.client:
        async with app.async_client:
            yield


api = FastAPI(lifespan=lifespan)


async def find(order_id: UUID) -> JobHandle[Receipt]:
    try:
        handle = await app.ahandle(order_id)
    except NotFound:
        handle = None
    if handle is None or handle.job.name != checkout.name:
        raise HTTPException(404, "there is no such order")
    return handle


@api.post("/orders", status_code=202)
async def place_order(order: Order) -> Status:
    handle = await checkout.apost(order)
    return Status(id=UUID(handle.uuid), state="pending")


@api.post("/orders/{order_id}/approval", status_code=202)
async def decide(order_id: UUID, decision: Decision) -> None:
    handle = await find(order_id)
    try:
        await handle.asignal("approval", decision.approved)
    except Unclaimable:
        raise HTTPException(409, "the order has ended") from None


@api.get("/orders/{order_id}")
async def order_status(order_id: UUID) -> Status:
    handle = await find(order_id)
    if handle.job.state == "COMPLETE":
        return Status(id=order_id, state="shipped", receipt=await handle.aresult())
    if handle.job.state == "TRASHED":
        return Status(id=order_id, state="failed")
    needs_approval = any(step.name == "approval" and step.state == "pending" for step in handle.job.steps)
    return Status(id=order_id, state="needs_approval" if needs_approval else "pending")
