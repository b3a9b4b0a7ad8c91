"""Registering services, and calling them."""

import json
import time

from cluster import until
from scenario import COUNT, LANGUAGES, Scenario, each, language_of


class Services(Scenario):
    def registered(self, *fields):
        instances = self.cluster.request(f"services/{self.app}/instances")["instances"]
        return {language_of(one["id"]): [one.get(field) for field in fields] for one in instances}

    def lose_registrations(self):
        self.balancer.is_up = False
        for name in LANGUAGES:
            self.cluster.run(f"service deregister {self.app} {name}-81")
        self.balancer.is_up = True

    def test_instances_find_each_other_and_come_back_after_an_outage(self):
        found = [f"{name}-81 http://[::1]:81" for name in LANGUAGES]
        callers, services = self.start(ENDPOINTS=f"127.0.0.1:{self.cluster.ports[0]}"), self.start()
        callers.do("discover", self.app, "prod")
        callers.do("instances", gives=[])
        services.do("register", "not a name", "prod", gives={"error": "invalid_name"})
        self.balancer.is_up = False
        services.do("register", self.app, "prod")
        self.balancer.is_up = True
        callers.until("instances", found)

        self.balancer.is_up = False
        for name in LANGUAGES:
            self.cluster.run(f"service deregister {self.app} {name}-81")
        callers.until("instances", [])
        self.balancer.is_up = True
        callers.until("instances", found)

        services.do("close", "prod")
        services.do("discover", self.app, "prod")
        services.do("instances", gives=[])

    def test_polls_keep_an_instance_registered_until_its_process_freezes(self):
        self.publish(size=1, filler="x" * 500)
        clients = self.subscribe()
        clients.do("register", self.app, "prod")
        for size in (13, 2):  # The second patch changes settings that were rejected.
            self.publish(size=size, filler="x" * 500)
        clients.until("size", 2)
        until(lambda: self.registered("state"), each(["passing"]))

        with clients.frozen():
            until(lambda: ["passing", False] in self.registered("state", "held").values(), False)

    def test_calls_are_spread_over_the_instances_of_one_environment(self):
        def answers():
            rounds = [clients.ask("call", self.app, "prod", "/items/a%2Fb?n=1") for _ in range(30)]
            return {name: {one[name] for one in rounds} for name in LANGUAGES}

        for name, environment in (("a", "prod"), ("b", "prod"), ("c", "dev")):
            self.add_instance(name, environment=environment)
        clients = self.start()
        until(answers, each({"a /items/a%2Fb?n=1", "b /items/a%2Fb?n=1"}))

        self.cluster.run(f"service deregister {self.app} a")

        until(answers, each({"b /items/a%2Fb?n=1"}))

    def test_a_failed_health_callback_is_critical_and_stops_a_rollout(self):
        self.publish(size=1)
        clients = self.subscribe()
        clients.do("serve", self.app, "prod", 81, 0, True)
        until(lambda: self.registered("state"), each(["passing"]))

        for size, name in enumerate(LANGUAGES, 2):
            canary = clients.only(name)
            self.put({"size": size})
            self.cluster.run(f"rollout start {self.scope} -m test --steps instance:{name} --bake 10m")
            canary.until("size", size)

            canary.do("sick", "no database")

            until(lambda name=name: self.registered("state", "reason")[name], ["critical", "no database"])
            self.assertIn("became unhealthy", self.cluster.run(f"rollout status {self.scope} --wait", exit_code=1))

        clients.do("sick", "")
        until(lambda: self.registered("state"), each(["passing"]))

    def test_a_state_and_a_drain_survive_a_new_registration(self):
        services = self.start()
        services.do("serve", self.app, "prod", 81, 0, False)
        services.do("state", "warning", "slow disk")
        until(lambda: self.registered("state", "reason"), each(["warning", "slow disk"]))
        self.lose_registrations()
        until(lambda: self.registered("state", "reason"), each(["warning", "slow disk"]))

        services.do("drain")
        until(lambda: self.registered("state"), each(["draining"]))
        self.lose_registrations()
        until(lambda: self.registered("state"), each(["draining"]))

        self.balancer.is_up = False
        services.do("close", "served")

    def test_closing_drains_so_that_callers_leave_before_the_instance_does(self):
        def picked():
            return {name: sorted(counts) for name, counts in callers.ask("pick", 200).items()}

        self.add_instance("stays")
        services, callers = self.start(), self.start()
        self.addCleanup(services.kill)
        callers.do("discover", self.app, "prod")
        services.do("serve", self.app, "prod", 81, 1, True)
        until(lambda: len(self.registered()), COUNT + 1)
        began = time.monotonic()
        services.do("close", "served")
        self.assertGreaterEqual(time.monotonic() - began, 1)
        self.assertEqual(list(self.registered()), ["stays"])

        # This drain outlasts the scenario, so a slow machine cannot miss it.
        services.do("serve", self.app, "prod", 81, 600, True)
        until(picked, each(sorted(["stays", *(f"{name}-81" for name in LANGUAGES)])))
        services.send("close", "served")

        until(picked, each(["stays"]))
        self.assertEqual(self.registered("state"), each(["draining"]) | {"stays": ["passing"]})

    def test_calls_follow_a_split_and_fail_over_between_zones(self):
        def route(percent):
            split = [{"version": "2.*", "percent": percent}, {"percent": 100 - percent}]
            rules = json.dumps({"split": split, "failover": ["own-zone", "any"]})
            self.cluster.run(f"config put routing/prod/{self.app} --file - --format json --force", rules)
            self.cluster.run("config publish routing/prod -m test")

        def await_tenths(clients, **expected):
            """Half a tenth is more than six standard deviations of 5,000 picks."""

            def tenths():
                answers = clients.ask("pick", 5000).items()
                return {name: {one: round(count / 500) for one, count in counts.items()} for name, counts in answers}

            until(tenths, each(expected))

        for name, version, zone in (("new", "2.0", "a"), ("near", "1.0", "a"), ("far", "1.0", "b")):
            self.add_instance(name, version=version, zone=zone)
        route(10)
        in_a, in_b = self.start(ZONE="a"), self.start(ZONE="b")
        for clients in (in_a, in_b):
            clients.do("discover", self.app, "prod")
        await_tenths(in_a, new=1, near=9)
        await_tenths(in_b, new=1, far=9)

        route(70)
        await_tenths(in_a, new=7, near=3)

        self.cluster.run(f"service deregister {self.app} near")
        await_tenths(in_a, new=7, far=3)

    def test_a_registration_has_the_zone_and_region_of_its_client(self):
        self.start(ZONE="eu-1", REGION="eu").do("register", self.app, "prod")

        until(lambda: self.registered("zone", "region"), each(["eu-1", "eu"]))
