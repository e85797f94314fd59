"""What an on-call engineer asks after the first page has an answer in at most two steps."""

import json
import re
from datetime import UTC, datetime, timedelta
from pathlib import Path

import requests
from helpers import REQUEST_TIMEOUT, Release, create_namespace, run, wait_for

from .slack_app import SlackApp

NAMESPACE = "on-call"
# In the default channel, the incidents of other tests turn messages into summaries without buttons.
TEAM_CHANNEL = """
apiVersion: platform.chatcli.io/v1alpha1
kind: NotificationPolicy
metadata: {name: on-call}
spec:
  enabled: true
  channels: [{name: team, type: slack, config: {channel: team}, secretRef: {name: slack-app}}]
  rules: [{name: team, channels: [team], namespaces: [on-call]}]
"""


def kubectl(arguments):
    return run(f"kubectl --namespace {NAMESPACE} {arguments}")


def register_member():
    """Follows the guide, with this cluster as the hub and as its member."""
    blocks = re.findall(r"```sh\n(.*?)```", Path("docs/how-to/clusters.md").read_text(), re.DOTALL)
    run('set -e; opsdeck() { "$OPSDECK_BIN" "$@"; }\n' + re.sub(r" --context \w+", "", "".join(blocks)))


def wait_for_request(release: Release, incident: str) -> None:
    """Waits until each pod has the fix and its approval request, because any can get the vote."""
    options = {"headers": {"X-API-Key": release.key}, "params": {"namespace": NAMESPACE}, "timeout": REQUEST_TIMEOUT}

    def has_request(ip: str) -> bool:
        api = f"http://{ip}:8090/api/v1"
        response = requests.get(f"{api}/incidents/{incident}/fixes", **options)
        fixes = response.json()["spec"]["items"] if response.ok else []
        names = [fix["approval"]["name"] for fix in fixes if fix["state"] == "WaitingForApproval"]
        return any(requests.get(f"{api}/approvals/{name}", **options).ok for name in names)

    wait_for(lambda: all(map(has_request, release.pod_addresses())), True)


def approve_in_slack(slack: SlackApp) -> None:
    wait_for(lambda: len(slack.with_button("team", "Approve")), 1)
    [message] = slack.with_button("team", "Approve")
    [diff] = [block for block in message["blocks"] if block.get("block_id") == "diff"]
    assert re.search(r"^ *-.*offline", diff["elements"][0]["elements"][0]["text"], re.MULTILINE)
    assert slack.click(message, "Approve").startswith("mira has approved the fix.")
    wait_for(lambda: slack.with_button("team", "Approve"), [])


def test_next_questions_are_answered(release: Release, slack_app: SlackApp) -> None:
    def opsdeck(arguments):
        return run(f'OPSDECK_API_KEY={release.key} "$OPSDECK_BIN" {arguments} --server {release.url} -n {NAMESPACE}')

    def incidents():
        return {item["resource"]["name"]: item for item in json.loads(opsdeck("incidents -o json"))["items"]}

    def stage(workload):
        return incidents().get(workload, {}).get("status", {}).get("stage")

    release.kubectl(f"apply --filename - <<END{TEAM_CHANNEL}END")
    create_namespace(NAMESPACE)
    kubectl("apply --filename deploy/tests/workloads/on-call.yaml")
    kubectl("apply --filename deploy/tests/shop.yaml --selector 'part in (config,recreate)'")
    kubectl("rollout status deployment/web")
    register_member()
    kubectl("set env deployment/web MODE=offline")

    wait_for(lambda: stage("web"), "FixReady")
    first = incidents()["web"]["name"]
    wait_for_request(release, first)
    approve_in_slack(slack_app)
    wait_for(lambda: stage("web"), None)

    # A problem that returns within ten minutes would reopen the incident.
    ended = f"{datetime.now(UTC) - timedelta(hours=1):%FT%TZ}"
    conditions = json.loads(kubectl(f"get issue {first} --output json"))["status"]["conditions"]
    # An ending counts only for the resolution that has its time.
    conditions = [condition | {"lastTransitionTime": ended, "message": ""} for condition in conditions]
    earlier = {"status": {"resolvedAt": ended, "conditions": conditions}}
    kubectl(f"patch issue {first} --subresource status --type merge --patch '{json.dumps(earlier)}'")
    kubectl("set env deployment/front BANNER=closed")
    kubectl("set env deployment/web MODE=trial")
    wait_for(lambda: incidents().keys(), {"web", "worker"})

    pages = " ".join(f"{release.url}/incidents/{NAMESPACE}/{incidents()[name]['name']}" for name in ["web", "worker"])
    run(f"KEY={release.key} NODE_PATH=end2end/node_modules node deploy/tests/workloads/on-call.cjs {pages}")

    wait_for(lambda: stage("web"), "FixReady")
    second = incidents()["web"]["name"]
    wait_for_request(release, second)
    assert re.search(r"^ *-.*trial", opsdeck(f"approve {second} --yes 2>&1"), re.MULTILINE)
    wait_for(lambda: "trial" in kubectl("set env deployment/web --list"), False)
