import asyncio
import concurrent.futures
import os
import threading
import time
import unittest
import warnings
from typing import Any

import concord
from stub import StubTest, until


class RegistrationTests(StubTest):
    def setUp(self) -> None:
        super().setUp()
        self.stub.answers.update(a={"generation": 7, "ttlSeconds": 300}, renew={"ttlSeconds": 300}, state={})

    def register(self, **options: Any) -> concord.Registration:
        return self.client().register("shop", "http://[::1]:81", **{"id": "a", "drain_time": 0, **options})

    def calls(self) -> list[tuple[str, str | None]]:
        return [(one["call"], one.get("state")) for one in self.stub.requests]

    def test_the_first_check_decides_the_state_of_the_registration(self) -> None:
        def fail() -> None:
            raise OSError("no\r\ndatabase " + "😀" * 300)

        def cancel() -> None:
            raise asyncio.CancelledError

        future: concurrent.futures.Future[bool] = concurrent.futures.Future()
        future.set_result(False)

        for check, state, note in (
            (cancel, "critical", "CancelledError"),
            (lambda: future, "critical", "returned False"),
            (lambda: None, "passing", "^$"),
            (lambda: False, "critical", "returned False"),
            (lambda: asyncio.sleep(0), "critical", "cannot be async"),
            (fail, "critical", "^no database 😀{250}$"),
        ):
            self.register(health=check).close()

            self.assertEqual(self.stub.sent("PUT a", "state")[-1], state)
            self.assertRegex(self.stub.sent("PUT a", "reason")[-1], note)

    def test_a_check_that_hangs_is_critical_and_is_not_called_again(self) -> None:
        released, calls = threading.Event(), []
        self.addCleanup(released.set)
        self.stub.answers["a"]["ttlSeconds"] = self.stub.answers["renew"]["ttlSeconds"] = 0.3

        def check() -> None:
            calls.append(1)
            released.wait()

        self.register(health=check, health_interval=0.01, health_timeout=0.01)

        self.stub.await_requests("POST renew")
        self.assertEqual((calls, self.stub.sent("PUT a", "state")), ([1], ["critical"]))
        released.set()
        until(lambda: "passing" in self.stub.sent("PUT state", "state"))

    def test_a_check_that_succeeds_too_late_stays_critical(self) -> None:
        calls = []

        def check() -> None:
            calls.append(1)
            time.sleep(0.3)

        self.register(health=check, health_interval=0.001, health_timeout=0.05)

        until(lambda: len(calls) >= 3)
        self.assertEqual(self.calls(), [("PUT a", "critical")])

    def test_only_changes_are_sent_and_none_ends_a_drain(self) -> None:
        registration = self.register(state="starting")
        registration.set_health("starting")
        self.assertRaises(ValueError, registration.set_health, "draining")

        registration.drain()
        registration.set_health("passing")
        registration.close()
        registration.close()

        self.assertEqual(self.calls(), [("PUT a", "starting"), ("PUT state", "draining"), ("DELETE a", None)])

    def test_a_state_is_sent_again_after_a_request_that_may_have_been_applied(self) -> None:
        registration = self.register()
        self.stub.answers["state"] = None
        registration.set_health("critical")
        until(lambda: self.warnings)

        self.stub.answers["state"] = {}
        registration.set_health("passing")

        until(lambda: "passing" in self.stub.sent("PUT state", "state"))

    def test_a_superseded_instance_does_not_take_its_id_back(self) -> None:
        self.stub.answers.update(a={"generation": 7, "ttlSeconds": 0.9}, renew="superseded")

        self.register()

        self.stub.await_requests("POST renew")
        self.assertEqual(self.stub.sent("PUT a", "state"), ["passing"])

    def test_a_client_drains_all_instances_before_it_deregisters_one(self) -> None:
        self.stub.answers["b"] = self.stub.answers["a"]
        with self.client() as client:
            for name in "ab":
                client.register("shop", "http://[::1]:81", id=name, drain_time=0.5)

        self.assertEqual(self.calls()[2:4], [("PUT state", "draining")] * 2)
        self.assertCountEqual(self.calls()[4:], [("DELETE a", None), ("DELETE b", None)])

    @unittest.skipUnless(hasattr(os, "fork"), "needs fork")
    def test_a_forked_child_leaves_the_instance_alone(self) -> None:
        client = self.client()
        registration = client.register("shop", "http://[::1]:81", id="a", health=lambda: True, drain_time=0)

        with warnings.catch_warnings():
            warnings.simplefilter("ignore", DeprecationWarning)  # It warns of the threads, which are the subject.
            child = os.fork()
        if not child:
            is_clean = False
            try:
                registration.set_health("critical")
                registration.drain()
                registration.close()
                client.close()
                is_clean = threading.active_count() == 1 and len(self.warnings) == 1
            finally:
                os._exit(0 if is_clean else 1)

        self.assertEqual(os.waitpid(child, 0)[1], 0)
        self.assertEqual(self.calls(), [("PUT a", "passing")])
