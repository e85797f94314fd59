"""Scales, restarts and rolls back real pods: `make test-node ARGS='-k test_operations'`."""

import os

import pytest
import requests
from helpers import REQUEST_TIMEOUT, TIMEOUT, create_namespace, objects, reset_cluster, run, wait_for
from test_logs import free_address, opsdeck

KEY = "operator"
KUBECTL = "kubectl --namespace operations"


def read(server, route=""):
    url = f"{server}/api/v1/workloads/web{route}?namespace=operations"
    try:
        response = requests.get(url, headers={"X-API-Key": KEY}, timeout=REQUEST_TIMEOUT)
    except requests.ConnectionError:
        return {}
    return response.json().get("spec", {})


def revisions(server):
    return [revision["number"] for revision in read(server, "/revisions").get("revisions", [])]


def operate(server, arguments):
    """Runs a command, which fails unless the server verifies its fix."""
    command = f"OPSDECK_SERVER={server} OPSDECK_API_KEY={KEY} {os.environ['OPSDECK_BIN']}"
    run(f"{command} {arguments} -n operations --no-incident --yes --wait")
    [deployment] = objects("deployments --namespace operations")
    return deployment


@pytest.fixture
def server(tmp_path):
    # Without the custom resources of earlier tests, the server uses its embedded store.
    reset_cluster()
    create_namespace("operations")
    # The pods end at once, so that a rollout does not wait for their grace period.
    script = "'trap exit TERM; sleep 3600 & wait'"
    run(f"{KUBECTL} create deployment web --image localhost/busybox:1 -- sh -c {script}")
    run(f"{KUBECTL} rollout status deployment/web --timeout {TIMEOUT}s")
    address = free_address()
    (tmp_path / "keys").write_text(f"- {{key: {KEY}, role: operator}}")
    arguments = f"serve --kubeconfig {os.environ['KUBECONFIG']} --api-keys-file {tmp_path}/keys"
    arguments += " --remediation workloads --soak-time 1s --rate-limit-key 100000"
    with opsdeck(f"{arguments} --listen {address} --metrics-listen 127.0.0.1:0", {"XDG_DATA_HOME": str(tmp_path)}):
        url = f"http://{address}"
        wait_for(lambda: revisions(url), [1])
        yield url
    run("kubectl delete namespace operations --wait=false")


def test_operations_show_in_revisions(server):
    assert operate(server, "scale web --replicas 2")["status"]["readyReplicas"] == 2
    assert revisions(server) == [1]

    assert operate(server, "restart web")["spec"]["template"]["metadata"]["annotations"]
    wait_for(lambda: revisions(server), [2, 1])

    assert not operate(server, "rollback web --to-revision 1")["spec"]["template"]["metadata"].get("annotations")
    wait_for(lambda: revisions(server), [3, 2])
