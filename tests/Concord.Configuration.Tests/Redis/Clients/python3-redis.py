"""A service that reads Redis with redis-py 4, as Debian has it. New settings are published when it says "ready"."""

import sys
import time
from concurrent.futures import ThreadPoolExecutor

import redis

PLACE = {"host": "127.0.0.1", "port": int(sys.argv[1]), "decode_responses": True}


class ConfigService:
    def __init__(self, host, port, db):
        self.redis_client = redis.Redis(host=host, port=port, db=db, decode_responses=True)

    def get_config(self, key):
        return self.redis_client.hgetall(key)


def say(*words):
    print(*words, flush=True)


service = ConfigService(PLACE["host"], PLACE["port"], 0)
say("settings", *(f"{key}={value}" for key, value in sorted(service.get_config("orders/prod").items())))

# Many threads share a few connections.
shared = redis.Redis(connection_pool=redis.BlockingConnectionPool(max_connections=4, **PLACE))
with ThreadPoolExecutor(16) as threads:
    answers = list(threads.map(lambda _: shared.hgetall("orders/prod")["Greeting"], range(200)))
say("pool", len(answers), *set(answers))

service.redis_client.config_set("notify-keyspace-events", "KEA")
channels = service.redis_client.pubsub(ignore_subscribe_messages=True)
channels.psubscribe("__keyspace@0__:orders*")

# Cached copies in memory. With version 2 of the protocol, a second connection learns which of them are outdated.
listening = redis.Redis(connection_pool=redis.ConnectionPool(max_connections=1, **PLACE))
number = listening.client_id()
old = listening.pubsub(ignore_subscribe_messages=True)
old.subscribe("__redis__:invalidate")
old.get_message(timeout=10)
reading = redis.Redis(single_connection_client=True, **PLACE)
reading.client_tracking_on(clientid=number)
copies = {}


def read(key):
    while (message := old.get_message()) is not None:
        for name in message["data"] or list(copies):
            copies.pop(name, None)
    if key not in copies:
        copies[key] = reading.hgetall(key)
    return copies[key]


say("copy", read("orders/prod")["Greeting"], "kept" if read("orders/prod") is read("orders/prod") else "lost")
channels.get_message(timeout=10)
say("ready")

while (message := channels.get_message(timeout=1)) is None:
    pass
say("told", message["channel"], message["data"])
while read("orders/prod")["Greeting"] == "hello":
    time.sleep(0.01)
say("now", read("orders/prod")["Greeting"])
