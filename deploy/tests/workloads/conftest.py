"""Installs the release of the scenarios, and starts what takes minutes."""

from multiprocessing.pool import ThreadPool

import pytest
from helpers import IMAGE, Release, create_namespace, reset_cluster

from . import breaking, lifecycle

VALUES = [
    f"image.repository={IMAGE}",
    "permissions.remediation=all",
    "remediation.soakTime=10s",
    "permissions.instances={ai}",
    "instances.aiops=ai/main",
    "instances.watchNamespaces.ai/main={watched}",
    "mcp.enabled=true",
    "clusterName=hub",
    "fleet.secrets={east}",
    # All scenarios poll with the same key.
    "env.OPSDECK_RATE_LIMIT_KEY=100000",
]


@pytest.fixture(scope="package")
def release():
    reset_cluster()
    # The chart grants rights in these namespaces.
    for name in ["ai", "watched"]:
        create_namespace(name)
    install = "helm install opsdeck deploy/chart --namespace opsdeck --create-namespace --wait"
    return Release("opsdeck", f"{install} --set '{','.join(VALUES)}'")


@pytest.fixture(scope="package", autouse=True)
def early_start(request):
    """Starts the slow scenarios of the selected tests before the first test."""
    for name in ["incident_lifecycle", "injected_faults"]:
        if any(name in test.fixturenames for test in request.session.items):
            request.getfixturevalue(name)


@pytest.fixture(scope="package")
def incident_lifecycle(release):
    """Follows the incidents of broken.yaml in the background. That takes over four minutes."""
    # A cordon affects all namespaces, so it ends before other workloads exist.
    lifecycle.block_drain(release.sign_in())
    with ThreadPool(1) as pool:
        yield pool.apply_async(lifecycle.break_and_mend, [release.sign_in()])


@pytest.fixture(scope="package")
def injected_faults(release):
    """Breaks the workloads of faults.py while the release watches. Some take a minute to be reported."""
    breaking.break_workloads(ignored_namespaces=lifecycle.NAMESPACES)
