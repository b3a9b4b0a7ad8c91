import os
import threading
from typing import Any

from stub import StubTest, until


def head(number: int) -> dict[str, Any]:
    return {"id": f"{number}-v{number}", "version": f"v{number}", "release": number, "revision": number}


class QuestionTests(StubTest):
    def publish(self, size: int) -> None:
        self.head = head(size)
        self.stub.answers["poll"] = {**self.head, "settings": {"size": size}, "problems": [], "secrets": []}

    def ask(self, id: str, **settings: int) -> None:
        """The stub repeats the question in each answer."""
        self.stub.answers["poll"] = {**self.head, "question": {"id": id, "settings": settings}}

    def await_answer(self, **answer: object) -> None:
        until(lambda: answer in self.stub.sent("POST poll", "answer"))

    def test_a_validator_that_hangs_on_a_question_holds_up_no_release(self) -> None:
        def validate(settings: dict[str, int]) -> int:
            seen.append(settings["size"])
            if settings["size"] == 99:
                gate.wait()
            return settings["size"]

        seen: list[int] = []
        gate = threading.Event()
        self.publish(1)
        subscription = self.client().subscribe("shop/prod", validate)
        self.addCleanup(gate.set)

        for id, size in (("hangs", 99), ("beside", 5)):
            self.ask(id, size=size)
            self.await_answer(id=id)
        self.publish(2)
        until(lambda: subscription.value == 2)
        self.assertEqual(seen, [1, 99, 2])

        gate.set()
        self.ask("later", size=5)
        self.await_answer(id="later", accepted=True)

        gate.clear()
        self.ask("last", size=99)
        until(lambda: seen[-1] == 99)
        subscription.close()
        self.assertEqual(self.warnings, [])

    def test_a_child_of_the_validator_does_not_follow(self) -> None:
        def validate(settings: dict[str, int]) -> None:
            if "fork" in settings:
                if not (child := os.fork()):
                    os._exit(threading.active_count())
                threads.append(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]))

        threads: list[int] = []
        self.publish(1)
        self.client().subscribe("shop/prod", validate)

        self.ask("a", fork=1)

        until(lambda: threads)
        self.assertEqual(threads[0], 1)

    def test_a_key_error_says_that_the_key_is_missing(self) -> None:
        self.publish(1)
        self.client().subscribe("shop/prod", lambda settings: settings["size"])

        self.ask("a", other=1)

        self.await_answer(id="a", accepted=False, reason="The key 'size' is missing.")
