"""BullMQ has no worker command, so this file is one. Its argument is the concurrency."""

import asyncio
import sys

import bullmq  # type: ignore[import-not-found]
import servers

QUEUE = "default"
_OPTIONS = {"connection": f"redis://127.0.0.1:{servers.REDIS_PORT}"}


async def fill(count: int) -> None:
    queue = bullmq.Queue(QUEUE, _OPTIONS)
    for _ in range(count // 1000):
        await queue.addBulk([{"name": "nothing", "data": {"number": number}} for number in range(1000)])
    await queue.close()


async def _nothing(job: object, token: str) -> None:
    pass


async def _work(concurrency: int) -> None:
    await bullmq.Worker(QUEUE, _nothing, {**_OPTIONS, "concurrency": concurrency, "autorun": False}).run()


if __name__ == "__main__":
    asyncio.run(_work(int(sys.argv[1])))
