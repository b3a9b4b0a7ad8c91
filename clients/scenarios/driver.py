"""Runs the commands of the scenarios with the Python client: one JSON line in, one out."""

import json
import sys

import concord
import pydantic


class Shop(pydantic.BaseModel, strict=True, extra="allow"):
    size: int = pydantic.Field(gt=0)


def on_change(shop):
    tries.append(shop.size)
    if shop.size == 13 and "repaired" not in facts:
        raise RuntimeError(f"cannot connect with {shop.password}")
    changes.append(shop.size)


def run(command):
    match command:
        case ["get", scope, labels]:
            return client.get(scope, labels=labels)
        case ["subscribe", scope]:
            opened["shop"] = client.subscribe(scope, Shop.model_validate, on_change=on_change, cache_file=sys.argv[1])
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
        case ["close", name]:
            opened.pop(name).close()


client = concord.Client(host="python", timeout=60)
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
