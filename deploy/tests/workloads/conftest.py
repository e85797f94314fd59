"""Installs the release of the scenarios, and starts what takes minutes."""

from collections.abc import Iterator
from multiprocessing.pool import ThreadPool

import pytest
from helpers import IMAGE, Release, create_namespace, reset_cluster, run

from . import breaking, lifecycle
from .scripted_model import ScriptedModel
from .slack_app import SlackApp

VALUES = [
    f"image.repository={IMAGE}",
    "permissions.remediation=all",
    "remediation.soakTime=10s",
    "permissions.instances={ai}",
    "instances.aiops=ai/main",
    "instances.watchNamespaces.ai/main={watched}",
    "mcp.enabled=true",
    "clusterName=hub",
    "incidents.singleRuns=true",
    "fleet.secrets={east}",
    "notifications.secrets={slack-app}",
    "notifications.slackApp.secretName=slack-app",
    "notifications.slackApp.channel=incidents",
    *(f"notifications.slackApp.users[0].{field}" for field in ["id=U1", "workspace=T1", "name=mira", "role=operator"]),
    # All scenarios poll with the same key.
    "env.OPSDECK_RATE_LIMIT_KEY=100000",
]


@pytest.fixture(scope="package")
def slack_app() -> Iterator[SlackApp]:
    with SlackApp() as app:
        yield app
        app.shutdown()


@pytest.fixture(scope="package")
def model() -> Iterator[ScriptedModel]:
    with ScriptedModel() as server:
        yield server
        server.shutdown()


@pytest.fixture(scope="package")
def release(slack_app: SlackApp, model: ScriptedModel) -> Release:
    reset_cluster()
    # The chart grants rights in these namespaces.
    for name in ["opsdeck", "ai", "watched"]:
        create_namespace(name)
    entries = ["bot_token=xoxb-1", "app_token=xapp-1", f"base_url=http://{slack_app.address}"]
    run(" --from-literal ".join(["kubectl --namespace opsdeck create secret generic slack-app", *entries]))
    install = "helm install opsdeck deploy/chart --namespace opsdeck --wait"
    install += f" --set 'notifications.allowedNetworks[0]={slack_app.ip}'"
    install += f" --set model.url={model.url},model.name=scripted"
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
