"""What every client must do. Each scenario runs them side by side, installed from their packages.

python3 clients/scenarios/scenarios.py [-k WORD]     after a build of the server and the command line

LANGUAGES="go python" runs only those, and CONCORD_LONG=1 adds the slow scenarios.
driver.py shows the commands that the driver of a language must know.
"""

import contextlib
import json
import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import unittest
import urllib.request
import uuid
from pathlib import Path
from random import Random

from cluster import CLEAN_ENVIRONMENT, REPOSITORY, Backend, Balancer, Cluster, Outage, until
from random_flags import GROUPS, USERS, random_flags

# The source of each driver, and the command that runs it after clients/install.
DRIVERS = {
    "go": ("driver.go", ["./driver-go"]),
    "java": ("Driver.java", ["java", "-XX:TieredStopAtLevel=1", "-cp", "classes:lib/*", "Driver"]),
    "node": ("driver.mjs", ["node", "driver.mjs"]),
    "python": ("driver.py", [sys.executable, "driver.py"]),
}
# How to compile a driver again in the folder where it is installed.
COMPILERS = {"go": "go build -o driver-go driver.go", "java": "javac -cp lib/* -d classes Driver.java"}
RELEASE_0_5 = "f3f2147c"
TOOLS = {**CLEAN_ENVIRONMENT, "PYTHON": sys.executable}
LANGUAGES = sorted(subprocess.check_output([REPOSITORY / "clients/languages"], env=TOOLS, text=True).split())
COUNT = len(LANGUAGES)
WITH_FLAGS = [name for name in LANGUAGES if name in ("node", "python")]
slow = unittest.skipUnless(os.environ.get("CONCORD_LONG") == "1", "CONCORD_LONG=1")


class Clients:
    """One process for each language."""

    def __init__(self, folder, caches, environment, languages):
        options = {"cwd": folder, "env": environment, "stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
        self._processes = {name: subprocess.Popen([*DRIVERS[name][1], caches[name]], **options) for name in languages}

    def ask(self, *command):
        for process in self._processes.values():
            print(json.dumps(command), file=process.stdin, flush=True)
        return {name: json.loads(process.stdout.readline()) for name, process in self._processes.items()}

    def do(self, *command, gives=None):
        assert (answers := self.ask(*command)) == each(gives, answers), f"{command}: {answers} is not {gives}"

    def until(self, command, expected):
        until(lambda: self.ask(command), each(expected, self._processes))

    @contextlib.contextmanager
    def frozen(self):
        for process in self._processes.values():
            process.send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            for process in self._processes.values():
                process.send_signal(signal.SIGCONT)

    def kill(self):
        while self._processes:
            with self._processes.popitem()[1] as process:
                process.kill()

    def stop(self):
        """Nothing may keep a process alive after it has closed everything."""
        while self._processes:
            with self._processes.popitem()[1] as process:
                try:
                    process.communicate(timeout=60)
                finally:
                    process.kill()
            assert process.returncode == 0


def each(value, languages=LANGUAGES):
    return dict.fromkeys(languages, value)


def install(repository, folder):
    sources = [Path(__file__).with_name(DRIVERS[name][0]) for name in LANGUAGES]
    subprocess.run([repository / "clients/install", folder, *sources], env=TOOLS, check=True)


def language_of(instance):
    """The name of an instance begins with its host, and each driver gives its language as the host."""
    return instance.split("-")[0]


class Scenarios(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        install(REPOSITORY, cls.folder)
        cls.cluster = cls.enterClassContext(Cluster())
        cls.cluster.start(cls.folder)

    def setUp(self):
        self.app = f"shop-{uuid.uuid4().hex[:8]}"
        self.scope = f"{self.app}/prod"
        self.caches = {name: self.folder / self.app / f"{name}.json" for name in LANGUAGES}
        self.balancer = self.enterContext(Balancer(self.cluster.ports))

    def environment(self, **variables):
        usual = {"ENDPOINTS": self.balancer.url, "CACERT": self.cluster.certificate, "TOKEN": self.cluster.token}
        return CLEAN_ENVIRONMENT | {f"CONCORD_{name}": value for name, value in (usual | variables).items()}

    def start(self, languages=LANGUAGES, folder=None, **variables):
        clients = Clients(folder or self.folder, self.caches, self.environment(**variables), languages)
        self.addCleanup(clients.stop)
        return clients

    def subscribe(self, **variables):
        clients = self.start(**variables)
        clients.do("subscribe", self.scope)
        return clients

    def put(self, settings, overlay=""):
        command = f"config put {self.scope}{overlay} --file - --format json --force"
        self.cluster.run(command + (" --secret-key password" if "password" in settings else ""), json.dumps(settings))

    def publish(self, options="", **settings):
        self.put(settings)
        self.cluster.run(f"config publish {self.scope} -m test {options}")

    def impact(self):
        return json.loads(self.cluster.run(f"config publish {self.scope} --dry-run -o json"))["impact"]

    def await_answers(self, **expected):
        """Previews the draft until each tally has these languages. On a busy machine, an answer may come too late."""

        def tallies():
            impact.update(self.impact())
            names = {one: impact[one]["names"] for one in ("accepted", "rejected", "alreadyRejecting", "notAsked")}
            return {one: sorted(map(language_of, found)) for one, found in names.items() if found}

        impact = {}
        until(tallies, {one: sorted(languages) for one, languages in expected.items()})
        return impact

    def await_reasons(self):
        rejections = self.await_answers(rejected=LANGUAGES)["rejections"]
        return [one["reason"] for one in sorted(rejections, key=lambda one: one["instance"])]

    def assert_refused(self):
        output = self.cluster.run(f"config publish {self.scope} -m test", exit_code=1)
        self.assertIn("would reject this change. Nothing was published.", output)
        return output

    def listed(self, field):
        instances = json.loads(self.cluster.run(f"config instances {self.scope} -o json"))["instances"]
        return [one.get(field) for one in sorted(instances, key=lambda one: one["host"])]

    def cached(self):
        return {name: json.loads(file.read_text())["settings"]["size"] for name, file in self.caches.items()}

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

    def test_a_publish_that_would_be_rejected_is_refused_until_it_is_confirmed(self):
        def files():
            return [(file.read_bytes(), file.stat().st_mtime_ns) for file in self.caches.values()]

        self.publish(size=1)
        clients = self.subscribe()
        before = files()
        self.put({"size": 2})
        self.await_answers(accepted=LANGUAGES)
        self.put({"size": 0})
        reasons = self.await_reasons()

        self.assertIn(": size: ", self.assert_refused())

        clients.do("size", gives=1)
        clients.do("tries", gives=[])
        self.assertEqual(files(), before)
        self.assertEqual(self.listed("state"), ["applied"] * COUNT)

        self.cluster.run(f"config publish {self.scope} -m test --confirm rejected")
        until(lambda: self.listed("reason"), reasons)

        # Their reason is the same, so they do not block other changes.
        self.put({"size": 0, "colour": "red"})
        self.await_answers(alreadyRejecting=LANGUAGES)

    def test_the_removal_of_a_required_key_is_refused(self):
        self.publish(size=1, colour="red")
        self.subscribe()
        self.put({"colour": "red"})

        self.assertEqual([reason[:6].lower() for reason in self.await_reasons()], ["size: "] * COUNT)
        self.assert_refused()

    def test_an_answer_shows_neither_a_published_nor_a_drafted_secret(self):
        self.publish(size=1, password="correct-horse")
        self.subscribe()
        for draft in ("size=7", "password=battery-staple --secret"):
            self.cluster.run(f"config put {self.scope} {draft}")

            self.assertEqual(self.await_reasons(), ["too small for (secret)"] * COUNT)
            self.assertNotRegex(self.assert_refused(), "correct-horse|battery-staple")

    def test_one_of_three_importers_refuses_a_shared_change(self):
        self.publish(size=1, colour="red")
        importers = {f"{self.app}-a/prod": "size=2", f"{self.app}-b/prod": "other=1", f"{self.app}-c/prod": "size=3"}
        for scope, own in importers.items():
            self.cluster.run(f"config put {scope}/imports --file - --format yaml", f"- {self.app}")
            self.cluster.run(f"config put {scope} {own}")
        self.cluster.run(f"config publish {' '.join(importers)} -m test")
        for scope in importers:
            self.start().do("subscribe", scope)
        self.put({"size": 0, "colour": "blue"})

        impact = self.await_answers(accepted=LANGUAGES * 2, rejected=LANGUAGES)

        self.assertEqual({one["scope"] for one in impact["rejections"]}, {f"{self.app}-b/prod"})
        self.assertIn(f"{self.app}-b/prod would reject", self.assert_refused())

    def test_a_frozen_instance_refuses_nothing(self):
        self.publish(size=1)
        clients = self.subscribe()
        self.put({"size": 0})
        self.await_answers(rejected=LANGUAGES)

        with clients.frozen():
            self.await_answers(notAsked=LANGUAGES)
            self.cluster.run(f"config publish {self.scope} -m test")

        until(lambda: self.listed("state"), ["rejected"] * COUNT)

    def test_instances_at_other_members_than_the_publisher_are_asked(self):
        self.publish(size=1)
        for port in self.cluster.ports[1:]:  # At least one of them is not the leader either.
            clients = self.start(ENDPOINTS=f"127.0.0.1:{port}")
            clients.do("select", {"version": str(port)}, [])  # Otherwise one would answer for both.
            clients.do("subscribe", self.scope)
        self.put({"size": 0})

        self.await_answers(rejected=LANGUAGES * 2)
        self.assert_refused()

    def test_one_instance_of_each_build_is_asked(self):
        replica, stricter = (Path(self.enterContext(tempfile.TemporaryDirectory())) / "copy" for _ in range(2))
        data = shutil.ignore_patterns("n[0-2]", "shop-*", "tmp*")
        for copy in (replica, stricter):
            shutil.copytree(self.folder, copy, symlinks=True, ignore=data)
        for name in LANGUAGES:
            source = stricter / DRIVERS[name][0]
            source.write_text(source.read_text().replace("999", "9"))
            if name in COMPILERS:
                subprocess.run(COMPILERS[name].split(), cwd=stricter, env=TOOLS, check=True)
        self.publish(size=1)
        for folder in (self.folder, replica, stricter):
            self.subscribe(folder=folder)
        until(lambda: self.listed("state"), ["applied"] * 3 * COUNT)
        self.put({"size": 10})

        self.await_answers(accepted=LANGUAGES, rejected=LANGUAGES)
        self.assert_refused()

    @slow
    def test_a_client_of_0_5_is_not_asked_and_keeps_working(self):
        command = ["git", "archive", RELEASE_0_5, "clients", "LICENSE"]
        archive = subprocess.run(command, cwd=REPOSITORY, capture_output=True)
        if archive.returncode:
            self.skipTest(f"needs the commit of 0.5, which a shallow clone lacks: {archive.stderr.decode()}")
        release = Path(self.enterContext(tempfile.TemporaryDirectory()))
        subprocess.run(["tar", "-x"], cwd=release, input=archive.stdout, check=True)
        (release / "clients/node/node_modules").symlink_to(REPOSITORY / "clients/node/node_modules")
        install(release, release / "installed")
        self.publish(size=1)
        clients = self.subscribe(folder=release / "installed")
        until(lambda: self.listed("state"), ["applied"] * COUNT)
        self.put({"size": 0})

        self.await_answers(notAsked=LANGUAGES)
        self.cluster.run(f"config publish {self.scope} -m test")

        until(lambda: self.listed("state"), ["rejected"] * COUNT)
        self.publish(size=2)
        clients.until("changes", [2])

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

    def test_a_service_starts_from_its_private_file_and_fails_over(self):
        self.publish(size=1, password="correct-horse")
        self.subscribe().stop()
        self.assertEqual([file.stat().st_mode & 0o777 for file in self.caches.values()], [0o600] * COUNT)
        self.start(TOKEN="wrong").do("subscribe", self.scope, gives={"error": "invalid_token"})
        other = self.enterContext(Balancer(self.cluster.ports))
        self.balancer.is_up = other.is_up = False
        self.publish(size=2)

        clients = self.start(ENDPOINTS=f"{self.balancer.url},{other.url}")
        clients.do("subscribe", f"{self.app}/dev", gives={"error": "unavailable"})
        clients.do("subscribe", self.scope)
        clients.do("size", gives=1)

        other.is_up = True
        clients.until("size", 2)
        self.balancer.is_up, other.is_up = True, False
        self.publish(size=3)
        clients.until("size", 3)

    def test_the_first_poll_has_the_revision_of_the_file(self):
        self.publish(size=1)
        self.subscribe().stop()
        revisions = {name: str(json.loads(file.read_text())["revision"]) for name, file in self.caches.items()}
        member = self.enterContext(Outage())

        self.subscribe(ENDPOINTS=f"http://127.0.0.1:{member.server_port}", CACERT="", TOKEN="")

        self.assertEqual({host: query.get("from") for host, query in member.first_queries.items()}, revisions)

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

    def test_names_and_labels_select_settings_and_every_client_reads_the_file_of_another(self):
        def start():
            clients = self.start()
            clients.do("select", {"zone": "a", "tier": "web"}, ["application", "extra"])
            clients.do("subscribe", self.scope)
            return clients

        self.put({"size": 2}, "/extra")
        self.put({"size": 3}, "/extra@zone=a")
        self.publish(size=1)
        start().stop()
        files = [file.read_bytes() for file in self.caches.values()]
        for file, content in zip(self.caches.values(), files[1:] + files[:1], strict=True):
            file.write_bytes(content)
        self.balancer.is_up = False

        start().do("size", gives=3)

    def test_a_start_with_an_invalid_release_needs_a_whole_file(self):
        self.publish(size=1)
        self.subscribe().stop()
        self.publish("--confirm rejected", size=0)
        clients = self.subscribe()
        clients.do("size", gives=1)
        clients.do("close", "shop")

        whole = self.caches[LANGUAGES[0]].read_bytes()
        for damaged in (whole[:-9], whole.replace(b"settings", b"other"), b"", b"null", b"[]", b"\xff\x00"):
            for file in self.caches.values():
                file.write_bytes(damaged)
            clients.do("subscribe", self.scope, gives={"error": "rejected"})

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

    def test_calls_are_spread_over_the_instances_of_one_environment(self):
        def answers():
            rounds = [clients.ask("call", self.app, "prod", "/items/a%2Fb?n=1") for _ in range(30)]
            return {name: {one[name] for one in rounds} for name in LANGUAGES}

        for name, environment in (("a", "prod"), ("b", "prod"), ("c", "dev")):
            endpoint = {"scheme": "http", "host": "127.0.0.1", "port": self.enterContext(Backend(name)).server_port}
            body = {"endpoints": [endpoint], "environment": environment, "ttlSeconds": 300}
            self.cluster.request(f"services/{self.app}/instances/{name}", body, "PUT")
        clients = self.start()
        until(answers, each({"a /items/a%2Fb?n=1", "b /items/a%2Fb?n=1"}))

        self.cluster.run(f"service deregister {self.app} a")

        until(answers, each({"b /items/a%2Fb?n=1"}))

    @unittest.skipUnless(WITH_FLAGS, "needs Node or Python")
    def test_flags_choose_the_same_users_as_the_library_for_dotnet(self):
        random = Random(1)
        flags = random_flags(random, 80)
        custom = {"enabled": True, "conditions": {"client_filters": [{"name": "Browser"}]}}
        self.put(flags | {"custom": custom, "cache": {"enabled": True, "size": 1}}, "/flags")
        self.cluster.run(f"config publish {self.scope} -m test")
        clients = self.start(WITH_FLAGS)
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

    @unittest.skipUnless(WITH_FLAGS, "needs Node or Python")
    def test_flags_send_no_validator(self):
        member = self.enterContext(Outage())
        endpoint = f"http://127.0.0.1:{member.server_port}"

        self.start(WITH_FLAGS, ENDPOINTS=endpoint, CACERT="", TOKEN="").do("flags", self.scope)

        validators = {host: query.get("validator") for host, query in member.first_queries.items()}
        self.assertEqual(validators, each(None, WITH_FLAGS))

    @unittest.skipUnless(WITH_FLAGS, "needs Node or Python")
    def test_flags_are_off_until_they_are_published_and_outlast_an_outage(self):
        self.start(WITH_FLAGS, TOKEN="wrong").do("flags", self.scope, gives={"error": "invalid_token"})
        early, offline = self.start(WITH_FLAGS), self.start(WITH_FLAGS)
        early.do("flags", self.scope)
        self.balancer.is_up = False
        offline.do("flags", self.scope)
        offline.do("evaluate", "new", "ann", [], gives=[False, None])
        self.balancer.is_up = True

        self.cluster.run(f"flag on {self.scope} new --draft")
        self.cluster.run(f"config publish {self.scope} -m flag")
        on = each([True, None], WITH_FLAGS)
        until(lambda: [one.ask("evaluate", "new", "ann", []) for one in (early, offline)], [on, on])

        early.stop()
        self.balancer.is_up = False
        late = self.start(WITH_FLAGS)
        late.do("flags", self.scope)
        late.do("evaluate", "new", "ann", [], gives=[True, None])

    @unittest.skipUnless("python" in LANGUAGES and shutil.which("gunicorn"), "needs Python and gunicorn")
    def test_a_forked_worker_follows_by_itself_and_leaves_the_registration_to_its_parent(self):
        def ask(field):
            with urllib.request.urlopen(f"http://127.0.0.1:{listener.getsockname()[1]}", timeout=90) as response:
                return json.load(response)[field]

        def registered():
            return len(self.cluster.request(f"services/{self.app}/instances?environment=prod")["instances"])

        self.publish(size=1)
        shutil.copy(Path(__file__).with_name("preloaded.py"), self.folder)
        listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        command = ["gunicorn", "--preload", "--timeout=0", f"--bind=fd://{listener.fileno()}", "preloaded"]
        environment = self.environment() | {"APPLICATION": self.app}
        master = subprocess.Popen(command, cwd=self.folder, env=environment, pass_fds=[listener.fileno()])
        self.addCleanup(self.enterContext(master).terminate)
        worker = ask("pid")

        self.publish(size=2)
        self.start().do("register", f"{self.app}-stock", "prod")
        until(lambda: (ask("size"), ask("stock")), (2, COUNT))
        until(lambda: self.listed("state"), ["applied"])

        os.kill(worker, signal.SIGTERM)
        until(lambda: ask("pid") != worker, True)
        self.assertEqual(registered(), 1)
        self.put({"colour": "red"})
        self.await_answers(rejected=["python"])
        self.publish(size=3)
        until(lambda: ask("size"), 3)

        master.terminate()
        until(registered, 0)

    @unittest.skipUnless("python" in LANGUAGES, "needs Python")
    @slow
    def test_a_forked_child_of_multiprocessing_ends_without_aborting_a_rollout(self):
        program = """if True:
            import concord, multiprocessing, sys, time
            client = concord.Client(timeout=60)
            live, kept = (client.subscribe(sys.argv[1], dict, follow_forks=follows) for follows in (True, False))
            def work():
                while live.value["size"] == 1:
                    time.sleep(0.05)
                print(live.value["size"], kept.value["size"])
            multiprocessing.get_context("fork").Process(target=work, daemon=True).start()
            sys.stdin.read()
        """
        self.publish(size=1)
        options = {"cwd": self.folder, "env": self.environment(), "stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
        with subprocess.Popen([sys.executable, "-c", program, self.scope], **options) as parent:
            until(lambda: self.listed("state"), ["applied"] * 2)
            self.put({"size": 2})
            self.cluster.run(f"rollout start {self.scope} -m test --steps 100 --bake 2s --wait")
            self.assertEqual(parent.stdout.readline(), b"2 1\n")
            self.assertEqual(json.loads(self.cluster.run(f"config instances {self.scope} -o json"))["absent"], [])


if __name__ == "__main__":
    unittest.main()
