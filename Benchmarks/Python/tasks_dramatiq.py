import dramatiq
import servers
from dramatiq.brokers.redis import RedisBroker

dramatiq.set_broker(RedisBroker(port=servers.REDIS_PORT))


def _nothing(number: int) -> None:
    pass


nothing = dramatiq.actor(_nothing, actor_name="nothing")
