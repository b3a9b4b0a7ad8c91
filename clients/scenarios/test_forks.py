"""Python programs that fork."""

import json
import os
import shutil
import signal
import socket
import subprocess
import sys
import unittest
import urllib.request
from pathlib import Path

from cluster import until
from scenario import COUNT, LANGUAGES, Scenario, slow


class Forks(Scenario):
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
