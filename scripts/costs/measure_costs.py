#!/usr/bin/env python3
"""Measures memory, CPU, writes and delays of a server. See developers/measuring.md."""

import argparse
import math
import statistics
import subprocess
import sys
from collections.abc import Callable
from concurrent.futures import ProcessPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from inventory import APPS, EXPOSED_APP
from report import Figures, table
from simulation import Simulation, Usage

FAILING_WORKLOADS = 20
FAILED_PULLS = 5
# One for each second between two rounds of logs.
FAILED_DEPLOYS = 10
# Each fault takes a team of its own, and routine work needs the others.
MIN_PODS = 600
# The runs of a stage are side by side. Those that measure mainly time have a stage of their own.
STAGES = [
    "logs-10000,prometheus-10000",
    "cpu-1000,cpu-10000,logs-20000",
    "ingress-10000,deploys-10000",
    "limit-150000",
    "diagnose",
]


@dataclass
class Seconds:
    warm_up: int
    phase: int


def usage(phase: str, used: Usage) -> Figures:
    return {
        f"CPU {phase}, millicores": used.millicores,
        f"Requests to the API server {phase}, a second": used.requests_per_second,
        f"Complete diagnoses {phase}, a minute": used.complete_diagnoses_per_minute,
    }


def rest_and_deploys(cluster: Simulation, seconds: Seconds) -> Figures:
    cluster.run(seconds.warm_up, cluster.elections)
    figures = usage("at rest", cluster.run(seconds.phase, cluster.elections))
    figures["Anonymous memory at rest, MiB"] = cluster.mebibytes("RssAnon")
    before = cluster.api.written_bytes
    figures |= usage("during deploys", cluster.run(seconds.phase, cluster.elections, cluster.churn))
    written = cluster.api.written_bytes - before
    return figures | {"Writes to etcd during deploys, MB an hour": written * 3600 / seconds.phase / 1e6}


def noticed(fault: str, delays: list[float]) -> Figures:
    return {
        f"{fault} noticed, % of workloads": 100 * statistics.mean(map(math.isfinite, delays)),
        f"{fault} noticed, median s": statistics.median(delays),
        f"{fault} noticed, longest s": max(delays),
    }


def failed_requests(cluster: Simulation, apps: list[str]) -> Figures:
    count = min(FAILING_WORKLOADS, len(cluster.teams) // 3)
    return noticed("Failing requests", cluster.fail_requests([apps[it % len(apps)] for it in range(count)]))


def failed_deploys(cluster: Simulation) -> Figures:
    delays = []
    for number in range(FAILED_DEPLOYS):
        # A deploy is noticed in a round, so after equal pauses all would start at the same point of one.
        cluster.run(2 + number, cluster.elections)
        delays.append(cluster.fail_deploy())
    return noticed("Failing deploys", delays)


def failed_pulls(cluster: Simulation) -> Figures:
    delays = []
    for _ in range(FAILED_PULLS):
        cluster.run(7, cluster.elections)
        delays.append(cluster.fail_pull())
    return {
        "Failed pull to incident, median s": statistics.median(delays),
        "Failed pull to incident, longest s": max(delays),
    }


def journal(cluster: Simulation) -> Figures:
    listed = [cluster.lists_deploy(namespace) for namespace in list(cluster.deployed)]
    return {"Deploys in the journal, %": 100 * statistics.mean(listed)}


def memory(cluster: Simulation) -> Figures:
    return {
        "Anonymous memory at the end, MiB": cluster.mebibytes("RssAnon"),
        "Peak memory, MiB": cluster.mebibytes("VmHWM"),
    }


def cpu(cluster: Simulation, binary: str, seconds: Seconds) -> Figures:
    with cluster.serve(binary, "--log-requests-per-second=0"):
        figures = rest_and_deploys(cluster, seconds)
        # The last rollout must end first.
        cluster.run(seconds.phase)
        return figures | usage("without writes", cluster.run(seconds.phase)) | memory(cluster)


def logs(cluster: Simulation, binary: str, seconds: Seconds) -> Figures:
    with cluster.serve(binary):
        figures = rest_and_deploys(cluster, seconds)
        # Logs are read in turns, so workloads of the same name would all show one moment of a pass.
        figures |= failed_requests(cluster, APPS)
        return figures | failed_pulls(cluster) | memory(cluster)


def deploys(cluster: Simulation, binary: str, seconds: Seconds) -> Figures:
    with cluster.serve(binary):
        return rest_and_deploys(cluster, seconds) | failed_deploys(cluster)


def ingress(cluster: Simulation, binary: str, seconds: Seconds) -> Figures:
    cluster.add_ingress()
    with cluster.serve(binary):
        return rest_and_deploys(cluster, seconds) | failed_requests(cluster, [EXPOSED_APP]) | memory(cluster)


def prometheus(cluster: Simulation, binary: str, seconds: Seconds) -> Figures:
    with cluster.serve(binary, f"--prometheus-url=http://127.0.0.1:{cluster.prometheus.server_port}"):
        figures = rest_and_deploys(cluster, seconds)
        if not cluster.prometheus.sent_points:
            raise RuntimeError("the server has read no metrics: compare its queries with SERIES in prometheus.py")
        return figures | memory(cluster)


def limit(cluster: Simulation, binary: str, seconds: Seconds) -> Figures:
    with cluster.serve(binary):
        return rest_and_deploys(cluster, seconds) | failed_pulls(cluster) | journal(cluster) | memory(cluster)


RUNS: dict[str, Callable[[Simulation, str, Seconds], Figures]] = {
    "cpu": cpu,
    "logs": logs,
    "deploys": deploys,
    "ingress": ingress,
    "prometheus": prometheus,
    "limit": limit,
}


def measure(run: str, binary: str, seconds: Seconds) -> Figures:
    name, _, pods = run.partition("-")
    return RUNS[name](Simulation(int(pods)), binary, seconds)


def measure_stage(runs: list[str], binaries: list[str], seconds: Seconds) -> None:
    """Gives each server an equal cluster of its own, at the same time, so that other load affects all alike."""
    servers = [run for run in runs if run != "diagnose"]
    with ProcessPoolExecutor(max(1, len(servers) * len(binaries))) as pool:
        started = [(run, [pool.submit(measure, run, binary, seconds) for binary in binaries]) for run in servers]
        for run, results in started:
            print(table(run, *(result.result() for result in results)), flush=True)
    if "diagnose" in runs:
        script = Path(__file__).parent.parent / "measure-diagnosis.py"
        for binary in binaries:
            print(f"diagnose: {binary}", flush=True)
            subprocess.run([sys.executable, script, "--only=clusters", "--history=2", binary], check=True)


def is_run(run: str) -> bool:
    name, _, pods = run.partition("-")
    return run == "diagnose" or (name in RUNS and pods.isdecimal() and int(pods) >= MIN_PODS)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", help="a release build")
    parser.add_argument("runs", nargs="?", default="all", help=f"for example {','.join(STAGES)}")
    parser.add_argument("--baseline", metavar="BINARY", help="another build to compare with, in the same run")
    parser.add_argument("--warm-up", type=int, default=900, metavar="SECONDS", help="default: %(default)s")
    parser.add_argument("--phase", type=int, default=180, metavar="SECONDS", help="default: %(default)s")
    arguments = parser.parse_args()
    if arguments.warm_up < 1 or arguments.phase < 1:
        parser.error("--warm-up and --phase must be at least 1")
    stages = [stage.split(",") for stage in (STAGES if arguments.runs == "all" else [arguments.runs])]
    if unknown := [run for stage in stages for run in stage if not is_run(run)]:
        parser.error(f"no run {unknown[0]}: use diagnose, or {'-N, '.join(RUNS)}-N with at least {MIN_PODS} pods")
    binaries = [arguments.binary] + ([arguments.baseline] if arguments.baseline else [])
    for stage in stages:
        measure_stage(stage, binaries, Seconds(arguments.warm_up, arguments.phase))


if __name__ == "__main__":
    main()
