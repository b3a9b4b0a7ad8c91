"""Stands in for the kubelet: kubelet.py API_URL FOLDER

It runs the command of each pod's first container as a process, with the variables and files of its Secrets. Files are
below the working directory. A pod is ready while its process runs and its exec probe, if any, passes. A pod without a
command is only marked as ready. Pods get no node, so the API server deletes them at once.
"""

import base64
import json
import os
import subprocess
import sys
import time
from http.client import HTTPException
from pathlib import Path
from typing import Any
from urllib.request import ProxyHandler, Request, build_opener

OPENER = build_opener(ProxyHandler({}))


def call(path: str, patch: object = None) -> Any:
    request = Request(f"{sys.argv[1]}/api/v1/{path}", headers={"Content-Type": "application/merge-patch+json"})
    if patch:
        request.method, request.data = "PATCH", json.dumps(patch).encode()
    with OPENER.open(request, timeout=60) as response:
        return json.load(response)


class Pod:
    def __init__(self, pod: Any) -> None:
        self.metadata = pod["metadata"]
        self.container = pod["spec"]["containers"][0]
        self.folder = Path(sys.argv[2], self.metadata["uid"])
        self.folder.mkdir(parents=True, exist_ok=True)
        self.variables = {"PATH": os.environ["PATH"]}
        for source in self.container.get("envFrom", []):
            self.variables |= self.secret(source["secretRef"]["name"])
        volumes = {volume["name"]: volume for volume in pod["spec"].get("volumes", [])}
        for mount in self.container.get("volumeMounts", []):
            file = self.folder / mount["mountPath"].lstrip("/")
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(self.secret(volumes[mount["name"]]["secret"]["secretName"])[mount["subPath"]])
        self.process = self.run(self.container["command"]) if "command" in self.container else None
        self.restarts = 0
        self.reported: object = None

    def secret(self, name: str) -> dict[str, str]:
        data = call(f"namespaces/{self.metadata['namespace']}/secrets/{name}").get("data", {})
        return {key: base64.b64decode(value).decode() for key, value in data.items()}

    def run(self, command: list[str]) -> subprocess.Popen[bytes]:
        return subprocess.Popen(command, env=self.variables, cwd=self.folder)

    def stop(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()

    def step(self) -> None:
        """The first restart comes at once, as with a kubelet. The back-off after it never ends."""
        code = self.process.poll() if self.process else None
        probe = self.container.get("readinessProbe")
        ready = code is None and (not probe or self.run(probe["exec"]["command"]).wait() == 0)
        container = {"name": self.container["name"], "ready": ready, "restartCount": self.restarts}
        end = {"terminated": {"exitCode": code, "reason": "Error"}}
        if code is None:
            container["state"] = {"running": {}}
        elif self.restarts == 0:
            container["state"] = end
            self.process, self.restarts = self.run(self.container["command"]), 1
        else:
            container |= {"state": {"waiting": {"reason": "CrashLoopBackOff"}}, "lastState": end}
        if container != self.reported:
            condition = {"type": "Ready", "status": str(ready), "reason": "" if ready else "ContainersNotReady"}
            status = {"phase": "Running", "conditions": [condition], "containerStatuses": [container]}
            path = f"namespaces/{self.metadata['namespace']}/pods/{self.metadata['name']}/status"
            call(path, {"metadata": {"uid": self.metadata["uid"]}, "status": status})
            self.reported = container


def main() -> None:
    running: dict[str, Pod] = {}
    while True:
        time.sleep(0.3)
        try:
            wanted = {pod["metadata"]["uid"]: pod for pod in call("pods")["items"]}
            for uid in running.keys() - wanted.keys():
                running.pop(uid).stop()
            for uid, pod in wanted.items():
                if uid in running:
                    running[uid].step()
                else:
                    running[uid] = Pod(pod)
        except (OSError, HTTPException) as error:
            # A pod was deleted meanwhile, or the API server restarts.
            print(f"trying again: {error}", flush=True)


main()
