"""Only a real namespace controller shows that the operator's finalizer blocks nothing."""

import pytest
from helpers import create_namespace, objects, run, wait_for

NAMESPACE = "taken-over"
ISSUE = f"""
apiVersion: platform.chatcli.io/v1alpha1
kind: Issue
metadata: {{name: web, finalizers: [platform.chatcli.io/issue-finalizer]}}
spec:
  severity: low
  source: watcher
  description: The pods restart.
  resource: {{kind: Deployment, name: web, namespace: {NAMESPACE}}}
"""


@pytest.mark.usefixtures("release")
def test_namespace_of_operator_issue_is_deleted() -> None:
    create_namespace(NAMESPACE)
    run(f"kubectl -n {NAMESPACE} create --filename - <<END{ISSUE}END")
    run(f"kubectl delete namespace {NAMESPACE} --wait=false")
    wait_for(lambda: objects(f"namespaces --field-selector metadata.name={NAMESPACE}"), [])
