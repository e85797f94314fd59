"""Keeps the latency of the shops independent of the programs that test them."""

import os
from pathlib import Path

import pytest
from helpers import run

# Twenty times the defaults of cgroups version 1 and version 2.
WEIGHTS = {"cpu.shares": "20480", "cpu.weight": "2000"}


@pytest.fixture(scope="session", autouse=True)
def prioritize_pods():
    """Gives the pods the CPU before kubectl, Opsdeck and the API server.

    These keep two cores busy. Healthy shops would become slow, which Opsdeck reports.
    """
    mounts = run("findmnt --noheadings --list --types cgroup,cgroup2 --output TARGET").split()
    files = [Path(mount, os.environ["NODE_CGROUP"], name) for mount in mounts for name in WEIGHTS]
    files = [file for file in files if file.exists()]
    assert files, "the cgroup of the node has no CPU controller"
    for file in files:
        file.write_text(WEIGHTS[file.name])
