import os
import time
from typing import Any
from unittest import mock

from concord._renewals import Renewals, hold_one
from stub import StubTest, until

FIRST: dict[str, Any] = {"id": "1-v1", "version": "v1", "release": 1, "revision": 1, "problems": []}
SECOND = FIRST | {"id": "2-v2", "version": "v2"}


class PollTests(StubTest):
    def setUp(self) -> None:
        super().setUp()
        self.stub.answers["poll"] = FIRST | {"settings": {"db": {"size": 1, "host": "a"}, "on": True}}

    def test_a_patch_changes_a_copy_of_the_settings_that_were_sent_last(self) -> None:
        settings = self.client().subscribe("shop/prod", dict)

        self.stub.answers["poll"] = SECOND | {"patch": [{"path": ["db", "host"], "value": "b"}]}

        until(lambda: "v2" in self.stub.sent("POST poll", "base"))
        self.assertEqual(settings.value, {"db": {"size": 1, "host": "b"}, "on": True})
        self.assertEqual(self.stub.sent("POST poll", "changed")[-1], ["db:host"])

    def test_after_a_patch_that_does_not_fit_all_settings_are_requested(self) -> None:
        self.client().subscribe("shop/prod", dict)
        self.stub.await_requests("POST poll")

        self.stub.answers["poll"] = SECOND | {"patch": [{"path": ["cache", "host"], "value": "b"}]}

        until(lambda: self.stub.sent("POST poll", "base")[-1] is None)
        self.assertEqual(self.stub.sent("POST poll", "from")[-1], "1-v1")

    def test_confirmations_in_polls_replace_renewals(self) -> None:
        self.stub.answers.update(a={"generation": 7, "ttlSeconds": 300}, state={})
        self.stub.prefix = b" "
        client = self.client()
        client.subscribe("shop/prod", dict)
        schedule = client.register("shop", "http://[::1]:81", id="a", drain_time=0)._renewals
        self.stub.await_requests("POST poll")
        due = time.monotonic() + schedule.time_left()

        until(lambda: time.monotonic() + schedule.time_left() > due + 0.1)

        self.assertEqual([self.stub.requests[-1][name] for name in ("renew", "generation")], ["shop/a", "7"])

    def test_polls_keep_their_connection_and_forget_a_closed_registration(self) -> None:
        self.stub.answers.update(a={"generation": 7, "ttlSeconds": 300}, state={})
        client = self.client()
        client.register("shop", "http://[::1]:81", id="a", drain_time=0).close()

        client.subscribe("shop/prod", dict)

        self.stub.await_requests("POST poll")
        self.assertEqual(len(set(self.stub.sent("POST poll", "port")[1:])), 1)
        self.assertEqual(set(self.stub.sent("POST poll", "renew")), {None})

    def test_one_poll_of_the_process_that_has_registered_holds_a_registration(self) -> None:
        schedule = Renewals("shop", "a")
        schedule.granted(7, 100)

        with hold_one([schedule]) as (first, _), hold_one([schedule]) as (second, _):
            self.assertEqual((first["renew"], second), ("shop/a", {}))
        with mock.patch.object(os, "getpid", return_value=0), hold_one([schedule]) as (forked, _):
            self.assertEqual(forked, {})
