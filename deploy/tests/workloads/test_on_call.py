"""What an on-call engineer asks after the first page has an answer in at most two steps."""

import json
import re
from datetime import UTC, datetime, timedelta
from pathlib import Path

from helpers import create_namespace, run, wait_for

NAMESPACE = "on-call"


def kubectl(arguments):
    return run(f"kubectl --namespace {NAMESPACE} {arguments}")


def register_member():
    """Follows the guide, with this cluster as the hub and as its member."""
    blocks = re.findall(r"```sh\n(.*?)```", Path("docs/how-to/clusters.md").read_text(), re.DOTALL)
    run('set -e; opsdeck() { "$OPSDECK_BIN" "$@"; }\n' + re.sub(r" --context \w+", "", "".join(blocks)))


def test_next_questions_are_answered(release):
    def opsdeck(arguments):
        return run(f'OPSDECK_API_KEY={release.key} "$OPSDECK_BIN" {arguments} --server {release.url} -n {NAMESPACE}')

    def incidents():
        return {item["resource"]["name"]: item for item in json.loads(opsdeck("incidents -o json"))["items"]}

    def stage(workload):
        return incidents().get(workload, {}).get("status", {}).get("stage")

    create_namespace(NAMESPACE)
    kubectl("apply --filename deploy/tests/workloads/on-call.yaml")
    kubectl("apply --filename deploy/tests/shop.yaml --selector 'part in (config,recreate)'")
    kubectl("rollout status deployment/web")
    register_member()
    kubectl("set env deployment/web MODE=demo")

    wait_for(lambda: stage("web"), "FixReady")
    first = incidents()["web"]["name"]
    assert re.search(r"^ *-.*demo", opsdeck(f"approve {first} --yes 2>&1"), re.MULTILINE)
    wait_for(lambda: stage("web"), None)

    # A problem that returns within ten minutes would reopen the incident.
    earlier = {"status": {"resolvedAt": f"{datetime.now(UTC) - timedelta(hours=1):%FT%TZ}"}}
    kubectl(f"patch issue {first} --subresource status --type merge --patch '{json.dumps(earlier)}'")
    kubectl("set env deployment/front BANNER=closed")
    kubectl("set env deployment/web MODE=trial")
    wait_for(lambda: incidents().keys(), {"web", "worker"})

    pages = " ".join(f"{release.url}/incidents/{NAMESPACE}/{incidents()[name]['name']}" for name in ["web", "worker"])
    run(f"KEY={release.key} NODE_PATH=end2end/node_modules node deploy/tests/workloads/on-call.cjs {pages}")
