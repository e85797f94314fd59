"""Runs Instances with the chart alone, in a namespace that enforces the restricted standard.

No registry has the ChatCLI server, so the pods run the stand-in of crates/chatcli-stand-in.
"""

import json
import time
from dataclasses import dataclass

import pytest
from helpers import objects, run, wait_for

from .instances import NAMESPACE, Instance

CONDITIONS = [
    "TLSConfigured",
    "AuthenticationConfigured",
    "OperatorCredentialConfigured",
    "Available",
    "ServerReachable",
]
ALL_TRUE = dict.fromkeys(CONDITIONS, "True")
MAX_SECONDS = 60
ALERT = {
    "type": "OOMKilled",
    "severity": "CRITICAL",
    "message": "The container was killed.",
    "object": "Deployment/api",
    "namespace": "watched",
    "deployment": "api",
}
# The release allows this only for the Instance `main`.
WATCHER = {"enabled": True, "targets": [{"name": "api", "namespace": "watched"}]}
EXTRAS = {"opsdeck.io/pod-disruption-budget": "true", "opsdeck.io/network-policy": "true"}


def inventory():
    """Returns all objects that an Instance could leave behind."""
    names = run("kubectl api-resources --namespaced --verbs list --output name").split()
    # Events expire, and incidents and audit events are history.
    kinds = ",".join(name for name in names if not name.startswith("events") and "chatcli.io" not in name)
    queries = [f"{kinds} -n {NAMESPACE}", f"{kinds} -n watched", "clusterroles,clusterrolebindings"]
    return {(query.split()[-1], name) for query in queries for name in run(f"kubectl get {query} -o name").split()}


def probe_again(release, instance):
    """Sends the request of the button "Probe again", and waits for the result."""
    before = instance.status()["serverProbeTime"]
    # The time has whole seconds.
    wait_for(lambda: time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime()) > before, True)
    start = time.monotonic()
    release.sign_in().request("POST", f"/api/v1/instances/{instance.name}/reprobe?namespace={NAMESPACE}")
    wait_for(lambda: instance.status()["serverProbeTime"] > before, True)
    assert time.monotonic() - start <= MAX_SECONDS


@dataclass
class Running:
    main: Instance
    wrong_name: Instance
    old_tls: Instance
    inventory_before: set
    start_seconds: float


@pytest.fixture(scope="module")
def running(tmp_path_factory):
    """Creates all Instances at once, and waits for the healthy one."""
    run(f"kubectl label namespace {NAMESPACE} pod-security.kubernetes.io/enforce=restricted")
    folder = tmp_path_factory.mktemp("instances")
    main, wrong_name, old_tls = (Instance(name, folder) for name in ["main", "wrong-name", "old-tls"])
    main.create_secrets()
    wrong_name.create_secrets(host="chat.example.com")
    old_tls.create_secrets()
    before = inventory()

    start = time.monotonic()
    main.create(env={"STAND_IN_ALERTS": json.dumps([ALERT])}, annotations=EXTRAS, watcher=WATCHER)
    wrong_name.create(watcher=WATCHER)
    old_tls.create(env={"STAND_IN_TLS12": "true"})
    wait_for(main.conditions, ALL_TRUE)
    return Running(main, wrong_name, old_tls, before, time.monotonic() - start)


def test_instance_is_reachable_within_a_minute(running):
    print(f"five true conditions after {running.start_seconds:.1f} s")
    assert running.start_seconds <= MAX_SECONDS
    assert running.main.status()["serverVersion"] == "stand-in"


@pytest.mark.parametrize(
    ("name", "cause"),
    [
        ("wrong_name", "valid for chat.example.com, not for wrong-name.ai.svc.cluster.local"),
        ("old_tls", "speaks only TLS 1.2"),
    ],
)
def test_failed_probe_names_its_cause(running, name, cause):
    instance = getattr(running, name)
    wait_for(lambda: cause in instance.conditions("message").get("ServerReachable", ""), True)
    assert instance.conditions("reason")["ServerReachable"] == "ProbeFailed"
    assert instance.conditions().items() >= (ALL_TRUE | {"ServerReachable": "False"}).items()


def test_only_allowed_instance_reads_other_namespace(running):
    wait_for(lambda: running.main.may_list_pods("watched"), True)
    assert not running.main.may_list_pods("opsdeck")
    wait_for(lambda: "watched" in running.wrong_name.conditions("message").get("Reconciled", ""), True)
    assert not running.wrong_name.may_list_pods("watched")


def test_second_release_can_share_watcher_role():
    install = "helm install second deploy/chart --dry-run=server --set 'crds.install=false,permissions.instances={ai}'"
    assert "set instances.createWatcherRole=false" in run(f"! {install} 2>&1")
    run(f"{install} --set instances.createWatcherRole=false")


def test_entry_with_binding_cannot_be_dropped(running):
    wait_for(lambda: running.main.may_list_pods("watched"), True)
    upgrade = "helm upgrade opsdeck deploy/chart -n opsdeck --dry-run=server --set 'permissions.instances={ai}'"
    assert "empty list (ai/main: [])" in run(f"! {upgrade} 2>&1")
    run(f"""{upgrade} --set-json 'instances.watchNamespaces={{"ai/main":[]}}'""")


def test_alert_of_named_instance_opens_incident(release, running):
    browser = release.sign_in()
    wait_for(lambda: dict(browser.open_incidents("watched")).keys(), {"Deployment/api"})


def test_probe_again_keeps_the_pods(release, running):
    pods = running.main.pods()
    probe_again(release, running.main)
    assert (running.main.conditions(), running.main.pods()) == (ALL_TRUE, pods)


def test_new_certificate_rolls_reachable_pods(release, running):
    main = running.main
    old_pods = main.pods()
    main.issue_certificate()

    def remaining_pods():
        assert main.conditions("reason")["ServerReachable"] == "Serving", main.status()
        return main.pods() & old_pods

    wait_for(remaining_pods, set())
    assert len(objects(f"replicasets -n {NAMESPACE} --selector app.kubernetes.io/instance=main")) == 2
    wait_for(main.serves_current_certificate, True)
    probe_again(release, main)
    assert main.conditions() == ALL_TRUE


def test_deleted_instances_leave_nothing_behind(running):
    created = {name for _, name in inventory() - running.inventory_before}
    assert created >= {
        "deployment.apps/main",
        "networkpolicy.networking.k8s.io/main",
        "poddisruptionbudget.policy/main",
        "rolebinding.rbac.authorization.k8s.io/chatcli-watcher:ai:main",
    }
    run(f"kubectl -n {NAMESPACE} delete instances --all")
    wait_for(lambda: inventory() ^ running.inventory_before, set(), interval=2)
