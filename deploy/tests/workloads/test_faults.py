"""Checks the diagnosis and the repair of the selected faults at once."""

import json
import os
import re
import subprocess
from dataclasses import dataclass

import pytest
import requests
from faults import FAULTS, Outcome
from helpers import REQUEST_TIMEOUT, TIMEOUT, objects, run, wait_for
from terminal import CTRL_C, Terminal

from .breaking import diagnose, for_each

KINDS = "deployments,statefulsets,services,configmaps,secrets,resourcequotas,nodes"
ENDED = {"Fixed", "Inconclusive", "Failed", "Refused", "Undone"}


def select(*outcomes):
    return {name: fault for name, fault in FAULTS.items() if fault.outcome in outcomes}


def is_expected(fault, finding):
    changes = [f"{change['resource']['kind']} {change['field']}" for change in finding["changes"]]
    return (
        finding["cause"] == fault.cause
        and finding["resource"]["kind"].lower() == (fault.reported or fault.workload)
        and fault.changed in " ".join(changes)
    )


def wrong_answers():
    """Returns the findings of the faults whose diagnosis is not the expected one."""
    findings = diagnose()
    return {
        name: findings.get(name)
        for name, fault in FAULTS.items()
        if [is_expected(fault, finding) for finding in findings.get(name, [])] != ([True] if fault.cause else [])
    }


@dataclass
class State:
    """The cluster as kubectl and HTTP show it, without Opsdeck."""

    # The objects by namespace, kind and name.
    objects: dict
    # The namespaces whose Service answers.
    answering: set
    # The namespaces with a container that has been restarted.
    restarting: set

    @classmethod
    def read(cls):
        found = {}
        for item in objects(f"{KINDS} --all-namespaces"):
            namespace = item["metadata"].get("namespace", "")
            if namespace in FAULTS or not namespace:
                found[namespace, item["kind"].lower(), item["metadata"]["name"]] = item
        answers = for_each(FAULTS, lambda name: answers_request(found[name, "service", "web"]))
        restarting = {
            pod["metadata"]["namespace"]
            for pod in objects("pods --all-namespaces")
            if any(container["restartCount"] for container in pod["status"].get("containerStatuses", []))
        }
        return cls(found, {name for name, has_answered in answers.items() if has_answered}, restarting)

    def contents(self):
        return {
            key: (item["metadata"]["uid"], item["metadata"].get("labels"), item.get("spec"), item.get("data"))
            for key, item in self.objects.items()
        }

    def status(self, name):
        return self.objects[name, FAULTS[name].workload, "web"]["status"]

    def ready(self, name):
        return self.status(name).get("readyReplicas", 0)

    def is_healthy(self, name):
        status = self.status(name)
        updated, total = status.get("updatedReplicas"), status.get("replicas")
        return self.ready(name) == updated == total == 1 and name in self.answering - self.restarting


def answers_request(service):
    try:
        return requests.get(f"http://{service['spec']['clusterIP']}/healthz", timeout=REQUEST_TIMEOUT / 6).ok
    except requests.RequestException:
        return False


class Dashboard:
    """The fixes of the incidents, through the REST API."""

    def __init__(self, release):
        self.browser = release.sign_in()

    def send(self, method, path, namespace, body=None):
        return self.browser.request(method, f"/api/v1/{path}?namespace={namespace}", json=body).json()

    def incident(self, namespace):
        """Returns the name of the incident with the cause of the fault, or None."""
        items = self.send("GET", "incidents", namespace)["items"] or []
        return next((item["name"] for item in items if item["cause"] == FAULTS[namespace].cause), None)

    def fixes(self, namespace):
        incident = self.incident(namespace)
        return self.send("GET", f"incidents/{incident}/fixes", namespace)["spec"]["items"] if incident else []

    def read(self, fix):
        return self.send("GET", f"remediations/{fix['name']}/fix", fix["namespace"])["spec"]

    def approve(self, fix):
        approval = fix["approval"]
        vote = {"approver": "on-call", "planHash": approval["planHash"]}
        self.send("POST", f"approvals/{approval['name']}/approve", fix["namespace"], vote)

    def run(self, fix):
        """Approves a fix, and returns it when it has ended."""
        wait_for(lambda: self.read(fix)["state"], "WaitingForApproval")
        self.approve(self.read(fix))
        wait_for(lambda: self.read(fix)["state"] in ENDED, True)
        return self.read(fix)

    def repair(self, names):
        """Approves the first proposal in each namespace. Returns the fixes when all have ended."""
        fixes = {}

        def unfinished():
            for name in names:
                if name not in fixes:
                    for fix in self.fixes(name)[:1]:
                        if fix["state"] == "WaitingForApproval":
                            self.approve(fix)
                            fixes[name] = fix
                elif fixes[name]["state"] not in ENDED:
                    fixes[name] = self.read(fixes[name])
            return {name: fixes.get(name) for name in names if fixes.get(name, {}).get("state") not in ENDED}

        wait_for(unfinished, {}, interval=3)
        return fixes


@dataclass
class Repair:
    before: State
    after: State
    # The fixes of the chart, and the exit status and the fixes of `opsdeck fix`, by namespace.
    fixes: dict
    commands: dict

    def results(self):
        """Returns the last result that Opsdeck has reported in each namespace."""
        in_terminal = {name: items[-1]["result"] for name, (_, items) in self.commands.items()}
        return {name: fix["state"] for name, fix in self.fixes.items()} | in_terminal


@pytest.fixture(scope="module")
def dashboard(release, injected_faults):
    return Dashboard(release)


@pytest.fixture(scope="module")
def diagnosis(dashboard):
    """Waits until each fault is diagnosed as expected. Returns all findings, also the new ones."""
    wait_for(wrong_answers, {}, interval=3)
    return diagnose("--all")


@pytest.fixture(scope="module")
def repair(dashboard, diagnosis):
    before = State.read()
    with_remedy = select(Outcome.REPAIRED, Outcome.UNDONE)
    command = [os.environ["OPSDECK_BIN"], "fix", "--yes", "--output", "json", "--soak-time", "10s", "--namespace"]
    processes = {
        name: subprocess.Popen([*command, name], stdout=subprocess.PIPE, text=True)
        for name, fault in with_remedy.items()
        if fault.in_terminal
    }
    fixes = dashboard.repair(with_remedy.keys() - processes.keys())
    items = {name: json.loads(process.communicate(timeout=TIMEOUT)[0])["items"] for name, process in processes.items()}
    commands = {name: (process.returncode, items[name]) for name, process in processes.items()}
    return Repair(before, State.read(), fixes, commands)


def test_harmless_change_is_not_reported(diagnosis):
    assert select(Outcome.HARMLESS).keys() & diagnosis.keys() == set()


def test_faults_are_repaired(repair):
    faults = select(Outcome.REPAIRED, Outcome.NO_REMEDY, Outcome.UNDONE)
    assert [name for name in faults if repair.before.is_healthy(name)] == []
    repaired = {name for name in faults if repair.after.is_healthy(name)}

    assert repaired == select(Outcome.REPAIRED).keys(), repair.results()
    assert repaired == {name for name, result in repair.results().items() if result == "Fixed"}, repair.fixes


def test_no_workload_is_made_worse(repair):
    # A container that is restarted again and again serves only by chance.
    assert repair.before.answering - repair.before.restarting <= repair.after.answering
    assert [name for name in FAULTS if repair.after.ready(name) < repair.before.ready(name)] == []


def test_only_broken_objects_are_changed(repair):
    before, after = repair.before.contents(), repair.after.contents()
    changed = {key for key in before.keys() | after.keys() if before.get(key) != after.get(key)}
    assert changed == {
        (name, fault.broken or fault.workload, "web") for name, fault in select(Outcome.REPAIRED).items()
    }


def test_fix_without_effect_is_undone(repair):
    assert repair.results()["cli-hidden"] == "Undone"
    fix = repair.fixes["hidden"]
    assert (fix["state"], [operation["applied"] for operation in fix["undoOperations"]]) == ("Failed", [True])


def test_exit_status_tells_whether_problem_remains(repair):
    statuses = {name: status for name, (status, _) in repair.commands.items()}
    assert statuses == {name: int(FAULTS[name].outcome != Outcome.REPAIRED) for name in statuses}


def test_lost_state_gets_no_proposal(dashboard, repair):
    for name in select(Outcome.NO_REMEDY):
        assert dashboard.incident(name)
        assert [fix for fix in dashboard.fixes(name) if fix["actions"][0]["type"] != "ExecDiagnostic"] == []


def test_fix_is_undone_on_request(dashboard, repair):
    undo = dashboard.send("POST", f"remediations/{repair.fixes['variable']['name']}/undo", "variable")["spec"]

    assert dashboard.run(undo)["state"] == "Undone"
    [deployment] = objects("deployments --namespace variable")
    assert deployment["spec"] == repair.before.objects["variable", "deployment", "web"]["spec"]


def test_diagnostic_command_runs_in_container(dashboard, repair):
    body = {"actions": [{"type": "ExecDiagnostic", "params": {"command": "uname -a"}}]}
    proposal = dashboard.send("POST", f"incidents/{dashboard.incident('secret')}/fixes", "secret", body)["spec"]

    fix = dashboard.run(proposal)
    assert fix["state"] == "Inconclusive", fix["message"]
    assert "Linux web-" in fix["operations"][0]["output"]


def fix_command(*arguments):
    return [os.environ["OPSDECK_BIN"], "fix", "--namespace", "terminal", *arguments]


def terminal_spec():
    return objects("deployments --namespace terminal")[0]["spec"]


@pytest.fixture
def unchanged(diagnosis):
    """Fails if the test leaves the Deployment in the namespace `terminal` changed."""
    spec = terminal_spec()
    yield spec
    assert terminal_spec() == spec


@pytest.mark.parametrize(
    ("arguments", "status", "text"),
    [
        ([], 1, "Add --yes"),
        (["--yes"], 1, "name the object: opsdeck fix deployment/web -n terminal --yes"),
        (["deploy/web", "--yes", "--dry-run"], 1, "Roll back"),
        (["svc/web", "--yes"], 0, "No problems"),
        (["deploy/wep", "--yes"], 2, "Deployment terminal/wep does not exist"),
        (["--context", "other"], 2, "other"),
        (["web"], 64, "expected an object such as deployment/checkout"),
    ],
)
def test_unconfirmed_fix_changes_nothing(unchanged, arguments, status, text):
    result = subprocess.run(fix_command(*arguments), stdin=subprocess.DEVNULL, capture_output=True, text=True)
    output = result.stdout + result.stderr
    assert (result.returncode, text in output) == (status, True), output
    assert "hunter2" not in output
    assert "\x1b" not in output


def test_reader_is_told_about_missing_permission(unchanged, tmp_path):
    run("kubectl -n terminal create rolebinding view --clusterrole view --serviceaccount terminal:default")
    kubeconfig = json.loads(run("kubectl config view --raw --output json"))
    kubeconfig["users"][0]["user"]["token"] = run("kubectl -n terminal create token default").strip()
    (tmp_path / "kubeconfig").write_text(json.dumps(kubeconfig))

    status, output = Terminal(fix_command("--kubeconfig", tmp_path / "kubeconfig")).wait()
    assert (status, "You may not make this change" in output) == (1, True), output


@pytest.mark.parametrize("keys", ["n\n", "\n", CTRL_C])
def test_declined_fix_changes_nothing(unchanged, keys):
    terminal = Terminal(fix_command())
    terminal.answer("[y/N]", keys)
    status, output = terminal.wait()
    assert (status, "0 fixed, 1 problem remains" in output) == (1, True), output


def test_interrupted_proof_tells_how_to_undo(unchanged):
    terminal = Terminal(fix_command("--soak-time", "1h"))
    terminal.answer("[y/N]", "y\n")
    terminal.answer("Applied:", CTRL_C)
    status, output = terminal.wait()

    assert (status, "applied, but not verified" in output) == (1, True), output
    assert terminal_spec() != unchanged
    run(re.search("To undo: (.*)", output)[1])
    wait_for(lambda: "terminal" in wrong_answers(), False)
