"""Tests the Helm chart on a real node: `make test-node`.

The tests share one release. The first three use it as it was installed. Each of the others starts by
setting all of its values, and the last one uninstalls it.
"""

import os
import re
from pathlib import Path

import drills
import pytest
import requests
from helpers import IMAGE, REQUEST_TIMEOUT, Receiver, Release, objects, reset_cluster, run, wait_for

DOCUMENTED_IMAGE = "registry.example.com/opsdeck"


@pytest.fixture(scope="module")
def release():
    """Installs the chart in an empty cluster, with the command of the documentation."""
    reset_cluster()
    page = Path("docs/how-to/install.md").read_text()
    [command] = re.findall(r"^helm install (?:.*\\\n)*.*", page, re.MULTILINE)
    command = command.replace(DOCUMENTED_IMAGE, IMAGE).replace("${SLACK_WEBHOOK_URL:?}", "")
    # With an https URL, the cookie would not be sent to the address of the Service.
    return Release("opsdeck", f"{command} --set publicUrl=")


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
    blocks = re.findall(r"```yaml\n(.*?)```", Path("conformance/README.md").read_text(), re.DOTALL)
    manifest.write_text(next(block for block in blocks if "kind: ApprovalRequest" in block))
    run(f"kubectl apply --filename {manifest}")
    browser = release.sign_in()
    path = "/api/v1/approvals/restart-checkout/approve?namespace=default"
    # Each pod has its own watch.
    wait_for(lambda: browser.session.post(browser.url + path, json={"approver": "on-call"}).status_code, 200)

    wait_for(lambda: objects("approvalrequests")[0]["status"]["state"], "Approved")
    wait_for(lambda: objects("approvalpolicies")[0].get("status", {}).get("totalApproved"), 1)
    assert "Opsdeck decides approvals." in browser.request("GET", "/").text


def test_documented_reset_and_restore_of_keys(release, tmp_path):
    def documented(page, pattern):
        [command] = re.findall(pattern, Path(page).read_text(), re.MULTILINE)
        return run(f"cd {tmp_path}\n{command}").strip()

    def accept(key):
        urls = [f"http://{ip}:8090/api/v1/whoami" for ip in release.pod_addresses()]
        return {requests.get(url, headers={"X-API-Key": key}, timeout=REQUEST_TIMEOUT).ok for url in urls}

    documented("docs/how-to/operations.md", r"^kubectl .* opsdeck-keys .*\n.* api-keys.json$")
    new_key = documented("docs/how-to/sign-in.md", r"^kubectl .* keys reset-admin$")
    # Faster attempts would reach the limit for invalid keys.
    wait_for(lambda: accept(new_key), {True}, interval=3)
    assert accept(release.key) == {False}

    documented("docs/how-to/operations.md", r"^test .* patch secret opsdeck-keys .*\n.*\nEND$")
    wait_for(lambda: accept(release.key), {True}, interval=3)
    assert accept(new_key) == {False}


def test_pods_serve_https_and_protect_metrics(release, tmp_path):
    certificate, key = tmp_path / "tls.crt", tmp_path / "tls.key"
    subject = f"-subj /CN=opsdeck -addext subjectAltName=IP:{release.ip}"
    run(f"openssl req -x509 -newkey rsa:2048 -noenc -keyout {key} -out {certificate} {subject}")
    release.kubectl(f"create secret tls serving --cert {certificate} --key {key}")
    release.kubectl("create secret generic scrape --from-literal key=for-prometheus")
    values = "tls.secretName=serving,monitoring.tls=true,monitoring.key.secretName=scrape"
    release.configure(values)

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
    release.configure(values)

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


def test_drills_report_and_end(release: Release, slack: Receiver) -> None:
    drills.create_workloads()
    values = f"permissions.chaos[0]={drills.NAMESPACE},env.OPSDECK_RATE_LIMIT_KEY=100000"
    values += f",notifications.slack.webhookUrl={slack.url},notifications.allowedNetworks[0]={slack.ip}"
    release.configure(values)

    drills.kill_reports_times(release)
    drills.unlisted_drill_does_nothing()
    drills.stress_ends_without_opsdeck(release)


def test_release_survives_uninstall_of_another(release, slack):
    run("kubectl create namespace second")
    run("kubectl label namespace second pod-security.kubernetes.io/enforce=restricted")
    run(f"kubectl --namespace second create secret generic slack --from-literal webhook_url={slack.url}")
    values = f"--set image.repository={IMAGE},crds.install=false,clusterName=test-node"
    values += f",notifications.slack.secretName=slack,notifications.allowedNetworks[0]={slack.ip}"
    second = Release("second", f"helm install opsdeck deploy/chart --namespace second --wait {values}")
    assert second.key != release.key
    release.configure("clusterName=first")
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
    wait_for(lambda: any("opened: late: " in text and "test-node" in text for text in slack.messages), True)
    assert "secret-path" not in second.logs()
