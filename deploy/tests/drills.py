"""Scenarios of ChaosExperiments. The stress is small and short, because the machine is shared."""

import json
from typing import Any

from helpers import REQUEST_TIMEOUT, Release, create_namespace, objects, run, wait_for

NAMESPACE = "drills"
KUBECTL = f"kubectl --namespace {NAMESPACE}"
STRESS_PODS = f"pods --namespace {NAMESPACE} --selector platform.chatcli.io/chaos-experiment"
# By the name of the target.
STRESS = {
    "cpu": {"loadPercent": "10"},
    "memory": {"bytes": "8Mi"},
    "disk": {"size": "64Ki"},
}


def create_workloads() -> None:
    for namespace in [NAMESPACE, "unlisted"]:
        create_namespace(namespace)
        run(f"kubectl --namespace {namespace} apply -f deploy/tests/shop.yaml --selector 'part in (config,rolling)'")
    for name in STRESS:
        run(f"{KUBECTL} create deployment {name} --image localhost/busybox:1 -- sleep 3600")


def allow_drills() -> None:
    spec = {"enabled": True, "rules": [{"name": "drills", "mode": "auto", "match": {"actionTypes": ["Custom"]}}]}
    policy = {"apiVersion": "platform.chatcli.io/v1alpha1", "kind": "ApprovalPolicy", "spec": spec}
    policy["metadata"] = {"name": "drills"}
    run(f"echo '{json.dumps(policy)}' | {KUBECTL} apply --filename -")


def experiment_json(namespace: str, target: str, **spec: Any) -> str:
    spec["target"] = {"kind": "Deployment", "name": target, "namespace": namespace}
    spec["safetyChecks"] = {"maxConcurrentExperiments": len(STRESS)}
    manifest = {"apiVersion": "platform.chatcli.io/v1alpha1", "kind": "ChaosExperiment", "spec": spec}
    manifest["metadata"] = {"name": target, "namespace": namespace}
    return json.dumps(manifest)


def start(namespace: str, target: str, **spec: Any) -> None:
    run(f"kubectl --namespace {namespace} rollout status deployment/{target}")
    run(f"echo '{experiment_json(namespace, target, **spec)}' | kubectl create --filename -")


def status(namespace: str, name: str) -> dict[str, Any]:
    [experiment] = objects(f"chaosexperiments --namespace {namespace} --field-selector metadata.name={name}")
    return experiment.get("status", {})


def kill_reports_times(release: Release) -> None:
    allow_drills()
    browser = release.sign_in()

    def result() -> dict[str, Any]:
        items = browser.request("GET", f"/api/v1/drills?namespace={NAMESPACE}&name=web").json()["items"]
        return next((item["runs"][0] for item in items or [] if item["runs"]), {})

    def read_end() -> str | None:
        """Keeps the response, because the next one can come from a pod whose watch lags."""
        ended.update(result())
        return ended.get("state")

    ended: dict[str, Any] = {}
    # The running pod has read its configuration, and the next one fails on it.
    run(f"{KUBECTL} rollout status deployment/web")
    run(f"""{KUBECTL} patch configmap web --patch '{{"data": {{"MODE": "wrong"}}}}'""")
    start(NAMESPACE, "web", experimentType="pod_kill", duration="1s", parameters={"allowOutage": "true"})
    wait_for(lambda: result().get("firstMessageSeconds") is None, False)
    wait_for(read_end, "Running")
    incident = ended["incident"]
    # The crash outlasts the drill, so its incident is a real one.
    marked = f"issues --namespace {NAMESPACE} --selector platform.chatcli.io/chaos-experiment=web"
    wait_for(lambda: len(objects(marked)), 0)
    acknowledge = f"{release.url}/api/v1/incidents/{incident}/acknowledge?namespace={NAMESPACE}"
    wait_for(lambda: browser.session.post(acknowledge, timeout=REQUEST_TIMEOUT).status_code, 200)
    wait_for(lambda: result().get("acknowledgementSeconds") is None, False)
    run(f"""{KUBECTL} patch configmap web --patch '{{"data": {{"MODE": "live"}}}}'""")
    # Saves the back-off of the kubelet.
    run(f"{KUBECTL} delete pods --selector app=web --wait=false")

    wait_for(lambda: status(NAMESPACE, "web")["state"], "Completed")
    conditions = {item["type"]: item["status"] for item in status(NAMESPACE, "web")["conditions"]}
    assert conditions.pop("KeptServing") == "False"
    assert conditions == dict.fromkeys(["Detected", "Notified", "Acknowledged", "Recovered"], "True")
    wait_for(read_end, "Completed")
    times = [ended[f"{name}Seconds"] for name in ["detection", "firstMessage", "acknowledgement", "recovery"]]
    assert times == sorted(times)
    assert times[-1] > 0
    assert (ended["podsAffected"], ended["incident"]) == (1, incident)


def unlisted_drill_does_nothing() -> None:
    pods = run("kubectl --namespace unlisted get pods --output name")
    start("unlisted", "web", experimentType="pod_kill", duration="1s")
    wait_for(lambda: "permissions.chaos" in status("unlisted", "web").get("result", ""), True)
    assert run("kubectl --namespace unlisted get pods --output name") == pods


def stress_ends_without_opsdeck(release: Release) -> None:
    allow_drills()
    run(f"{KUBECTL} rollout status deployment")
    run(f"kubectl label namespace {NAMESPACE} pod-security.kubernetes.io/enforce=restricted")
    # The containers must start, and Opsdeck must stop, within the duration.
    manifests = " ".join(
        experiment_json(NAMESPACE, name, experimentType=f"{name}_stress", duration="75s", parameters=parameters)
        for name, parameters in STRESS.items()
    )
    run(f"echo '{manifests}' | kubectl create --filename -")
    wait_for(lambda: len(objects(STRESS_PODS)), len(STRESS))
    release.kubectl("scale deployment/opsdeck --replicas 0")
    release.kubectl("delete pods --selector app.kubernetes.io/name=opsdeck --now --ignore-not-found")

    wait_for(lambda: {pod["status"]["phase"] for pod in objects(STRESS_PODS)} - {"Succeeded", "Failed"}, set())
    # Each process has run and ended by itself, so the kubelet's deadline was not needed.
    states = [pod["status"]["containerStatuses"][0]["state"] for pod in objects(STRESS_PODS)]
    assert [state["terminated"]["exitCode"] for state in states] == [0] * len(STRESS), states
    release.kubectl("scale deployment/opsdeck --replicas 2")
    release.wait_for_rollout()
    wait_for(release.is_reachable, True)
    wait_for(lambda: objects(STRESS_PODS), [])
