"""What a client saves, and how it starts during an outage."""

import json

from cluster import Balancer, Outage, until
from scenario import COUNT, LANGUAGES, Scenario, each

UNAVAILABLE = {"error": "unavailable"}


class CacheDirectory(Scenario):
    def setUp(self):
        super().setUp()
        # With a shared directory, a client that saves nothing could start from the files of another.
        self.directories = {name: self.folder / self.app / name for name in LANGUAGES}

    def start_cached(self, **variables):
        return self.launch(
            {name: self.environment(CACHE_DIR=own, **variables) for name, own in self.directories.items()}
        )

    def files(self):
        return [path for path in (self.folder / self.app).rglob("*") if path.is_file()]

    def test_settings_flags_and_instances_outlast_an_outage_and_a_killed_flag_stays_off(self):
        def start():
            clients = self.start_cached()
            clients.do("subscribe", self.scope)
            clients.do("flags", self.scope)
            clients.do("call", self.app, "prod", "/", gives="a /")
            return clients

        self.put({"good": {"enabled": True}, "bad": {"enabled": True}}, "/flags")
        self.publish(size=1)
        self.add_instance("a")
        clients = start()
        clients.do("evaluate", "bad", "ann", [], gives=[True, None])
        self.cluster.run(f"flag off {self.scope} bad -m test")
        until(lambda: clients.ask("evaluate", "bad", "ann", []), each([False, None]))
        clients.stop()
        self.assertEqual({own.stat().st_mode & 0o777 for own in self.directories.values()}, {0o700})
        self.assertEqual({file.stat().st_mode & 0o777 for file in self.files()}, {0o600})
        self.start_cached(TOKEN="wrong").do("call", self.app, "prod", "/", gives={"error": "invalid_token"})
        self.balancer.is_up = False
        self.add_instance("b")
        self.cluster.run(f"service deregister {self.app} a")

        clients = start()

        clients.do("size", gives=1)
        clients.do("evaluate", "good", "ann", [], gives=[True, None])
        clients.do("evaluate", "bad", "ann", [], gives=[False, None])
        clients.do("discover", self.app, "dev", gives=UNAVAILABLE)
        self.balancer.is_up = True
        until(lambda: clients.ask("call", self.app, "prod", "/"), each("b /"))

    def test_secrets_are_saved_only_on_request(self):
        self.publish(size=1)
        with_directory, with_file = self.start_cached(), self.subscribe()
        with_directory.do("subscribe", self.scope)
        until(lambda: len(self.files()), 2 * COUNT)

        self.publish(size=2, password="correct-horse")
        until(self.files, [])
        for clients in (with_directory, with_file):
            clients.until("size", 2)
            clients.stop()
        self.assertEqual(self.files(), [])

        clients = self.start_cached(CACHE_SECRETS="true")
        clients.do("subscribe", self.scope)
        clients.do("close", "shop")
        self.balancer.is_up = False
        clients.do("subscribe", self.scope)
        clients.do("size", gives=2)

    def test_it_is_on_by_default_and_separate_for_each_cluster(self):
        def start(**variables):
            environment = self.environment(**variables) | {"XDG_DATA_HOME": ""}
            if "CACHE_DIR" not in variables:
                del environment["CONCORD_CACHE_DIR"]
            return self.launch(
                {name: environment | {"XDG_DATA_HOME": str(own)} for name, own in self.directories.items()}
            )

        self.publish(size=1)
        clients = start()
        clients.do("subscribe", self.scope)
        clients.do("close", "shop")
        found = [len(list(own.glob("concord/clients/*/*"))) for own in self.directories.values()]
        self.assertEqual(found, [1] * COUNT)
        other = self.enterContext(Balancer(self.cluster.ports))
        self.balancer.is_up = other.is_up = False

        clients.do("subscribe", self.scope)
        start(ENDPOINTS=other.url).do("subscribe", self.scope, gives=UNAVAILABLE)
        start(CACHE_DIR="off").do("subscribe", self.scope, gives=UNAVAILABLE)

    def test_a_directory_that_cannot_be_written_stops_nothing(self):
        (self.folder / self.app).touch()
        self.publish(size=1)
        self.add_instance("a")
        clients = self.start_cached()

        clients.do("subscribe", self.scope)
        clients.do("flags", self.scope)
        clients.do("call", self.app, "prod", "/", gives="a /")
        self.publish(size=2)
        clients.until("size", 2)


class CacheFile(Scenario):
    def test_a_file_of_0_5_opens(self):
        saved = {"format": 1, "view": f"{self.scope}/@", "version": "9c1f0e6b2a7d4c35", "release": 12, "revision": 57}
        (self.folder / self.app).mkdir()
        for file in self.caches.values():
            file.write_text(json.dumps(saved | {"settings": {"size": 5, "password": "correct-horse"}}))
        self.balancer.is_up = False

        self.subscribe().do("size", gives=5)

    def test_a_service_starts_from_its_private_file_and_fails_over(self):
        self.publish(size=1, password="correct-horse")
        self.subscribe(CACHE_SECRETS="true").stop()
        self.assertEqual([file.stat().st_mode & 0o777 for file in self.caches.values()], [0o600] * COUNT)
        self.start(TOKEN="wrong", CACHE_SECRETS="true").do("subscribe", self.scope, gives={"error": "invalid_token"})
        other = self.enterContext(Balancer(self.cluster.ports))
        self.balancer.is_up = other.is_up = False
        self.publish(size=2)

        clients = self.start(ENDPOINTS=f"{self.balancer.url},{other.url}", CACHE_SECRETS="true")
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
