"""A WSGI application that opens everything at import, which gunicorn --preload does before it forks."""

import atexit
import json
import os

import concord

name = os.environ["APPLICATION"]
client = concord.Client(host="python", timeout=60)
settings = client.subscribe(f"{name}/prod", lambda found: {"size": found["size"]})
atexit.register(client.register(name, "http://127.0.0.1:81", environment="prod", ttl=300).close)
stock = client.discover(f"{name}-stock", environment="prod")


def application(_, start_response):
    start_response("200 OK", [])
    return [json.dumps({"pid": os.getpid(), "size": settings.value["size"], "stock": len(stock.instances)}).encode()]
