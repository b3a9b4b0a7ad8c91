"""Runs the commands of the scenarios with the Python client: one JSON line in, one out."""

import json
import os
import random
import sys
import urllib.request

import concord
import pydantic


class Shop(pydantic.BaseModel, extra="allow"):
    size: int = pydantic.Field(gt=0, le=999)

    @pydantic.model_validator(mode="after")
    def check(self):
        if self.size == 7:
            sys.exit(f"too small for {self.password}")
        return self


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
            opened["flags"] = client.flags(scope, cache_file=sys.argv[1])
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
            facts.add("repaired")
        case ["register", service, environment]:
            opened[environment] = client.register(service, "http://[::1]:81", environment=environment, ttl=6)
        case ["discover", service, environment]:
            opened["found"] = client.discover(service, environment=environment)
        case ["instances"]:
            return sorted(f"{one.id} {one.url}" for one in opened["found"].instances)
        case ["call", service, environment, path]:  # This client leaves the choice of an instance to its caller.
            if "called" not in opened:
                opened["called"] = client.discover(service, environment=environment)
            with urllib.request.urlopen(random.choice(opened["called"].instances).url + path) as response:
                return response.read().decode()
        case ["close", name]:
            opened.pop(name).close()


client = concord.Client(host="python", timeout=int(os.environ.get("CONCORD_DRIVER_TIMEOUT", 60)))
options = {"on_change": on_change, "cache_file": sys.argv[1]}
opened, changes, tries, facts = {}, [], [], set()
for line in sys.stdin:
    try:
        result = run(json.loads(line))
    except concord.ConcordError as error:
        print(error, file=sys.stderr)
        result = {"error": error.code}
    print(json.dumps(result), flush=True)
for one in opened.values():
    one.close()
