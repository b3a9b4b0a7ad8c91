"""Adds to a program's list of components the parts of .NET that it contains but that no project names.

contents.py LIST VERSION PACKAGE…
"""
import json
import sys

file, version, packages = sys.argv[1], sys.argv[2], sys.argv[3:]
with open(file, encoding="utf-8") as text:
    contents = json.load(text)
for package in packages:
    name = f"pkg:nuget/{package}@{version}"
    contents["components"].append({
        "type": "framework", "bom-ref": name, "name": package, "version": version, "scope": "required",
        "licenses": [{"license": {"id": "MIT"}}], "purl": name,
    })
with open(file, "w", encoding="utf-8") as text:
    json.dump(contents, text, indent=2, ensure_ascii=False)
    text.write("\n")
