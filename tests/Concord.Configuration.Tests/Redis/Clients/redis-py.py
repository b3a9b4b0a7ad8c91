"""A service that reads Redis with redis-py 8, which keeps copies itself. New settings are published at "ready"."""

import asyncio
import sys
import time

import redis
import redis.asyncio
from redis.cache import CacheConfig
from redis.keyspace_notifications import KeyspaceChannel, KeyspaceNotifications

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


async def read_many():
    pool = redis.asyncio.BlockingConnectionPool(max_connections=4, **PLACE)
    async with redis.asyncio.Redis(connection_pool=pool) as shared:
        return await asyncio.gather(*(shared.hget("orders/prod", "Greeting") for _ in range(200)))


answers = asyncio.run(read_many())
say("pool", len(answers), *set(answers))

notifications = KeyspaceNotifications(service.redis_client)
notifications.subscribe(KeyspaceChannel("orders*"))

cached = redis.Redis(protocol=3, cache_config=CacheConfig(), **PLACE)
say("copy", cached.hgetall("orders/prod")["Greeting"], "kept" if cached.get_cache().size == 1 else "lost")
notifications.get_message(timeout=10)
say("ready")

while (told := notifications.get_message(timeout=1)) is None:
    pass
say("told", told.channel, told.event_type)
while cached.hgetall("orders/prod")["Greeting"] == "hello":
    time.sleep(0.01)
say("now", cached.hgetall("orders/prod")["Greeting"])
