"""Tests the Helm chart on a real node: `make test-node`.

The tests share the node. Each starts with an empty cluster and installs its own release.
"""

import json
import os
import re
from pathlib import Path

import pytest
from helpers import Receiver, Release, load, objects, reset_cluster, run, wait_for

assert "NODE_CGROUP" in os.environ, "These tests change the cluster. Run them with: make test-node"

DOCUMENTED_IMAGE = "registry.example.com/opsdeck"
IMAGE = "localhost/opsdeck"
BUSYBOX = "localhost/busybox:1"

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


@pytest.fixture
def release():
    """Installs the chart in an empty cluster, with the command of the documentation."""
    reset_cluster()
    pages = "".join(Path(page).read_text() for page in ["README.md", *sorted(Path("docs").glob("*.md"))])
    commands = re.findall(r"^helm install (?:.*\\\n)*.*", pages, re.MULTILINE)
    command = next(command for command in commands if DOCUMENTED_IMAGE in command)
    return Release("opsdeck", command.replace(DOCUMENTED_IMAGE, IMAGE))


@pytest.fixture
def broken_workloads(release):
    run("kubectl create namespace shop")
    run("kubectl --namespace shop wait --for create serviceaccount/default --timeout 5m")
    run("kubectl apply --filename deploy/tests/broken.yaml")


@pytest.fixture
def slack():
    with Receiver() as receiver:
        yield receiver
        receiver.shutdown()


@pytest.fixture
def previous_chart(tmp_path):
    """Returns the chart of the last release. Without a release, returns the oldest chart in Git."""
    tags = run("git tag --list 'v*' --merged HEAD --no-contains HEAD --sort version:refname").split()
    revisions = tags or run("git log --format=%H -- deploy/chart").split()
    run(f"git archive {revisions[-1]} deploy/chart | tar --extract --directory {tmp_path}")
    return tmp_path / "deploy/chart"


def test_installation_shows_first_incident(release):
    run("kubectl run never-pulled --image localhost/missing:1 --image-pull-policy Never")
    browser = release.sign_in()
    wait_for(lambda: "never-pulled" in browser.request("GET", "/incidents").text, True)

    release.helm("test opsdeck")
    for pod in release.pods():
        assert "no API keys" not in release.kubectl(f"logs {pod}")
    # Fails if the cluster differs from the manifests.
    release.helm("get manifest opsdeck | kubectl diff --filename -")


def test_documented_approval_is_decided(release, tmp_path):
    manifest = tmp_path / "approval.yaml"
    manifest.write_text(re.search(r"```yaml\n(.*?)```", Path("docs/approvals.md").read_text(), re.DOTALL)[1])
    run(f"kubectl apply --filename {manifest}")
    browser = release.sign_in()
    path = "/api/v1/approvals/restart-checkout/approve?namespace=default"
    # Each pod has its own watch.
    wait_for(lambda: browser.session.post(browser.url + path, json={"approver": "on-call"}).status_code, 200)

    wait_for(lambda: objects("approvalrequests")[0]["status"]["state"], "Approved")
    wait_for(lambda: objects("approvalpolicies")[0].get("status", {}).get("totalApproved"), 1)
    assert "Opsdeck decides approvals." in browser.request("GET", "/").text


def test_upgrades_lose_no_requests(release, previous_chart):
    values = f"--set image.repository={IMAGE},env.OPSDECK_RATE_LIMIT_KEY=100000,drainSeconds=5"
    release.replace_pods(f"helm upgrade opsdeck {previous_chart} {values},image.tag=previous")

    with load(release) as created:
        release.replace_pods(f"helm upgrade opsdeck deploy/chart {values}")
        release.replace_pods("helm rollback opsdeck")
        release.replace_pods(f"helm upgrade opsdeck deploy/chart {values}")
        release.replace_pods("kubectl rollout restart deployment/opsdeck")

    assert {runbook["metadata"]["name"] for runbook in objects("runbooks")} == created
    assert {event["spec"]["resource"]["name"] for event in objects("auditevents")} >= created
    # Probes of stopping pods can fail. That is no incident.
    assert objects("issues --namespace opsdeck") == []


def test_incidents_follow_failures_and_fixes(release, broken_workloads):
    browser = release.sign_in()
    wait_for(lambda: FAILURES - browser.open_incidents("shop"), set())
    # A broken workload can have a second incident for an earlier symptom. A healthy one has none.
    assert dict(browser.open_incidents("shop")).keys() <= dict(FAILURES).keys()
    run("kubectl cordon node-1")
    wait_for(lambda: BLOCKED_DRAIN in browser.open_incidents("shop"), True)
    run("kubectl uncordon node-1")

    containers = [{"name": "app", "image": BUSYBOX}]
    patch = json.dumps({"spec": {"template": {"spec": {"containers": containers}}}})
    run("kubectl --namespace shop create configmap settings")
    for resource, cause in FAILURES:
        if resource.startswith("Deployment/"):
            run(f"kubectl --namespace shop patch {resource} --type merge --patch '{patch}'")
        elif cause != "ConfigMapMissing":
            # The specification of the other kinds is immutable.
            run(f"kubectl --namespace shop delete {resource} --now --wait=false")
    wait_for(lambda: browser.open_incidents("shop"), set())


def test_pods_serve_https_and_protect_metrics(release, tmp_path):
    certificate, key = tmp_path / "tls.crt", tmp_path / "tls.key"
    subject = f"-subj /CN=opsdeck -addext subjectAltName=IP:{release.ip}"
    run(f"openssl req -x509 -newkey rsa:2048 -noenc -keyout {key} -out {certificate} {subject}")
    release.kubectl(f"create secret tls serving --cert {certificate} --key {key}")
    release.kubectl("create secret generic scrape --from-literal key=for-prometheus")
    values = "tls.secretName=serving,monitoring.tls=true,monitoring.key.secretName=scrape"
    release.replace_pods(f"helm upgrade opsdeck deploy/chart --reuse-values --set {values}")

    release.helm("test opsdeck")
    url = f"https://{release.ip}:8090/api/v1/incidents"
    run(f"curl --fail --cacert {certificate} --header 'X-API-Key: {release.key.strip()}' {url}")

    pod = objects(f"pods --namespace {release.namespace} --selector app.kubernetes.io/name=opsdeck")[0]
    scrape = f"curl --cacert {certificate} --connect-to ::{pod['status']['podIP']}: https://{release.ip}:8080/metrics"
    assert "send the key" in run(scrape)
    assert "opsdeck_connections" in run(f"{scrape} --header 'Authorization: Bearer for-prometheus'")
    release.kubectl("exec deployment/opsdeck -- /opsdeck healthcheck --metrics-listen 127.0.0.1:8080")


def test_keys_work_while_provider_is_down(release):
    release.kubectl("create secret generic sso --from-literal client-secret=for-the-provider")
    # Nothing listens on this port of the pod.
    values = "oidc.issuer=http://127.0.0.1:9,oidc.clientId=opsdeck,oidc.clientSecret.secretName=sso"
    values += f",oidc.groups[0].group=sre,oidc.groups[0].role=admin,publicUrl={release.url},retention.incidents=90d"
    release.replace_pods(f"helm upgrade opsdeck deploy/chart --reuse-values --set '{values}'")

    browser = release.sign_in()
    access = browser.request("GET", "/api/v1/access").json()["spec"]
    assert access["groups"] == [{"group": "sre", "role": "admin"}]
    assert access["provider"]["redirectUrl"] == f"{release.url}/oidc/callback"
    assert "127.0.0.1" in access["provider"]["error"]
    run(f"kubectl auth can-i delete issues --all-namespaces --as system:serviceaccount:{release.namespace}:opsdeck")


def test_proxy_needs_extra_ca_bundle(release):
    host, certificate = os.environ["PROXY_HOST"], os.environ["PROXY_CERTIFICATE"]
    upgrade = f"upgrade opsdeck deploy/chart --set image.repository={IMAGE},env.KUBERNETES_SERVICE_HOST={host}"
    release.helm(upgrade)
    wait_for(lambda: "UnknownIssuer" in release.logs(), True)

    release.replace_pods(f"helm {upgrade} --set-file extraCaBundle={certificate}")
    release.sign_in().create_runbook("through-proxy")


def test_release_survives_uninstall_of_another(release, slack):
    run("kubectl create namespace second")
    run("kubectl label namespace second pod-security.kubernetes.io/enforce=restricted")
    run(f"kubectl --namespace second create secret generic slack --from-literal webhook_url={slack.url}")
    values = f"--set image.repository={IMAGE},crds.install=false,clusterName=test-node"
    values += f",notifications.slack.secretName=slack,notifications.allowedNetworks[0]={slack.ip}"
    second = Release("second", f"helm install opsdeck deploy/chart --namespace second --wait {values}")
    assert second.key != release.key
    release.sign_in().create_runbook("before-uninstall")

    # The first release has installed the custom resources.
    release.helm("uninstall opsdeck --wait")
    wait_for(release.pods, set())

    browser = second.sign_in()
    browser.request("GET", "/api/v1/runbooks/before-uninstall")
    browser.create_runbook("after-uninstall")
    # Open watches would continue without the permission.
    run("kubectl auth can-i watch pods --all-namespaces --as system:serviceaccount:second:opsdeck")
    run("kubectl run late --image localhost/missing:1 --image-pull-policy Never")
    wait_for(lambda: ("Pod/late", "ImageNotFound") in browser.open_incidents("default"), True)
    wait_for(lambda: any("Pod/late" in text and "test-node" in text for text in slack.messages), True)
    assert "secret-path" not in second.logs()
