"""The shop's HTTP API. It posts jobs and reads their state, and leaves the work to the worker."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Literal
from uuid import UUID, uuid4

from fastapi import FastAPI, HTTPException
from jobboard.errors import NotFound
from pydantic import BaseModel
from tasks import Order, Receipt, app, checkout, price


class Status(BaseModel):
    id: UUID
    state: Literal["pending", "shipped", "failed"]
    receipt: Receipt | None = None


@asynccontextmanager
async def lifespan(_: FastAPI) -> AsyncIterator[None]:
    with app.client:
        async with app.async_client:
            yield


api = FastAPI(lifespan=lifespan)


@api.post("/orders", status_code=202)
async def place_order(order: Order) -> Status:
    # We choose the uuids, so that the checkout can name the jobs that it waits for.
    order_id, items = uuid4(), {uuid4(): item for item in order.items}
    jobs = [price.using(uuid=uuid).job(item) for uuid, item in items.items()]
    jobs.append(checkout.using(uuid=order_id, after=list(items)).job(order))
    # One post is atomic: there is never half an order on the board.
    await app.async_client.post_many(jobs)
    return Status(id=order_id, state="pending")


@api.get("/orders/{order_id}")
async def order_status(order_id: UUID) -> Status:
    try:
        handle = await app.ahandle(order_id)
    except NotFound:
        handle = None
    if handle is None or handle.job.name != checkout.name:
        raise HTTPException(404, "there is no such order")
    if handle.job.state == "COMPLETE":
        return Status(id=order_id, state="shipped", receipt=await handle.aresult())
    return Status(id=order_id, state="failed" if handle.job.state == "TRASHED" else "pending")
