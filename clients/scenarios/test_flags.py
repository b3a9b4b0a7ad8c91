"""Feature flags, which each client evaluates in its own process."""

from random import Random

from cluster import Outage, until
from random_flags import GROUPS, USERS, random_flags
from scenario import COUNT, LANGUAGES, Scenario, each


class Flags(Scenario):
    def test_flags_choose_the_same_users_as_the_library_for_dotnet(self):
        random = Random(1)
        flags = random_flags(random, 80)
        custom = {"enabled": True, "conditions": {"client_filters": [{"name": "Browser"}]}}
        self.put(flags | {"custom": custom, "cache": {"enabled": True, "size": 1}}, "/flags")
        self.cluster.run(f"config publish {self.scope} -m test")
        clients = self.start()
        clients.do("flags", self.scope)

        for user in USERS:
            groups = random.sample(GROUPS, random.randrange(3))
            body = {"context": {"targetingKey": str(user), "groups": groups}}
            answers = self.cluster.request(f"apps/{self.scope}/ofrep/v1/evaluate/flags", body)["flags"]
            answers = [one for one in answers if one["key"] != "custom"]
            self.assertEqual(len(answers), len(flags))
            for one in answers:
                variant = None if one["variant"] in ("on", "off") else {"name": one["variant"], "value": one["value"]}
                clients.do("evaluate", one["key"], user, groups, gives=[one["metadata"]["enabled"], variant])
        clients.do("evaluate", "cache", "ann", [], gives=[False, None])
        clients.do("evaluate", "custom", "ann", [], gives={"error": "invalid_flag"})

    def test_flags_send_no_validator(self):
        member = self.enterContext(Outage())
        endpoint = f"http://127.0.0.1:{member.server_port}"

        self.start(ENDPOINTS=endpoint, CACERT="", TOKEN="").do("flags", self.scope)

        validators = {host: query.get("validator") for host, query in member.first_queries.items()}
        self.assertEqual(validators, each(None))

    def test_flags_are_off_until_they_are_published(self):
        self.start(TOKEN="wrong").do("flags", self.scope, gives={"error": "invalid_token"})
        early, offline = self.start(), self.start()
        early.do("flags", self.scope)
        self.balancer.is_up = False
        offline.do("flags", self.scope)
        offline.do("evaluate", "new", "ann", [], gives=[False, None])
        self.balancer.is_up = True

        self.cluster.run(f"flag on {self.scope} new --draft")
        self.cluster.run(f"config publish {self.scope} -m flag")
        on = each([True, None])
        until(lambda: [one.ask("evaluate", "new", "ann", []) for one in (early, offline)], [on, on])

    def test_a_client_can_be_the_canary_of_the_first_flag(self):
        self.publish(size=1)
        clients = self.start()
        clients.do("flags", self.scope)
        until(lambda: self.listed("state"), ["applied"] * COUNT)
        off = each([False, None])

        self.cluster.run(f"flag on {self.scope} new --draft")
        self.cluster.run(f"rollout start {self.scope} -m flag --steps instance:{LANGUAGES[0]} --bake 10m")
        until(lambda: clients.ask("evaluate", "new", "ann", []), off | {LANGUAGES[0]: [True, None]})

        self.cluster.run(f"rollout abort {self.scope}")
        until(lambda: clients.ask("evaluate", "new", "ann", []), off)
