"""Runs the commands of the scenarios with the Python client: one JSON line in, one out."""

import collections
import json
import os
import sys
import urllib.request
from datetime import timedelta

import concord
import pydantic
from concord.pydantic import Duration
from concord.testing import FakeFlags, FakeSubscription


class Shop(pydantic.BaseModel, extra="allow"):
    size: int = pydantic.Field(gt=0, le=999)

    @pydantic.model_validator(mode="after")
    def check(self):
        if self.size == 7:
            sys.exit(f"too small for {self.password}")
        return self


class Timing(pydantic.BaseModel):
    wait: Duration


def check_health():
    if facts.get("sickness"):
        raise RuntimeError(facts["sickness"])


def on_change(shop):
    tries.append(shop.size)
    if shop.size == 13 and "repaired" not in facts:
        raise RuntimeError(f"cannot connect with {shop.password}")
    changes.append(shop.size)


def run(command):
    match command:
        case ["get", scope, labels]:
            return client.get(scope, labels=labels)
        case ["select", labels, names]:
            options.update(labels=labels, names=names)
        case ["subscribe", scope]:
            opened["shop"] = client.subscribe(scope, Shop.model_validate, **options)
        case ["flags", scope]:
            opened["flags"] = client.flags(scope)
        case ["evaluate", *question]:
            variant = opened["flags"].variant(*question)
            return [opened["flags"].is_enabled(*question), variant and vars(variant)]
        case ["size"]:
            return opened["shop"].value.size
        case ["changes"]:
            return changes
        case ["tries"]:
            return tries
        case ["repair"]:
            facts["repaired"] = True
        case ["register", service, environment]:
            url = "http://[::1]:81"
            opened[environment] = client.register(service, url, environment=environment, ttl=6, drain_time=0)
        case ["serve", service, environment, port, drain_time, has_check]:
            opened["served"] = client.register(
                service,
                f"http://127.0.0.1:{port}",
                environment=environment,
                ttl=6,
                drain_time=drain_time,
                health=check_health if has_check else None,
                health_interval=0.2,
            )
        case ["sick", text]:
            facts["sickness"] = text
        case ["state", state, note]:
            opened["served"].set_health(state, note)
        case ["drain"]:
            opened["served"].drain()
        case ["discover", service, environment]:
            opened["found"] = client.discover(service, environment=environment)
        case ["instances"]:
            return sorted(f"{one.id} {one.url}" for one in opened["found"].instances)
        case ["pick", count]:
            return collections.Counter(opened["found"].pick().id for _ in range(count))
        case ["call", service, environment, path]:
            if "called" not in opened:
                opened["called"] = client.discover(service, environment=environment)
            with urllib.request.urlopen(opened["called"].pick().url + path) as response:
                return response.read().decode()
        case ["plain", settings]:
            opened["shop"] = FakeSubscription(settings, Shop.model_validate, on_change=on_change)
        case ["change", settings]:
            opened["shop"].publish(settings)
        case ["plain-flags", flags]:
            opened["flags"] = FakeFlags(flags)
        case ["switch", name, is_on]:
            opened["flags"].set(name, is_on)
        case ["duration", text]:
            return FakeSubscription({"wait": text}, Timing.model_validate).value.wait // timedelta(milliseconds=1)
        case ["close", name]:
            opened.pop(name).close()


client = concord.Client(host="python", timeout=int(os.environ.get("CONCORD_DRIVER_TIMEOUT", 60)))
options = {"on_change": on_change, "cache_file": sys.argv[1] if len(sys.argv) > 1 else None}
opened, changes, tries, facts = {}, [], [], {}
for line in sys.stdin:
    try:
        result = run(json.loads(line))
    except concord.ConcordError as error:
        print(error, file=sys.stderr)
        result = {"error": error.code}
    print(json.dumps(result), flush=True)
client.close()
