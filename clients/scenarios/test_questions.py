"""Concord asks running clients before a release."""

import shutil
import subprocess
import tempfile
from pathlib import Path

from cluster import REPOSITORY, until
from scenario import COUNT, DRIVERS, LANGUAGES, TOOLS, Scenario, install, slow

# How to compile a driver again in the folder where it is installed.
COMPILERS = {"go": "go build -o driver-go driver.go", "java": "javac -cp lib/* -d classes Driver.java"}
RELEASE_0_5 = "f3f2147c"


class Questions(Scenario):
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
