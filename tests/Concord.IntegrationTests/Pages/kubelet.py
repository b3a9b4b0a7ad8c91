"""Stands in for the kubelet: kubelet.py API_URL FOLDER

It runs the command of each pod's first container as a process, with its variables and the files of its Secrets. Files
are below the working directory. A pod waits until its Secrets exist, and is then recorded in FOLDER/started. It is
ready while its process runs and its exec probe, if any, passes. A pod without a command is only marked as ready. Pods
get no node, so the API server deletes them at once.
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
from urllib.error import HTTPError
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
        self.ends = pod["spec"]["restartPolicy"] == "Never"
        self.sources: dict[str, dict[str, str]] = {}
        self.variables: dict[str, str] = {}
        for source in self.container.get("envFrom", []):
            if "secretRef" in source:
                self.variables |= self.read("secrets", **source["secretRef"])
            else:
                self.variables |= self.read("configmaps", **source["configMapRef"])
        for entry in self.container.get("env", []):
            key = entry.get("valueFrom", {}).get("secretKeyRef")
            value = self.read("secrets", key["name"])[key["key"]] if key else entry.get("value", "")
            self.variables[entry["name"]] = value
        volumes = {volume["name"]: volume for volume in pod["spec"].get("volumes", [])}
        for mount in sorted(self.container.get("volumeMounts", []), key=lambda one: one["mountPath"]):
            path = self.folder / mount["mountPath"].lstrip("/")
            data = self.read("secrets", volumes[mount["name"]]["secret"]["secretName"])
            files = {path: data[mount["subPath"]]} if "subPath" in mount else {path / key: data[key] for key in data}
            for file, text in files.items():
                file.parent.mkdir(parents=True, exist_ok=True)
                file.write_text(text)
        record = {key: self.metadata[key] for key in ("namespace", "name")}
        with Path(sys.argv[2], "started").open("a") as started:
            started.write(json.dumps(record | {"image": self.container["image"], "variables": self.variables}) + "\n")
        self.process = self.run(self.container["command"]) if "command" in self.container else None
        self.restarts = 0
        self.reported: object = None

    def read(self, kind: str, name: str, optional: bool = False) -> dict[str, str]:
        path = f"namespaces/{self.metadata['namespace']}/{kind}/{name}"
        if path not in self.sources:
            try:
                data = call(path).get("data", {})
            except HTTPError as error:
                if not optional or error.code != 404:
                    raise
                data = {}
            if kind == "secrets":
                data = {key: base64.b64decode(value).decode() for key, value in data.items()}
            self.sources[path] = data
        return self.sources[path]

    def run(self, command: list[str]) -> subprocess.Popen[bytes]:
        return subprocess.Popen(command, env={"PATH": os.environ["PATH"], **self.variables}, cwd=self.folder)

    def stop(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()

    def step(self) -> None:
        """The first restart comes at once, as with a kubelet. The back-off after it never ends."""
        code = self.process.poll() if self.process else None
        probe = self.container.get("readinessProbe", {}).get("exec")
        ready = code is None and (not probe or self.run(probe["command"]).wait() == 0)
        container = {"name": self.container["name"], "ready": ready, "restartCount": self.restarts}
        end = {"terminated": {"exitCode": code, "reason": "Error"}}
        if code is None:
            container["state"] = {"running": {}}
        elif self.ends:
            container["state"] = end
        elif self.restarts == 0:
            container["state"] = end
            self.process, self.restarts = self.run(self.container["command"]), 1
        else:
            container |= {"state": {"waiting": {"reason": "CrashLoopBackOff"}}, "lastState": end}
        if container != self.reported:
            condition = {"type": "Ready", "status": str(ready), "reason": "" if ready else "ContainersNotReady"}
            phase = "Running" if code is None or not self.ends else "Failed" if code else "Succeeded"
            status = {"phase": phase, "conditions": [condition], "containerStatuses": [container]}
            path = f"namespaces/{self.metadata['namespace']}/pods/{self.metadata['name']}/status"
            call(path, {"metadata": {"uid": self.metadata["uid"]}, "status": status})
            self.reported = container


def main() -> None:
    running: dict[str, Pod] = {}
    while True:
        time.sleep(0.3)
        try:
            # A list of all pods is expensive, and only one with a process can still change.
            query = "" if any(pod.process for pod in running.values()) else "?fieldSelector=status.phase=Pending"
            wanted = {pod["metadata"]["uid"]: pod for pod in call(f"pods{query}")["items"]}
        except (OSError, HTTPException) as error:
            print(f"the API server restarts: {error}", flush=True)
            continue
        for uid in running.keys() - wanted.keys():
            running.pop(uid).stop()
        for uid, pod in wanted.items():
            try:
                if uid in running:
                    running[uid].step()
                elif pod["status"]["phase"] == "Pending":
                    running[uid] = Pod(pod)
            except (OSError, HTTPException) as error:
                # The pod was deleted meanwhile, or waits for a Secret.
                print(f"trying {pod['metadata']['name']} again: {error}", flush=True)


main()
