#!/usr/bin/env python3
"""Times each read of a server at a small and a large size. See developers/measuring.md."""

import argparse
import contextlib
import re
import socket
import statistics
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from urllib.request import urlopen

from reads import ADMIN_KEY, VIEWER_KEY, Server
from report import markdown
from simulation import ALLOCATOR, START_TIMEOUT_SECONDS, Simulation

REPEATS = 3
MAX_RATIO = 3
FAST_MILLISECONDS = 20
# A larger answer may take longer.
MAX_SIZE_RATIO = 2
NO_RATE_LIMIT = ["--rate-limit-key=100000000", "--rate-limit-host=100000000"]


@dataclass
class Timing:
    milliseconds: float
    size: int


@contextlib.contextmanager
def with_incidents(binary: str, incidents: int) -> Iterator[str]:
    with socket.create_server(("127.0.0.1", 0)) as free:
        address = f"127.0.0.1:{free.getsockname()[1]}"
    flags = ["--samples=all", "--no-simulation", f"--objects={incidents}", f"--listen={address}", *NO_RATE_LIMIT]
    variables = {"RUST_LOG": "error", **ALLOCATOR}
    with subprocess.Popen([binary, "preview", *flags], env=variables, stdout=subprocess.DEVNULL) as process:
        try:
            deadline = time.monotonic() + START_TIMEOUT_SECONDS
            while not is_ready(address):
                if process.poll() is not None or time.monotonic() > deadline:
                    raise RuntimeError("the preview has not started")
                time.sleep(0.5)
            yield address
        finally:
            process.kill()


def is_ready(address: str) -> bool:
    with contextlib.suppress(OSError), urlopen(f"http://{address}/readyz", timeout=60):
        return True
    return False


@contextlib.contextmanager
def with_pods(binary: str, pods: int) -> Iterator[str]:
    cluster = Simulation(pods)
    with tempfile.TemporaryDirectory() as directory:
        keys = Path(directory, "keys.yaml")
        keys.write_text(f"- {{key: {ADMIN_KEY}, role: admin}}\n- {{key: {VIEWER_KEY}, role: viewer}}\n")
        with cluster.serve(binary, f"--api-keys-file={keys}", "--workload-logs", *NO_RATE_LIMIT):
            yield cluster.address


RUNS: dict[str, tuple[Callable[[str, int], contextlib.AbstractContextManager[str]], int, int]] = {
    "incidents": (with_incidents, 1_000, 100_000),
    "pods": (with_pods, 1_000, 10_000),
}


def time_reads(server: Server, pattern: str) -> dict[str, Timing | None]:
    """A read that gives only an error has no timing."""
    timings: dict[str, Timing | None] = {}
    for name, target in server.all_reads().items():
        if not re.search(pattern, name):
            continue
        first, seconds = server.read(target), []
        for _ in range(REPEATS if first.is_success() else 0):
            server.change_incident()
            seconds.append(server.read(target).seconds)
        timings[name] = Timing(1000 * statistics.median(seconds), len(first.body)) if seconds else None
    return timings


def verdict(small: Timing, large: Timing) -> str:
    if large.milliseconds < FAST_MILLISECONDS or large.milliseconds <= MAX_RATIO * small.milliseconds:
        return "met"
    return "larger answer" if large.size > MAX_SIZE_RATIO * small.size else "missed"


def report(run: str, sizes: list[int], small: dict[str, Timing | None], large: dict[str, Timing | None]) -> str:
    pairs = [(name, before, after) for name, before in small.items() if before and (after := large.get(name))]
    pairs.sort(key=lambda pair: -pair[2].milliseconds)
    rows = [["Read", *(f"ms at {size} {run}" for size in sizes), "Target"]]
    for name, before, after in pairs:
        rows.append([name, f"{before.milliseconds:.1f}", f"{after.milliseconds:.1f}", verdict(before, after)])
    verdicts = [row[-1] for row in rows[1:]]
    totals = ", ".join(f"{word}: {verdicts.count(word)}" for word in sorted(set(verdicts)))
    failed = ", ".join(name for name, timing in large.items() if not timing) or "none"
    return f"{markdown(rows)}\n{totals}\nNot timed, because they give an error: {failed}\n"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", type=Path, help="a release build")
    parser.add_argument("run", nargs="?", choices=RUNS, help="default: both")
    parser.add_argument("--large", type=int, metavar="NUMBER", help="another large size")
    parser.add_argument("--only", default="", metavar="REGEX", help="selects reads by their names")
    arguments = parser.parse_args()
    binary = str(arguments.binary.resolve())
    for run in [arguments.run] if arguments.run else RUNS:
        start, small, large = RUNS[run]
        sizes, timings = [small, arguments.large or large], []
        for size in sizes:
            with start(binary, size) as address:
                timings.append(time_reads(Server(binary, address), arguments.only))
        print(report(run, sizes, *timings), flush=True)


if __name__ == "__main__":
    main()
