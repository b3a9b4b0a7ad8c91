import json
import os
from pathlib import Path
from typing import Any

import concord
from stub import StubTest, until


def release(number: int, **more: Any) -> dict[str, Any]:
    head = {"id": f"{number}-v{number}", "version": f"v{number}", "release": number, "revision": number}
    return {**head, "settings": {"size": number}, "problems": [], **more}


def listing(**weights: int) -> dict[str, Any]:
    endpoints = [{"scheme": "http", "host": "::1", "port": 81}]
    entries = [{"id": id, "weight": n, "endpoints": endpoints, "tags": [], "metadata": {}} for id, n in weights.items()]
    return {"instances": entries, "revision": 1, "view": "a"}


class CacheTests(StubTest):
    def files(self) -> list[Path]:
        return sorted(self.home.rglob("*.json"))

    def test_each_cluster_and_view_has_its_own_private_file(self) -> None:
        self.stub.answers["poll"] = release(1, secrets=[])
        one, other = self.stub.url, f"{self.stub.url}/other"
        for endpoints in ([one, other], [other, one], [one]):
            for labels in ({"zone": "a/.."}, {}):
                self.client(endpoints=endpoints).subscribe("shop/prod", dict, labels=labels).close()

        self.assertEqual(len(self.files()), 4)
        for file in self.files():
            self.assertEqual(file.parent.parent, self.home / ".local/share/concord/clients")
            self.assertEqual([path.stat().st_mode & 0o777 for path in (file, file.parent)], [0o600, 0o700])

    def test_a_cache_that_cannot_be_used_gives_one_warning(self) -> None:
        self.stub.answers.update(poll=release(1, secrets=[]), instances=listing(a=1))
        (self.home / "file").touch()
        os.environ["HOME"] = ""
        for directory, count in ((self.home / "file/cache", 1), (None, 1), ("off", 0)):
            self.warnings.clear()
            with self.client(cache_dir=directory) as client:
                self.assertEqual(client.subscribe("shop/prod", dict).value, {"size": 1})
                client.discover("stock")
                self.stub.await_requests("POST poll")

            self.assertEqual(len(self.warnings), count, self.warnings)

    def test_a_secret_deletes_the_file_until_it_is_removed(self) -> None:
        for secrets in ({"secrets": ["size"]}, {}):  # A server of 0.5 does not tell.
            self.warnings.clear()
            self.stub.answers["poll"] = release(1, secrets=[])
            with self.client().subscribe("shop/prod", dict):
                self.assertEqual(len(self.files()), 1)

                self.stub.answers["poll"] = release(2, **secrets)
                self.stub.await_requests("POST poll")
                self.assertEqual(self.files(), [])
                self.assertEqual(["CONCORD_CACHE_SECRETS" in text for text in self.warnings], [True])

                self.stub.answers["poll"] = release(1, secrets=[])
                until(self.files)

    def test_the_option_for_secrets_overrides_the_variable(self) -> None:
        self.stub.answers["poll"] = release(1, secrets=["size"])
        os.environ["CONCORD_CACHE_SECRETS"] = "True"
        for option, count in ((None, 1), (False, 0), (True, 1)):
            self.client(cache_secrets=option).subscribe("shop/prod", dict).close()

            self.assertEqual(len(self.files()), count)

    def test_a_file_of_0_5_opens_and_the_server_is_asked_for_its_secrets(self) -> None:
        file = self.home / "shop.json"
        old = {"format": 1, "view": "shop/prod/@", "version": "v1", "release": 1, "revision": 1}
        file.write_text(json.dumps({**old, "settings": {"size": 1}}))

        self.assertEqual(self.client().subscribe("shop/prod", dict, cache_file=file).value, {"size": 1})

        self.stub.await_requests("POST poll")
        self.assertEqual(set(self.stub.sent("POST poll", "from")), {"1"})
        self.stub.answers["poll"] = release(1, secrets=[])
        until(lambda: json.loads(file.read_text()).get("secrets") == [])

    def test_a_saved_list_serves_only_the_same_caller_during_an_outage(self) -> None:
        self.stub.answers["instances"] = listing(a=1)
        self.client(zone="a").discover("stock").close()

        self.stub.answers["instances"] = "permission_denied"
        self.assertRaisesRegex(concord.ConcordError, "403", self.client(zone="a").discover, "stock")
        self.stub.answers["instances"] = None
        self.assertRaises(concord.UnavailableError, self.client(zone="b").discover, "stock")
        self.assertRaises(concord.UnavailableError, self.client(zone="a").discover, "stock", environment="dev")
        stock = self.client(zone="a").discover("stock")
        self.assertEqual(stock.pick().url, "http://[::1]:81")

        self.stub.answers["instances"] = listing(idle=0, b=1)
        until(lambda: len(stock.instances) == 2)
        self.assertEqual({stock.pick().id for _ in range(100)}, {"b"})
        self.stub.answers["instances"] = listing(idle=0)
        until(lambda: len(stock.instances) == 1)
        self.assertRaises(concord.UnavailableError, stock.pick)

    def test_a_damaged_list_is_ignored(self) -> None:
        self.stub.answers["instances"] = listing(a=1)
        self.client().discover("stock").close()
        self.stub.answers["instances"] = None
        [file] = self.files()
        whole = file.read_text()
        for damaged in (whole[:-3], "null", whole.replace("endpoints", "x"), whole.replace('t": 1,', 't": 2,', 1)):
            file.write_text(damaged)

            self.assertRaises(concord.UnavailableError, self.client().discover, "stock")
