from contextlib import ExitStack, suppress
from uuid import uuid4

import celery
import jobboard.celery  # noqa: F401
import kombu
import kombu.pools
import pytest
from jobboard._nodes import TIMEOUT, wait_for
from jobboard.testing import LocalCluster, TestBoard


class Inbox(list):
    """The messages that a consumer has received."""

    def __init__(self, connection, queues, **options):
        self.connection, self.channel = connection, connection.channel()
        queues = [kombu.Queue(queue) if isinstance(queue, str) else queue for queue in queues]
        self.consumer = kombu.Consumer(self.channel, queues, on_message=self.append, **options)
        self.consumer.consume()

    def drain(self):
        with suppress(TimeoutError):
            while True:
                self.connection.drain_events(timeout=0.01)

    def wait(self, count):
        wait_for(lambda: self.drain() or len(self) >= count, f"{count} messages")
        return self

    @property
    def bodies(self):
        return [message.payload for message in self]


class Broker:
    """Makes connections and apps whose boards no other test uses."""

    def __init__(self, test_board, stack):
        self.client, self.prefix, self._stack = test_board.client, f"{test_board.name}.", stack
        self.address = test_board.url.partition("://")[2]
        self.url = f"jobboard://{self.address}"

    def connect(self, url=None, ssl=False, **options):
        options = {"prefix": self.prefix, **options}
        connection = kombu.Connection(url or self.url, ssl=ssl, connect_timeout=TIMEOUT, transport_options=options)
        return self._stack.enter_context(connection)

    def app(self, main="shop", options=(), **settings):
        app = celery.Celery(main, set_as_current=False, fixups=[])
        options = {"prefix": self.prefix, **dict(options)}
        app.conf.broker_connection_timeout = TIMEOUT
        app.conf.update({"broker_url": self.url, "broker_transport_options": options, "result_expires": None} | settings)
        return self._stack.enter_context(app)

    def board(self, queue="celery"):
        return self.client.using(board=self.prefix + queue)

    def boards(self):
        return {each.board.removeprefix(self.prefix) for each in self.client.boards() if each.board.startswith(self.prefix)}

    def schedules(self):
        """Each with its queue."""
        boards = [each.board for each in self.client.boards() if each.schedules and each.board.startswith(self.prefix)]
        return [(name.removeprefix(self.prefix), each) for name in boards for each in self.client.using(board=name).schedules()]

    def jobs(self, queue="celery", **query):
        return list(self.board(queue).jobs(**query))

    def publish(self, *bodies, routing_key="celery", **options):
        producer = self.connect().Producer()
        for body in bodies:
            producer.publish(body, routing_key=routing_key, **options)

    def get(self, queue="celery", no_ack=False, **options):
        return kombu.Queue(queue, channel=self.connect(**options)).get(no_ack, accept=["json", "pickle", "text/plain"])

    def consume(self, *queues, connection=None, **options):
        return Inbox(connection or self.connect(), queues or ["celery"], **options)

    def delete_schedules(self):
        for queue, each in self.schedules():
            self.board(queue).delete_schedule(each.schedule)


def _broker(test_board, monkeypatch):
    # They would override the apps' settings.
    for name in ("BROKER_URL", "BROKER_READ_URL", "BROKER_WRITE_URL", "RESULT_BACKEND"):
        monkeypatch.delenv(f"CELERY_{name}", raising=False)
    with ExitStack() as stack:
        # Before the test board restores the same variables.
        stack.callback(monkeypatch.undo)
        stack.callback(kombu.pools.reset)
        broker = Broker(test_board, stack)
        stack.callback(broker.delete_schedules)
        yield broker


@pytest.fixture
def broker(job_board, monkeypatch):
    yield from _broker(job_board, monkeypatch)


@pytest.fixture(scope="session")
def secure_node():
    with LocalCluster(secure=True) as node:
        yield node


@pytest.fixture
def secure_broker(secure_node, monkeypatch):
    """Its connections have the role admin, unless they name another token."""
    with TestBoard(secure_node) as test_board:
        yield from _broker(test_board, monkeypatch)


@pytest.fixture
def grant(secure_node, secure_broker):
    """Makes the transport options for a token with some roles, on the given queues or on all boards."""

    def grant(roles, *queues):
        boards = [secure_broker.prefix + queue for queue in queues]
        return {"token_file": secure_node.add_token(uuid4().hex, roles, boards=boards)}

    return grant
