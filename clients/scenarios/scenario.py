"""What the scenarios share: a driver for each language, and one cluster. driver.py shows the commands."""

import contextlib
import json
import os
import signal
import subprocess
import sys
import tempfile
import unittest
import uuid
from pathlib import Path

from cluster import CLEAN_ENVIRONMENT, REPOSITORY, Backend, Balancer, Cluster, until

# The source of each driver, and the command that runs it after clients/install.
DRIVERS = {
    "go": ("driver.go", ["./driver-go"]),
    "java": ("Driver.java", ["java", "-XX:TieredStopAtLevel=1", "-cp", "classes:lib/*", "Driver"]),
    "node": ("driver.mjs", ["node", "driver.mjs"]),
    "python": ("driver.py", [sys.executable, "driver.py"]),
}
TOOLS = {**CLEAN_ENVIRONMENT, "PYTHON": sys.executable}
LANGUAGES = sorted(subprocess.check_output([REPOSITORY / "clients/languages"], env=TOOLS, text=True).split())
COUNT = len(LANGUAGES)
slow = unittest.skipUnless(os.environ.get("CONCORD_LONG") == "1", "CONCORD_LONG=1")


class Clients:
    """One process for each language."""

    def __init__(self, processes):
        self._processes = processes

    def only(self, language):
        return Clients({language: self._processes[language]})

    def send(self, *command):
        for process in self._processes.values():
            print(json.dumps(command), file=process.stdin, flush=True)

    def ask(self, *command):
        self.send(*command)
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
    sources = [repository / "clients/scenarios" / DRIVERS[name][0] for name in LANGUAGES]
    subprocess.run([repository / "clients/install", folder, *sources], env=TOOLS, check=True)


def language_of(instance):
    """The name of an instance begins with its host, and each driver gives its language as the host."""
    return instance.split("-")[0]


class Scenario(unittest.TestCase):
    @classmethod
    @contextlib.contextmanager
    def prepared(cls):
        """All scenarios share the installed clients and the cluster, which take long to set up."""
        with tempfile.TemporaryDirectory() as folder, Cluster() as cls.cluster:
            cls.folder = Path(folder)
            install(REPOSITORY, cls.folder)
            cls.cluster.start(cls.folder)
            yield

    def setUp(self):
        self.app = f"shop-{uuid.uuid4().hex[:8]}"
        self.scope = f"{self.app}/prod"
        self.caches = {name: self.folder / self.app / f"{name}.json" for name in LANGUAGES}
        self.balancer = self.enterContext(Balancer(self.cluster.ports))

    def environment(self, **variables):
        """The cache directory is off unless a scenario names one, so nothing is written to the user's home."""
        usual = {"ENDPOINTS": self.balancer.url, "CACERT": self.cluster.certificate, "TOKEN": self.cluster.token}
        variables = usual | {"CACHE_DIR": "off"} | variables
        return CLEAN_ENVIRONMENT | {f"CONCORD_{name}": str(value) for name, value in variables.items()}

    def start(self, languages=LANGUAGES, folder=None, **variables):
        """Each subscription saves its settings in its language's file in `self.caches`."""
        environments = each(self.environment(**variables), languages)
        return self.launch(environments, {name: [file] for name, file in self.caches.items()}, folder)

    def launch(self, environments, arguments=None, folder=None):
        """Starts the driver of each language that has an environment."""
        options = {"cwd": folder or self.folder, "stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
        processes = {
            name: subprocess.Popen(DRIVERS[name][1] + (arguments[name] if arguments else []), env=variables, **options)
            for name, variables in environments.items()
        }
        clients = Clients(processes)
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

    def add_instance(self, name, **fields):
        """Registers an instance of the service `self.app`, which answers calls with its name."""
        endpoint = {"scheme": "http", "host": "127.0.0.1", "port": self.enterContext(Backend(name)).server_port}
        body = {"endpoints": [endpoint], "environment": "prod", "ttlSeconds": 300} | fields
        self.cluster.request(f"services/{self.app}/instances/{name}", body, "PUT")

    def cached(self):
        return {name: json.loads(file.read_text())["settings"]["size"] for name, file in self.caches.items()}
