"""The compared systems, in the order of the tables."""

from .etcd import Etcd
from .jobboard import Jobboard, JobboardBatches, JobboardHTTP, JobboardHTTPBatches, JobboardShared, JobboardUnkept
from .limit import Limit
from .nats import Nats
from .postgresql import PostgreSQL, PostgreSQLSingle
from .rabbitmq import RabbitMQ
from .redis import Redis, RedisSingle, Valkey
from .zookeeper import ZooKeeper

US = Jobboard
PEERS = (
    JobboardShared, JobboardHTTP, JobboardBatches, JobboardHTTPBatches, JobboardUnkept, Limit, Etcd, ZooKeeper, Nats, RabbitMQ,
    Valkey, Redis, RedisSingle, PostgreSQL, PostgreSQLSingle,
)
