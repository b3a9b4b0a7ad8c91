"""Prints the table of profile-fleet.sh from the stages and the stacks in a folder."""

import collections
import pathlib
import re
import sys

SHOWN = ["start", "idle", "changes"]

# A sample belongs to the first of these that matches its thread and its innermost frames.
NATIVE = {
    ".NET: compiler": r"^\.NET Tiered|libclrjit",
    "kernel: sockets": r"sys_(send|recv|epoll|accept|setsockopt|getsock)",
    "kernel: new memory pages": r"page_fault",
    "kernel: other": r"\[kernel",
    ".NET: native runtime (collector, allocation, waits)": r"\A.*\n.*(concord-server|libcoreclr\.so)\)\n",
}

# Any other sample belongs to the innermost frame that matches, so a copy counts for its caller.
PROGRAM = {
    "JSON and protobuf": r"\[(System\.Text\.Json|Google\.Protobuf)\]",
    "Concord: the adapter": r"\[Concord\.Api\.Compatible\]",
    "Concord: configuration": r"\[Concord\.(Configuration|Documents)\]",
    "Concord: registry": r"\[Concord\.Registry\]",
    "Concord: store and log": r"\[Concord\.(Mvcc|Raft|Node|Replica|Storage|Store)\]",
    "Concord: bypass, admission and middleware": r"\[Concord\.",
    "Kestrel and gRPC": r"\[(Microsoft\.AspNetCore|Grpc)",
    ".NET: sockets, timers and thread pool": r"\[System\.Net\.Sockets\]|ThreadPool|TimerQueue|LowLevelLifoSemaphore",
}
OTHER = "other"


def part_of(sample: str) -> str:
    if part := next((part for part, pattern in NATIVE.items() if re.search(pattern, sample)), None):
        return part
    for frame in sample.splitlines()[1:]:
        # The types of the result and of the parameters name assemblies too.
        owner = "".join(re.findall(r" (\[[\w.-]+\] [\w.+]+)", frame)[:1])
        if part := next((part for part, pattern in PROGRAM.items() if re.search(pattern, owner)), None):
            return part
    return OTHER


def main(folder: pathlib.Path) -> None:
    stages = re.findall(r"(\w+) ended at ([\d.]+): ([\d.]+) s", (folder / "stages").read_text())
    counts: dict[str | None, collections.Counter[str]] = collections.defaultdict(collections.Counter)
    for sample in (folder / "stacks").read_text().strip().split("\n\n"):
        time = float(re.findall(r"([\d.]+):", sample)[0])
        stage = next((name for name, end, _ in stages if time <= float(end)), None)
        counts[stage][part_of(sample.strip() + "\n")] += 1

    print(f"| Part | {' | '.join(SHOWN)} |\n|---|{'---:|' * len(SHOWN)}")
    for part in [*NATIVE, *PROGRAM, OTHER]:
        shares = (f"{100 * counts[name][part] / max(1, counts[name].total()):.0f} %" for name in SHOWN)
        print(f"| {part} | {' | '.join(shares)} |")
    seconds = {name: used for name, _, used in stages}
    print(f"| **processor time** | {' | '.join(f'{seconds[name]} s' for name in SHOWN)} |")


if __name__ == "__main__":
    main(pathlib.Path(sys.argv[1]))
