"""Prints the table of profile.sh from the results and the stacks in a folder."""

import collections
import json
import pathlib
import re
import sys

# A sample in the kernel belongs to the first part that matches any of its kernel frames.
KERNEL = {
    "kernel: flush the log": r"sys_fdatasync|sys_fsync",
    "kernel: write the log": r"sys_pwrite|sys_fallocate",
    "kernel: send": r"sys_send",
    "kernel: receive, wait for sockets": r"sys_recv|sys_epoll",
    "kernel: threads sleep, wake and yield": r"sys_futex|sys_sched_yield|nanosleep",
    "kernel: new memory pages": r"page_fault|sys_m(map|unmap|protect|advise)",
    "kernel: other": r"",
}

# Any other sample belongs to the innermost frame that matches, so a collection or a copy counts for its caller.
PROGRAM = {
    ".NET: thread pool, spinning": r"ThreadPool|LowLevelLifoSemaphore|LowLevelSpinWaiter",
    ".NET: sockets": r"\[System\.Net\.Sockets\]|Transport\.Sockets\]",
    "Kestrel: HTTP/2": r"\[Microsoft\.AspNetCore",
    "Concord: messages and handlers": r"\[(Google\.Protobuf|Concord\.Protocol|concord-server)\]",
    "Concord: encode and apply": r"\[Concord\.Mvcc\]",
    "Concord: Raft and turns": r"\[Concord\.(Raft|Node|Replica)\]",
    "Concord: log records": r"\[Concord\.Storage\]",
    "Concord: watches and completions": r"\[Concord\.Store\]",
}
SNAPSHOTS = "Concord: the thread for snapshots"
HISTORY = "Concord: the thread that spills history"
RUNTIME = ".NET: native runtime (collector, allocation, waits)"
OTHER = "other"


def part_of(sample):
    thread, *frames = sample.strip().splitlines()
    if thread.startswith("concord snap"):
        return SNAPSHOTS
    if thread.startswith("concord history"):
        return HISTORY
    if kernel := " ".join(frame for frame in frames if "[kernel" in frame):
        return next(part for part, pattern in KERNEL.items() if re.search(pattern, kernel))
    # The published file has no names for its native code.
    if frames and re.search(r"(concord-server|libcoreclr\.so)\)$", frames[0]):
        return RUNTIME
    for frame in frames:
        # The types of the result and of the parameters name assemblies too.
        owner = re.findall(r" (\[[\w.-]+\] [\w.+]+)", frame)
        for part, pattern in PROGRAM.items():
            if owner and re.search(pattern, owner[0]):
                return part
    return OTHER


def row(name, cells):
    print(f"| {name} | {' | '.join(cells)} |")


folder = pathlib.Path(sys.argv[1])
runs = [json.loads(line) for line in (folder / "results.jsonl").read_text().splitlines()]
totals = [run["serverProcessorMicroseconds"] for run in runs]
counts = [
    collections.Counter(map(part_of, (folder / f"{run['clients']}.stacks").read_text().strip().split("\n\n")))
    for run in runs
]
row("part", [f"clients: {run['clients']}" for run in runs])
row("---", ["---:"] * len(runs))
for name in [*KERNEL, RUNTIME, *PROGRAM, SNAPSHOTS, HISTORY, OTHER]:
    row(name, [f"{total * count[name] / count.total():.1f}" for total, count in zip(totals, counts)])
row("**all**", [f"**{total:.1f}**" for total in totals])
row("calls a second", [f"{run['perSecond']:,.0f}" for run in runs])
