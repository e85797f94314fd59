"""Incidents open for broken workloads, and are resolved when a person has repaired these."""

import json

from helpers import create_namespace, run, wait_for

NAMESPACES = {"drain", "shop"}
POLL_INTERVAL = 2
# The incidents for broken.yaml.
FAILURES = {
    ("Deployment/crashing", "ConfigKeyMissing"),
    ("Deployment/greedy", "OutOfMemory"),
    ("Deployment/missing-image", "RegistryUnreachable"),
    ("Deployment/stuck", "ProbeFailed"),
    ("Deployment/too-big", "InsufficientCPU"),
    ("Deployment/unready", "ProbeFailed"),
    ("Job/import", "JobFailed"),
    ("Job/slow-report", "JobFailed"),
    ("PersistentVolumeClaim/data", "StorageClassMissing"),
    ("Pod/bad-init", "InitContainerFailed"),
    ("Pod/chatty", "Evicted"),
    ("Pod/never-pulled", "ImageNotFound"),
    ("Pod/no-program", "CommandNotFound"),
    ("Pod/no-variable", "ConfigMapMissing"),
    ("Pod/no-volume", "ConfigMapMissing"),
}
BLOCKED_DRAIN = ("PodDisruptionBudget/web", "DisruptionBudgetBlocksEviction")


def block_drain(browser):
    create_namespace("drain")
    run("kubectl -n drain apply --filename deploy/tests/shop.yaml --selector 'part in (config,rolling)'")
    run("kubectl -n drain rollout status deployment/web")
    run("kubectl -n drain create poddisruptionbudget web --selector app=web --min-available 1")
    run("kubectl cordon node-1")
    wait_for(lambda: browser.open_incidents("drain"), {BLOCKED_DRAIN})
    run("kubectl uncordon node-1")


def break_and_mend(browser):
    create_namespace("shop")
    run("kubectl apply --filename deploy/tests/broken.yaml")
    wait_for(lambda: FAILURES - browser.open_incidents("shop"), set(), POLL_INTERVAL)
    # A broken workload can have a second incident for an earlier symptom. A healthy one has none.
    assert dict(browser.open_incidents("shop")).keys() <= dict(FAILURES).keys()

    containers = [{"name": "app", "image": "localhost/busybox:1"}]
    patch = json.dumps({"spec": {"template": {"spec": {"containers": containers}}}})
    run("kubectl --namespace shop create configmap settings")
    for resource, cause in FAILURES:
        if resource.startswith("Deployment/"):
            run(f"kubectl --namespace shop patch {resource} --type merge --patch '{patch}'")
        elif cause != "ConfigMapMissing":
            # The specification of the other kinds is immutable.
            run(f"kubectl --namespace shop delete {resource} --now --wait=false")
    wait_for(lambda: browser.open_incidents("shop") | browser.open_incidents("drain"), set(), POLL_INTERVAL)
