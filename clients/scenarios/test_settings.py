"""Reading, validating and following settings."""

import json
import socket
import tempfile
import unittest
from pathlib import Path

from cluster import Balancer, Cluster, until
from scenario import COUNT, LANGUAGES, Scenario, each, slow

WITH_KEY_USAGE = [name for name in LANGUAGES if name in ("go", "java")]


class Settings(Scenario):
    def test_one_call_gets_typed_settings_with_a_token_and_a_trusted_certificate(self):
        settings = {"on": False, "text": "false", "none": None, "db": {"ports": [1, 2.5], "name": 'é😀"\n'}, "list": []}
        self.cluster.run(f"config put {self.scope}@zone=a --file - --format properties", "on=True")
        self.publish(**settings)
        token = self.folder / "token"
        token.write_text("wrong")
        clients = self.start(TOKEN="", TOKEN_FILE=str(token))
        clients.do("get", self.scope, {}, gives={"error": "invalid_token"})

        token.write_text(f"\ufeff{self.cluster.token}\r\n")

        clients.do("get", self.scope, {}, gives=settings)
        clients.do("get", self.scope, {"zone": "a"}, gives=settings | {"on": True})
        clients.do("subscribe", "missing/prod", gives={"error": "unknown_application"})
        self.start(TOKEN="", USER="root", PASSWORD="secret").do("get", self.scope, {}, gives=settings)
        self.start(CACERT="").do("get", self.scope, {}, gives={"error": "unavailable"})

    def test_releases_are_validated_and_reported_without_their_secrets(self):
        self.publish(size=1)
        clients = self.subscribe()
        for wrong in ("many", 2.5, {"width": 2}):
            self.publish("--confirm rejected", size=wrong)
            until(lambda: self.listed("state"), ["rejected"] * COUNT)
            self.assertEqual([reason[:6] for reason in self.listed("reason")], ["size: "] * COUNT)
            clients.do("size", gives=1)
            self.publish(size=1)
            until(lambda: self.listed("state"), ["applied"] * COUNT)

        self.publish(size="2")  # Formats such as .properties have no numbers.
        clients.until("size", 2)

        self.publish(size=13, password="correct-horse")
        until(lambda: self.listed("reason"), ["cannot connect with (secret)"] * COUNT)
        clients.do("size", gives=2)
        clients.do("changes", gives=[2])

    def test_a_retry_makes_those_that_have_rejected_try_once_more(self):
        retry = f"config retry {self.scope} --wait"
        self.publish(size=1)
        clients = self.subscribe()
        self.publish(size=13, password="correct-horse")
        until(lambda: self.listed("state"), ["rejected"] * COUNT)

        self.assertIn(f"0 applied, {COUNT} rejected", self.cluster.run(retry, exit_code=1))
        clients.do("tries", gives=[13, 13])

        clients.do("repair")
        self.assertIn(f"{COUNT} applied, 0 rejected", self.cluster.run(retry))
        self.assertIn("No connected instance has rejected", self.cluster.run(retry))
        self.publish(size=2)
        clients.until("size", 2)
        clients.do("tries", gives=[13, 13, 13, 2])

    def test_a_rollout_reaches_its_canary_and_is_cached_only_when_it_completes(self):
        self.publish(size=1)
        clients = self.subscribe()
        self.put({"size": 0})
        output = self.cluster.run(f"rollout start {self.scope} -m bad --steps 1 --wait", exit_code=1)
        self.assertIn("1 of 1 canary rejected", output)

        self.put({"size": 2})
        self.cluster.run(f"rollout start {self.scope} -m good --steps instance:{LANGUAGES[0]}")
        until(lambda: clients.ask("size"), each(1) | {LANGUAGES[0]: 2})
        self.cluster.run(f"rollout promote {self.scope}")
        clients.until("size", 2)
        until(lambda: self.listed("state"), ["applied"] * COUNT)
        self.assertEqual(self.cached(), each(1))

        self.cluster.run(f"rollout promote {self.scope}")
        until(self.cached, each(2))
        clients.do("changes", gives=[2])

    @slow
    def test_a_canary_counts_only_after_the_restart_that_the_schema_asks_for(self):
        self.publish(size=1, db={"hosts": ["a"]})
        schema = self.folder / f"{self.app}.json"
        schema.write_text(json.dumps({"properties": {"db": {"x-restart": True}}}))
        self.cluster.run(f"schema put {self.app} --file {schema}")
        clients = self.subscribe()
        until(lambda: [reported is not None for reported in self.listed("reported")], [True] * COUNT)
        self.put({"size": 2, "db": {"hosts": ["a", "b"]}})
        self.cluster.run(f"rollout start {self.scope} -m test --strategy restart --steps 100 --bake 1s")
        until(lambda: self.listed("restartKeys"), [["db:hosts:1"]] * COUNT)
        until(lambda: "must be restarted by hand" in self.cluster.run(f"rollout status {self.scope}"), True)

        clients.stop()
        self.subscribe()

        self.cluster.run(f"rollout status {self.scope} --wait")
        until(lambda: self.listed("restartKeys"), [[]] * COUNT)

    def test_canaries_that_close_their_clients_are_replaced_by_their_successors(self):
        self.publish(size=1)
        clients = self.subscribe()
        until(lambda: [reported is not None for reported in self.listed("reported")], [True] * COUNT)
        self.put({"size": 2})
        self.cluster.run(f"rollout start {self.scope} -m test --steps 100 --bake 10m")
        clients.until("size", 2)

        clients.stop()
        status = f"rollout status {self.scope}"
        until(lambda: f"said goodbye (limit {2 * COUNT}), and no successor" in self.cluster.run(status), True)

        self.subscribe().until("size", 2)
        self.assertIn("is running", self.cluster.run(status))
        self.cluster.run(f"rollout abort {self.scope}")

    def test_a_killed_process_is_listed_as_lost_and_a_closed_one_is_not(self):
        def states():
            listed = json.loads(self.cluster.run(f"config instances {self.scope} -o json"))
            return sorted(one["state"] for one in listed["instances"] + listed["absent"] if one.get("reported"))

        self.publish(size=1)
        closed, killed = self.subscribe(), self.subscribe()
        until(states, ["applied"] * 2 * COUNT)

        closed.do("close", "shop")
        killed.kill()

        until(states, ["lost"] * COUNT)

    @slow
    def test_a_member_that_hangs_is_passed_over(self):
        self.publish(size=1)
        other = self.enterContext(Balancer(self.cluster.ports))
        self.balancer.is_frozen = True
        clients = self.start(ENDPOINTS=f"{self.balancer.url},{other.url}", DRIVER_TIMEOUT="3")
        until(lambda: clients.ask("get", self.scope, {}), each({"size": 1}))
        clients.do("subscribe", self.scope)

        self.balancer.is_frozen, other.is_frozen = False, True
        self.publish(size=2)

        clients.until("size", 2)

    @slow
    def test_a_member_without_a_leader_is_used_only_while_no_other_answers(self):
        def register(name):
            body = {"endpoints": [{"scheme": "http", "host": name, "port": 81}], "ttlSeconds": 300}
            self.cluster.request(f"services/{self.app}/instances/{name}", body, "PUT")

        def start(**variables):
            """Only the member that will be cut off answers at first, so each client prefers it."""
            clients = self.start(ENDPOINTS=f"{self.balancer.url},{other.url}", **variables)
            clients.do("get", self.scope, {}, gives={"size": 1})
            return clients

        self.cluster = self.enterContext(Cluster())
        self.cluster.start(Path(tempfile.mkdtemp(dir=self.folder)), can_be_cut=True)
        other, self.balancer = (self.enterContext(Balancer([port])) for port in self.cluster.ports[1:])
        other.is_up = False
        self.publish(size=1)
        self.cluster.run(f"config put {self.app}/dev --file - --format json", '{"size": 0}')
        self.cluster.run(f"config publish {self.app}/dev -m test")
        register("old")
        self.cluster.run("role add reader")
        self.cluster.run(f"role grant-config reader read {self.scope}")
        token = self.cluster.run("token create reader --role reader --expires 1h").strip()
        running, starting, granted = start(), start(), start(TOKEN=token)
        running.do("subscribe", self.scope)
        running.do("discover", self.app, "prod")

        self.cluster.cut(2)
        self.publish(size=2)
        register("new")
        self.cluster.run(f"service deregister {self.app} old")
        self.cluster.run(f"role grant-config reader read {self.app}/dev")

        starting.do("get", self.scope, {}, gives={"size": 1})
        granted.do("get", f"{self.app}/dev", {}, gives={"error": "unavailable"})
        running.do("instances", gives=["old http://old:81"])

        other.is_up = True
        starting.do("get", self.scope, {}, gives={"size": 2})
        granted.do("get", f"{self.app}/dev", {}, gives={"size": 0})
        running.until("size", 2)
        running.until("instances", ["new http://new:81"])

    def test_durations_have_one_grammar(self):
        table = json.loads(Path(__file__).with_name("durations.json").read_text(encoding="utf-8"))
        cases = table["valid"] | {text: {"error": "rejected"} for text in table["invalid"]}
        clients = self.start()
        for text, expected in cases.items():
            with self.subTest(text):
                clients.do("duration", text, gives=expected)

    @unittest.skipUnless(WITH_KEY_USAGE, "needs Go or Java")
    def test_the_keys_that_are_bound_are_reported(self):
        def usage():
            rows = json.loads(self.cluster.run(f"config usage {self.scope} -o json"))["keys"]
            return {row["key"].lower(): (row["use"], row["live"]) for row in rows}

        self.publish(SIZE=1, colour="red")
        for name in WITH_KEY_USAGE:  # One at a time, because the list shows what any instance misses.
            clients = self.start([name])
            clients.do("subscribe", self.scope)

            until(usage, {"size": ("live", 1), "colour": ("unused", 0), "password": ("missing", 0)})
            clients.stop()

    def test_a_unit_test_changes_plain_values_and_flags_without_a_server(self):
        server, directory = self.enterContext(socket.create_server(("127.0.0.1", 0))), self.folder / self.app
        clients = self.launch(
            each(self.environment(ENDPOINTS=f"127.0.0.1:{server.getsockname()[1]}", CACHE_DIR=directory))
        )
        clients.do("plain", {"size": 0}, gives={"error": "rejected"})
        clients.do("plain", {"size": 1})
        clients.do("size", gives=1)

        clients.do("change", {"size": 2})
        for refused in (0, 13):  # by the validation, and by the callback
            clients.do("change", {"size": refused}, gives={"error": "rejected"})
        clients.do("size", gives=2)
        clients.do("tries", gives=[2, 13])

        clients.do("plain-flags", {"new": True, "old": False})
        for name, is_on in {"new": True, "old": False, "other": False}.items():
            clients.do("evaluate", name, "ann", [], gives=[is_on, None])
            clients.do("switch", name, not is_on)
            clients.do("evaluate", name, "ann", [], gives=[not is_on, None])

        clients.stop()
        self.assertEqual(list(directory.rglob("*")), [])
        server.setblocking(False)
        self.assertRaises(BlockingIOError, server.accept)
