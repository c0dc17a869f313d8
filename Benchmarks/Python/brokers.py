"""Celery's brokers: how to start each, how to kill the server that leads, and how many tasks it still holds."""

from __future__ import annotations

import json
import os
from abc import ABC, abstractmethod
from typing import Any

import jobboard
import redis
import servers
from Comparison import processes
from Comparison.systems import rabbitmq
from Comparison.systems.jobboard import Jobboard
from Comparison.systems.redis import RedisSingle
from nodes import Failure, wait_for

QUEUE = "celery"
#: Seconds after which an unacknowledged task is delivered again. RabbitMQ does so when the connection ends.
REDELIVERY = 10


class Broker(ABC):
    title: str
    failover_title: str
    #: Its kind, for `servers`.
    server: str
    #: Celery's settings for it.
    settings: dict[str, Any]

    @abstractmethod
    def start(self, stage: processes.Stage) -> None: ...

    @abstractmethod
    def prepare_failover(self, stage: processes.Stage) -> str:
        """Returns the stage's name for the server to kill."""

    @abstractmethod
    def held(self, stage: processes.Stage) -> int:
        """The tasks that are waiting or unacknowledged, after a fail-over."""


class OnJobboard(Broker):
    title = failover_title = "jobboard, 3 nodes"
    server = "jobboard"

    def start(self, stage: processes.Stage) -> None:
        self._system = Jobboard(os.environ["JOBBOARD"])
        self._system.start(stage)
        self._addresses = [f"127.0.0.1:{node['http_port']}" for node in self._system.cluster.nodes.values()]
        self.settings = {
            "broker_transport": "jobboard.celery:Transport",
            "broker_url": f"jobboard://{','.join(self._addresses)}",
            "broker_transport_options": {"ttl": REDELIVERY},
        }

    def prepare_failover(self, stage: processes.Stage) -> str:
        return f"n{wait_for(lambda: self._system.leader_status(stage), 'no leader')['node']}"

    def held(self, stage: processes.Stage) -> int:
        with jobboard.Client(self._addresses, QUEUE) as client:
            return client.count()


class OnRedis(Broker):
    """The replica and Sentinel join only for the fail-over, so that they don't slow the rates."""

    title, failover_title = "Redis, 1 node", "Redis, a replica and Sentinel"
    server = "redis"
    _REPLICA, _SENTINEL = servers.REDIS_PORT + 1, servers.REDIS_PORT + 10

    def start(self, stage: processes.Stage) -> None:
        self._system = RedisSingle()
        self._system.start(stage)
        self.settings = {"broker_url": f"redis://127.0.0.1:{servers.REDIS_PORT}"}

    def prepare_failover(self, stage: processes.Stage) -> str:
        self._system.start_node(stage, 2)
        with redis.Redis("127.0.0.1", self._REPLICA) as replica:
            wait_for(lambda: replica.info()["master_link_status"] == "up", "the replica of Redis does not connect", 60)
        (stage.folder / "sentinel.conf").write_text(
            f"bind 127.0.0.1\nport {self._SENTINEL}\nsentinel monitor primary 127.0.0.1 {servers.REDIS_PORT} 1\n"
            "sentinel down-after-milliseconds primary 1000\n"
        )
        stage.spawn("sentinel", ["redis-server", "sentinel.conf", "--sentinel"])
        stage.wait_for_port(self._SENTINEL)
        with redis.Redis("127.0.0.1", self._SENTINEL) as sentinel:
            wait_for(lambda: sentinel.sentinel_slaves("primary"), "Sentinel does not find the replica", 60)
        # By default, a task would return after an hour, and kombu would look for such tasks every 100 s.
        options = {"visibility_timeout": REDELIVERY, "unacked_mutex_expire": REDELIVERY}
        options |= {"unacked_restore_interval": 1, "unacked_restore_throttle": 1}
        self.settings = {
            "broker_url": f"sentinel://127.0.0.1:{self._SENTINEL}",
            "broker_transport_options": {"master_name": "primary", **options},
        }
        return "r1"

    def held(self, stage: processes.Stage) -> int:
        with redis.Redis("127.0.0.1", self._REPLICA) as promoted:
            return sum(promoted.pipeline().llen(QUEUE).hlen("unacked").execute())


class OnRabbitMQ(Broker):
    title = failover_title = "RabbitMQ, 3 nodes"
    server = "rabbitmq"

    def start(self, stage: processes.Stage) -> None:
        self._system, self._asked = rabbitmq.RabbitMQ(), 1
        self._system.start(stage)
        self.settings = {
            "broker_url": ";".join(f"amqp://127.0.0.1:{rabbitmq.PORT + node}" for node in (1, 2, 3)),
            "broker_transport_options": {"confirm_publish": True},
            "task_default_queue_type": "quorum",
        }

    def _queue(self, stage: processes.Stage, *columns: str) -> Any:
        listed = self._system.control(stage, self._asked, "list_queues", "name", *columns, "--formatter", "json")
        return next(queue for queue in json.loads(listed) if queue["name"] == QUEUE)

    def prepare_failover(self, stage: processes.Stage) -> str:
        queue = self._queue(stage, "leader", "members")
        if len(queue["members"]) != 3:
            raise Failure(f"RabbitMQ's queue is not on three nodes: {queue}")
        leader: str = queue["leader"].partition("@")[0]
        self._asked = 2 if leader == "r1" else 1
        return leader

    def held(self, stage: processes.Stage) -> int:
        return int(self._queue(stage, "messages")["messages"])


ALL: list[Broker] = [OnJobboard(), OnRedis(), OnRabbitMQ()]
