#!/usr/bin/env python3
"""Measures memory, CPU, writes and delays of a server. See developers/measuring.md."""

import argparse
import statistics
import subprocess
import sys
import time
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path

from simulation import Simulation

FAILING_WORKLOADS = 20
# The runs of a stage are side by side. Those that measure mainly time have a stage of their own.
STAGES = ["cpu-1000,cpu-10000,logs-10000,logs-20000", "limit-150000", "diagnose"]


def pulls(cluster: Simulation) -> str:
    delays = []
    for _ in range(5):
        cluster.run(7, cluster.elections)
        delays.append(cluster.fail_pull())
    return f"failed pull to incident {statistics.median(delays):.1f} s ({min(delays):.1f} to {max(delays):.1f})"


def cpu(cluster: Simulation, binary: str) -> str:
    with cluster.serve(binary, "--log-requests-per-second=0"):
        cluster.run(90, cluster.elections)
        quiet, elections = cluster.run(60), cluster.run(60, cluster.elections)
        before = cluster.api.written_bytes
        churn = cluster.run(180, cluster.churn)
        return (
            f"CPU s/min {quiet:.2f} without writes, {elections:.2f} with elections, {churn:.2f} with churn; "
            f"{(cluster.api.written_bytes - before) * 20 / 1e6:.1f} MB/h to etcd with churn; "
            f"peak {cluster.peak_mebibytes():.0f} MiB"
        )


def logs(cluster: Simulation, binary: str) -> str:
    with cluster.serve(binary):
        cluster.run(60, cluster.elections)
        cluster.api.failing = {cluster.teams.pop(): time.time() for _ in range(FAILING_WORKLOADS)}
        used = cluster.run(300, cluster.elections, cluster.churn)
        noticed = sum(map(cluster.has_problem, cluster.api.failing))
        return (
            f"CPU s/min {used:.2f}; {noticed} of {FAILING_WORKLOADS} noticed in five minutes; {pulls(cluster)}; "
            f"peak {cluster.peak_mebibytes():.0f} MiB"
        )


def limit(cluster: Simulation, binary: str) -> str:
    with cluster.serve(binary):
        used = cluster.run(30, cluster.elections, cluster.churn)
        return f"CPU s/min {used:.2f}; {pulls(cluster)}; peak {cluster.peak_mebibytes():.0f} MiB"


def measure(run: str, binary: str) -> None:
    if run == "diagnose":
        script = Path(__file__).parent.parent / "measure-diagnosis.py"
        subprocess.run([sys.executable, script, "--only=clusters", "--history=2", binary], check=True)
        return
    name, _, pods = run.partition("-")
    function = {"cpu": cpu, "logs": logs, "limit": limit}.get(name)
    if not function or not pods.isdigit() or int(pods) < 1000:
        raise SystemExit(f"no run {run}: use diagnose, or cpu-N, logs-N or limit-N with at least 1000 pods")
    print(f"{run}: {function(Simulation(int(pods)), binary)}", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", help="a release build")
    parser.add_argument("runs", nargs="?", default="all", help=f"for example {','.join(STAGES)}")
    arguments = parser.parse_args()
    for stage in STAGES if arguments.runs == "all" else [arguments.runs]:
        runs = stage.split(",")
        with ProcessPoolExecutor(len(runs)) as pool:
            list(pool.map(measure, runs, [arguments.binary] * len(runs)))


if __name__ == "__main__":
    main()
