"""Creates healthy workloads, and breaks them with the faults of faults.py."""

import json
import os
import subprocess
from concurrent.futures import ThreadPoolExecutor

from faults import FAULTS
from helpers import TIMEOUT, run, wait_for


def for_each(names, function):
    """Calls the function for all names side by side. Returns the results by name."""
    with ThreadPoolExecutor(8) as pool:
        return dict(zip(names, pool.map(function, names), strict=True))


def create(name):
    parts = ",".join(["config", *FAULTS[name].parts])
    run(f"kubectl create namespace {name}")
    run(f"kubectl -n {name} apply --filename deploy/tests/shop.yaml --selector 'part in ({parts})'")


def await_health(name):
    run(f"kubectl -n {name} rollout status {FAULTS[name].workload}/web")


def inject(name):
    for command in FAULTS[name].commands:
        run(f"kubectl -n {name} {command}")


def diagnose(*flags):
    """Returns the findings by namespace."""
    command = [os.environ["OPSDECK_BIN"], "diagnose", "--output", "json", *flags]
    result = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT)
    assert result.returncode in (0, 1), result.stderr
    findings = {}
    for finding in json.loads(result.stdout)["items"]:
        findings.setdefault(finding["resource"]["namespace"] or finding["resource"]["name"], []).append(finding)
    return findings


def break_workloads(ignored_namespaces):
    for_each(FAULTS, create)
    for_each(FAULTS, await_health)
    wait_for(lambda: diagnose().keys() - ignored_namespaces, set())
    for_each(FAULTS, inject)
