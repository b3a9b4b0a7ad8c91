"""Writes the third-party notices of programs, from their lock files and the restored packages.

notices.py FILE PROJECT… [--runtime PACKAGE/VERSION…]

PROJECT is a folder in src, such as Concord.Server. --runtime names the parts of .NET that a published program contains.
"""
import argparse
import json
import os
import re
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from xml.etree import ElementTree

REPOSITORY = Path(__file__).resolve().parent.parent
BUILD_ONLY = {"Microsoft.NET.ILLink.Tasks"}
LEGAL_FILE = re.compile(r"(licen[cs]e|copying|notice|third-?party-?notices)(\.txt|\.md)?", re.IGNORECASE)


class NoticeError(Exception):
    """The notices would be incomplete."""


@dataclass(frozen=True)
class Component:
    name: str
    holder: str
    address: str
    licence: str
    """An SPDX expression, or empty if only a file has the terms."""
    files: tuple[Path, ...] = ()


# The metadata of a package does not describe the scripts and fonts that it bundles.
BUNDLED = {
    "BlazorMonaco": [
        Component("Monaco Editor", "Microsoft Corporation", "https://github.com/microsoft/monaco-editor", "MIT"),
        Component("Codicons", "Microsoft Corporation", "https://github.com/microsoft/vscode-codicons", "CC-BY-4.0"),
    ],
}

# eng/bundled.py lists the libraries inside the scripts of these packages.
WITH_SCRIPTS = {"BlazorMonaco", "Scalar.AspNetCore"}


def bundled_file(name: str, version: str) -> Path:
    return REPOSITORY / "eng" / "licenses" / f"{name}-{version}.txt"


def missing_notices(name: str, version: str) -> Iterator[Path]:
    """The notices that a package needs but does not contain."""
    if name == "AWSSDK.Core":
        yield REPOSITORY / "eng" / "licenses" / "AWSSDK.Core.txt"
    if name in WITH_SCRIPTS:
        file = bundled_file(name, version)
        if not file.exists():
            raise NoticeError(f"The libraries inside {name} {version} are not listed. Run python3 eng/bundled.py.")
        yield file


def packages_of(project: str) -> Iterator[tuple[str, str]]:
    """Names and versions, including the packages from which the build only embeds files."""
    lock = json.loads((REPOSITORY / "src" / project / "packages.lock.json").read_text(encoding="utf-8"))
    projects = {project.lower()}
    for dependencies in lock["dependencies"].values():
        for name, entry in dependencies.items():
            if entry["type"] == "Project":
                projects.add(name.lower())
            elif name not in BUILD_ONLY:
                yield name, entry["resolved"]
    for file in (REPOSITORY / "src").rglob("*.csproj"):
        if file.stem.lower() in projects:
            yield from downloads_of(file)


def downloads_of(project_file: Path) -> Iterator[tuple[str, str]]:
    """Lock files leave these out."""
    project = ElementTree.parse(project_file)
    for download in project.iter("PackageDownload"):
        version = download.attrib["Version"].strip("[]")
        if variable := re.fullmatch(r"\$\((\w+)\)", version):
            version = project.findtext(f"PropertyGroup/{variable[1]}", version)
        yield download.attrib["Include"], version


def package_folders(projects: list[str]) -> list[Path]:
    """NuGet's default folder, and those that the last restore used."""
    folders = [Path(os.environ.get("NUGET_PACKAGES") or Path.home() / ".nuget" / "packages")]
    for project in projects:
        assets = REPOSITORY / "artifacts" / "obj" / project / "project.assets.json"
        if assets.exists():
            folders += map(Path, json.loads(assets.read_text(encoding="utf-8"))["packageFolders"])
    return folders


def describe(name: str, version: str, folders: list[Path]) -> Component:
    candidates = (folder / name.lower() / version.lower() / f"{name.lower()}.nuspec" for folder in folders)
    nuspec = next((file for file in candidates if file.exists()), None)
    if nuspec is None:
        raise NoticeError(f"{name} {version} is not restored. Restore or publish the programs first.")
    metadata = ElementTree.parse(nuspec)

    def field(path: str) -> str:
        return metadata.findtext(f"{{*}}metadata/{{*}}{path}", "").strip()

    files = {file for file in nuspec.parent.iterdir() if file.is_file() and LEGAL_FILE.fullmatch(file.name)}
    files.update(missing_notices(name, version))
    expression = field("license[@type='expression']")
    if own_terms := field("license[@type='file']"):
        files.add(nuspec.parent / own_terms.replace("\\", "/"))
    elif not expression:
        raise NoticeError(f"{name} {version} declares no licence. Use a version that does, or another package.")
    holder = field("copyright") or field("authors")
    return Component(f"{name} {version}", holder, field("projectUrl"), expression, tuple(sorted(files)))


def standard_texts(component: Component) -> Iterator[Path]:
    for licence in re.findall(r"[\w.+-]+", component.licence):
        if licence in ("AND", "OR", "WITH"):
            continue
        file = REPOSITORY / ("LICENSE" if licence == "Apache-2.0" else f"eng/licenses/{licence}.txt")
        if not file.exists():
            raise NoticeError(
                f"{component.name} is under {licence}. If Concord may use that, add eng/licenses/{licence}.txt."
            )
        yield file


def render(components: list[Component]) -> str:
    """Lists the components, and then each distinct text once."""
    numbers: dict[str, int] = {}
    parts = ["Third-party notices\n\nConcord contains these components. The numbered texts follow the list."]
    for component in components:
        files = [*standard_texts(component), *component.files]
        texts = [file.read_text(encoding="utf-8-sig").strip("\n") for file in files]
        references = sorted({numbers.setdefault(text, len(numbers) + 1) for text in texts})
        has_sign = re.match(r"copyright|©", component.holder, re.IGNORECASE)
        lines = [
            component.name,
            component.holder if has_sign else f"Copyright (c) {component.holder}",
            component.address,
            f"Licence: {component.licence or 'its own'} {' '.join(f'[{number}]' for number in references)}",
        ]
        parts.append("\n    ".join(line for line in lines if line))
    parts += [f"{'=' * 40} [{number}] {'=' * 40}\n\n{text}" for text, number in numbers.items()]
    return "\n\n".join(parts) + "\n"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("file", type=Path)
    parser.add_argument("projects", nargs="+")
    parser.add_argument("--runtime", nargs="+", default=[])
    arguments = parser.parse_args()
    try:
        packages = {package for project in arguments.projects for package in packages_of(project)}
        packages |= {package.partition("/")[::2] for package in arguments.runtime}
        folders = package_folders(arguments.projects)
        components = []
        for name, version in sorted(packages, key=lambda package: (package[0].lower(), package[1])):
            components += [describe(name, version, folders), *BUNDLED.get(name, [])]
        text = render(components)
        arguments.file.parent.mkdir(parents=True, exist_ok=True)
        arguments.file.write_text(text, encoding="utf-8")
    except (NoticeError, OSError) as error:
        sys.exit(f"No third-party notices: {error}")


if __name__ == "__main__":
    main()
