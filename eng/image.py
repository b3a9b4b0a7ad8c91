"""Declares the volume and the health check in an archive of an image: image.py ARCHIVE"""
import hashlib
import io
import json
import os
import sys
import tarfile

SECOND = 1_000_000_000

archive = sys.argv[1]
with tarfile.open(archive) as old, tarfile.open(f"{archive}.new", "w") as new:
    manifest = json.load(old.extractfile("manifest.json"))
    before = manifest[0]["Config"]
    image = json.load(old.extractfile(before))
    image["config"]["Volumes"] = {"/app/data": {}}
    image["config"]["Healthcheck"] = {
        "Test": ["CMD", "/app/concord", "ready"],
        "Interval": 10 * SECOND,
        "Timeout": 10 * SECOND,
        "StartPeriod": 60 * SECOND,
        "Retries": 3,
    }
    config = json.dumps(image).encode()
    manifest[0]["Config"] = hashlib.sha256(config).hexdigest() + ".json"
    replaced = {before: (manifest[0]["Config"], config), "manifest.json": ("manifest.json", json.dumps(manifest).encode())}
    for entry in old:
        if entry.name in replaced:
            entry.name, content = replaced[entry.name]
            entry.size = len(content)
            # They would override the new name and size.
            entry.pax_headers = {}
            new.addfile(entry, io.BytesIO(content))
        else:
            new.addfile(entry, old.extractfile(entry) if entry.isfile() else None)
os.replace(f"{archive}.new", archive)
