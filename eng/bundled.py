"""Collects the licences of the JavaScript inside NuGet packages, whose metadata does not name it.

bundled.py

Run it after a restore that changed the version of Scalar.AspNetCore or BlazorMonaco. It downloads the npm packages that
their scripts were built from, and writes eng/licenses/PACKAGE-VERSION.txt for notices.py. It needs npm.
"""

import json
import re
import subprocess
import sys
import tarfile
import tempfile
import zlib
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from notices import REPOSITORY, Component, NoticeError, bundled_file, package_folders, packages_of, standard_texts

SERVER = "Concord.Server"
LEGAL_FILE = re.compile(r"package/(licen[cs]e|copying|notice|third-?party-?notices)[^/]*", re.IGNORECASE)

# Scalar is built with pnpm, whose folders have names like .pnpm/@vue+shared@3.5.0.
PNPM_FOLDER = re.compile(r"\.pnpm/((?:@[\w.-]+\+)?[\w.-]+@\d[\w.-]*?)[_/]")

# Scalar has copied parts of these into its own source, so no path names them: its icons, and the editor's theme.
# The versions only choose the licence text.
COPIED_INTO_SCALAR = ["@phosphor-icons/core@2.1.1", "@uiw/codemirror-themes@4.25.16"]


def download(packages: list[str], folder: Path) -> list[Path]:
    """Returns the archives of npm packages, each given as NAME@VERSION."""
    result = subprocess.run(["npm", "pack", "--json", *packages], cwd=folder, capture_output=True, text=True)
    if result.returncode != 0:
        raise NoticeError(f"npm could not download a package.\n{result.stderr}")
    return [folder / package["filename"] for package in json.loads(result.stdout)]


def read(archive: Path, path: str) -> bytes:
    with tarfile.open(archive) as files:
        for member in files:
            if member.name == f"package/{path}" and (file := files.extractfile(member)):
                return file.read()
    raise NoticeError(f"{archive.name} has no file {path}.")


def find(pattern: bytes, content: bytes, what: str) -> str:
    if match := re.search(pattern, content):
        return match[1].decode()
    raise NoticeError(f"{what} was not found. The package has changed, so eng/bundled.py must change too.")


def gzip_resources(assembly: bytes) -> Iterator[bytes]:
    for start in re.finditer(b"\x1f\x8b\x08", assembly):
        try:
            yield zlib.decompressobj(wbits=31).decompress(assembly[start.start() :])
        except zlib.error:
            continue  # Other data can have the same three bytes.


def inside_scalar(package: Path, folder: Path) -> list[Path]:
    """The assembly has only the minified script. npm has the same script with its source map."""
    assembly = (package / "lib/net10.0/Scalar.AspNetCore.dll").read_bytes()
    script = max(gzip_resources(assembly), key=len, default=b"")
    origin = find(rb"(@scalar/api-reference@[\d.]+)", script, "The version of Scalar's script")
    [archive] = download([origin], folder)
    if read(archive, "dist/browser/standalone.js") != script:
        raise NoticeError(f"The script in {package} differs from that of {origin}.")

    # The sources count as well as their paths: some are bundles themselves, with the paths of their parts in comments.
    source_map = read(archive, "dist/browser/standalone.js.map").decode()
    libraries = {name.replace("+", "/") for name in PNPM_FOLDER.findall(source_map)}
    if not libraries:
        raise NoticeError(f"The source map of {origin} names no library.")
    tailwind = find(rb"/\*! tailwindcss v([\d.]+)", script, "The version of Tailwind CSS")
    return download([*libraries, f"tailwindcss@{tailwind}", *COPIED_INTO_SCALAR], folder)


def inside_monaco(package: Path, folder: Path) -> list[Path]:
    version = find(rb"Monaco Editor v([\d.]+\d)", (package / "blazormonaco.nuspec").read_bytes(), "Monaco's version")
    [archive] = download([f"monaco-editor@{version}"], folder)
    [script] = (package / "staticwebassets/lib/monaco-editor/min/vs").glob("editor.api-*.js")
    if read(archive, f"min/vs/{script.name}") != script.read_bytes():
        raise NoticeError(f"The script in {package} differs from that of monaco-editor@{version}.")
    libraries = json.loads(read(archive, "package.json"))["dependencies"]
    return [archive, *download([f"{name}@{version}" for name, version in libraries.items()], folder)]


def licence_files(archive: Path) -> list[str]:
    with tarfile.open(archive) as files:
        names = sorted(member.name for member in files if LEGAL_FILE.fullmatch(member.name))
    return [read(archive, name.removeprefix("package/")).decode("utf-8-sig") for name in names]


def holder(manifest: dict[str, Any]) -> str:
    """npm allows a string or an object for both fields."""
    if author := manifest.get("author"):
        return str(author["name"] if isinstance(author, dict) else author)
    repository = manifest["repository"]
    address = repository["url"] if isinstance(repository, dict) else repository
    return f"the authors of {address.removeprefix('git+')}"


def describe_library(archive: Path) -> tuple[str, str]:
    """Its line in the list, and its terms. Without a licence file, those are the standard text of what it declares."""
    manifest = json.loads(read(archive, "package.json"))
    name, licence = f"{manifest['name']} {manifest['version']}", manifest.get("license")
    if not licence:
        raise NoticeError(f"{name} declares no licence.")
    texts = licence_files(archive)
    if not texts:
        component = Component(name, holder(manifest), "", licence)
        texts = [f"Copyright (c) {component.holder}"]
        texts += [file.read_text(encoding="utf-8") for file in standard_texts(component)]
    return f"{name} ({licence})", "\n\n".join("\n".join(text.splitlines()).strip("\n") for text in texts)


def render(title: str, archives: list[Path]) -> str:
    """Each distinct text stands once, below the libraries that have it."""
    libraries: dict[str, list[str]] = {}
    for line, terms in sorted(map(describe_library, archives)):
        libraries.setdefault(terms, []).append(line)
    parts = [f"The scripts of {title} contain these libraries."]
    parts += ["\n".join(["-" * 80, *lines, "", terms]) for terms, lines in libraries.items()]
    return "\n\n".join(parts) + "\n"


def main() -> None:
    versions = dict(packages_of(SERVER))
    for name, inside in {"BlazorMonaco": inside_monaco, "Scalar.AspNetCore": inside_scalar}.items():
        version = versions[name]
        candidates = (folder / name.lower() / version for folder in package_folders([SERVER]))
        package = next((folder for folder in candidates if folder.exists()), None)
        if package is None:
            raise NoticeError(f"{name} {version} is not restored. Run dotnet restore first.")
        with tempfile.TemporaryDirectory() as folder:
            text = render(f"{name} {version}", inside(package, Path(folder)))
        file = bundled_file(name, version)
        for earlier in file.parent.glob(f"{name}-*.txt"):
            earlier.unlink()
        file.write_text(text, encoding="utf-8")
        print(file.relative_to(REPOSITORY))


if __name__ == "__main__":
    try:
        main()
    except (NoticeError, OSError) as error:
        sys.exit(f"No list of bundled libraries: {error}")
