"""Upgrades the previous release, with its own chart and binary: `scripts/test.sh build upgrade`."""

import hashlib
import json
import os
import re
from pathlib import Path

import pytest
from helpers import IMAGE, Receiver, Release, load, node_address, objects, reset_cluster, run, wait_for
from test_tutorial import code_blocks, run_block, web_server

VALUES = (
    f"--set image.repository={IMAGE},env.OPSDECK_RATE_LIMIT_KEY=100000,drainSeconds=5"
    ",permissions.remediation=workloads,remediation.soakTime=5s"
    f",notifications.allowedNetworks[0]={node_address()},notifications.pager.secretName=pager"
)


def documented_upgrade(folder, edit):
    """Returns the command of the manual, for which the sed script `edit` takes the editor's place."""
    command = re.findall(r"^```sh\n(.*?)\n```", Path("docs/how-to/upgrade.md").read_text(), re.DOTALL | re.MULTILINE)[0]
    (folder / "deploy").symlink_to(Path("deploy").resolve())
    return f"cd {folder} && EDITOR='sed --in-place {edit}' && {command}"


@pytest.fixture(scope="module")
def cluster_pager():
    """The pager of the chart, which gets every critical incident."""
    with Receiver() as receiver:
        yield receiver
        receiver.shutdown()


@pytest.fixture(scope="module")
def release(tmp_path_factory, cluster_pager):
    reset_cluster()
    run_block(code_blocks("first-fix.md")[0])
    run("kubectl create namespace opsdeck")
    settings = f"--from-literal routing_key={'0' * 32} --from-literal base_url={cluster_pager.url}"
    run(f"kubectl --namespace opsdeck create secret generic pager {settings}")
    folder = tmp_path_factory.mktemp("previous")
    run(f"git archive {os.environ['PREVIOUS_RELEASE']} deploy/chart | tar --extract --directory {folder}")
    install = f"helm install opsdeck {folder}/deploy/chart --namespace opsdeck --wait"
    return Release("opsdeck", f"{install} {VALUES},image.tag=previous")


@pytest.fixture(scope="module")
def pager():
    with Receiver() as receiver:
        yield receiver
        receiver.shutdown()


def apply(kind, namespace, name, spec):
    metadata = {"name": name, "namespace": namespace}
    manifest = {"apiVersion": "platform.chatcli.io/v1alpha1", "kind": kind, "metadata": metadata, "spec": spec}
    run(f"echo '{json.dumps(manifest)}' | kubectl apply --filename -")


def open_incident(name):
    resource = {"kind": "Deployment", "namespace": "bank", "name": name}
    spec = {"severity": "critical", "source": "webhook", "resource": resource, "description": "Down"}
    apply("Issue", "bank", name, spec)


@pytest.fixture(scope="module")
def open_alerts(release, pager):
    """Lets the previous release page for `first`, and with one summary for `second` and `third`."""
    channel = {"name": "pager", "type": "pagerduty", "config": {"routing_key": "key", "base_url": pager.url}}
    rule = {"name": "bank", "channels": ["pager"], "namespaces": ["bank"]}
    run("kubectl create namespace bank")
    apply("NotificationPolicy", "opsdeck", "on-call", {"enabled": True, "channels": [channel], "rules": [rule]})
    open_incident("first")
    wait_for(lambda: requests_to(pager), [("trigger", alert_key("first"))])
    open_incident("second")
    open_incident("third")
    wait_for(lambda: len(requests_to(pager)), 2)
    return requests_to(pager)


def requests_to(pager):
    return [(event["event_action"], event["dedup_key"]) for event in map(json.loads, pager.messages)]


def keys_of(pager, action):
    return {key for sent, key in requests_to(pager) if sent == action}


def alert_key(incident, namespace="bank"):
    cluster = run("kubectl get namespace kube-system --output 'jsonpath={.metadata.uid}'").strip()
    installation = hashlib.sha256(f"{cluster}/opsdeck".encode()).hexdigest()[:8]
    return f"chatcli-{namespace}-{incident}.{installation}"


def test_upgrade_keeps_state_and_pages_nobody(release, pager, cluster_pager, open_alerts, tmp_path):
    browser = release.sign_in()

    def get(path):
        return browser.request("GET", f"/api/v1{path}?namespace=shop&pageSize=100").json()

    def incidents():
        return [(item["name"], item["state"] == "Resolved") for item in get("/incidents")["items"] or []]

    def scalings():
        return {(item["from"], item["to"]) for item in get("/changes")["items"] if item["field"] == "spec.replicas"}

    # Afterwards, no object shows that there were two replicas. Only the journal does.
    wait_for(lambda: get("/changes")["coverage"]["stored"] and get("/changes")["coverage"]["recording"], True)
    for replicas in (2, 1):
        run(f"kubectl --namespace shop scale deployment/web --replicas {replicas}")
        wait_for(web_server, ("8080", replicas))
    journal = {("1", "2"), ("2", "1")}
    wait_for(scalings, journal)

    run_block(code_blocks("first-fix.md")[1])
    wait_for(lambda: len(objects("approvalrequests --namespace shop")), 1)
    [(incident, _)] = incidents()

    def fixes():
        return get(f"/incidents/{incident}/fixes")["spec"]["items"]

    wait_for(lambda: [fix["state"] for fix in fixes()], ["WaitingForApproval"])
    [waiting] = fixes()
    # The alerts of `first`, of the summary, and of the web server.
    wait_for(lambda: len(keys_of(cluster_pager, "trigger")), 3)
    paged = keys_of(cluster_pager, "trigger")
    assert alert_key(incident, "shop") in paged

    with load(release):
        release.replace_pods(documented_upgrade(tmp_path, "/tag:.previous/d"))
    assert ":previous" not in release.kubectl("get deployment/opsdeck --output jsonpath={..image}")

    wait_for(scalings, journal)
    assert incidents() == [(incident, False)]
    # The session and the hash are those of the previous release.
    approval = waiting["approval"]
    path = f"/api/v1/approvals/{approval['name']}/approve?namespace=shop"
    browser.request("POST", path, json={"planHash": approval["planHash"]})
    wait_for(lambda: [(fix["name"], fix["state"]) for fix in fixes()], [(waiting["name"], "Fixed")])
    wait_for(incidents, [(incident, True)])
    assert web_server() == ("8080", 1)
    # The end of this alert shows that the pager of `--set` is still there, and that the new leader sends.
    wait_for(lambda: keys_of(cluster_pager, "resolve"), {alert_key(incident, "shop")})
    assert keys_of(cluster_pager, "trigger") == paged
    assert requests_to(pager) == open_alerts
    print(run(f'OPSDECK_API_KEY={release.key.strip()} "$OPSDECK_BIN" doctor --server {release.url}'))


def test_upgrade_keeps_keys_of_open_alerts(release, pager, open_alerts):
    browser = release.sign_in()

    def last_delivery(name):
        delivery = browser.request("GET", f"/api/v1/incidents/{name}/notifications?namespace=bank").json()
        return [(item["event"], item["state"]) for item in delivery["spec"]["deliveries"]][-1]

    def resolve(name):
        browser.request("POST", f"/api/v1/incidents/{name}/resolve?namespace=bank", json={})

    resolve("second")
    wait_for(lambda: last_delivery("second"), ("resolved", "skipped"))
    assert requests_to(pager) == open_alerts
    resolve("first")
    resolve("third")
    wait_for(lambda: sorted(requests_to(pager)[2:]), sorted(("resolve", key) for _, key in open_alerts))

    open_incident("fourth")
    wait_for(lambda: len(requests_to(pager)), 5)
    assert requests_to(pager)[-1] == ("trigger", alert_key("fourth"))


def test_rollouts_lose_no_requests(release):
    # Each load uses the same names.
    run("kubectl delete runbooks,auditevents --all --wait=false")

    with load(release) as created:
        release.replace_pods("helm upgrade opsdeck deploy/chart --reset-then-reuse-values --set clusterName=upgraded")
        release.replace_pods("kubectl rollout restart deployment/opsdeck")

    assert {runbook["metadata"]["name"] for runbook in objects("runbooks")} == created
    assert {event["spec"]["resource"]["name"] for event in objects("auditevents")} >= created
    # Probes of stopping pods can fail. That is no incident. On a busy machine, responses are slow.
    names = [issue["metadata"]["name"] for issue in objects("issues --namespace opsdeck")]
    assert [name for name in names if "responses-are-slow" not in name] == []
