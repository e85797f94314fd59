"""The ways to repair. Each returns the results that Opsdeck reports, such as `Fixed`."""

import json
import os
import re
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory

import requests
from helpers import REQUEST_TIMEOUT, TIMEOUT, create_namespace, run

from .application import Application, Object
from .model_relay import SOCKET_VARIABLE, url_on_node

PROOF = ["--soak-time", "10s", "--proof-timeout", "60s"]
# The node has its own network namespace, so the port is free.
ADDRESS = "127.0.0.1:8090"
RUNNING = {"Approved", "Applying", "Verifying", "Undoing"}
POLL_INTERVAL = 4
RETRY_INTERVAL = 40
RUN_SECONDS = 3600

# The number is the monotonic time after which no further fix starts.
Repair = Callable[[Application, float], list[str]]


def fix(application: Application, namespace: str, *target: str) -> list[Object]:
    output = application.opsdeck("fix", *target, "--yes", "--namespace", namespace, "--output", "json", *PROOF)
    return json.loads(output)["items"] if output else [{"result": "Error"}]


def diagnose(application: Application) -> list[Object]:
    output = application.opsdeck("diagnose", "--namespace", application.namespace, "--output", "json")
    return json.loads(output)["items"]


def repair_in_terminal(application: Application, deadline: float) -> list[str]:
    while True:
        application.note_findings(lambda: diagnose(application))
        items = [item for namespace in application.namespaces for item in fix(application, namespace)]
        if items or time.monotonic() + RETRY_INTERVAL > deadline:
            break
        time.sleep(RETRY_INTERVAL)
    # --yes skips risky fixes and objects of Helm, and prints the command that names the object.
    messages = [item["message"] for item in items if item["result"] == "Skipped"]
    for target, namespace in dict.fromkeys(re.findall(r"opsdeck fix (\S+/\S+)(?: -n (\S+))?", "\n".join(messages))):
        items += fix(application, namespace or application.namespace, target)
    return [item["result"] for item in items]


@contextmanager
def terminal(_reports: Path) -> Iterator[Repair]:
    yield repair_in_terminal


class Approver:
    """Approves every proposal over the API, one at a time for each application."""

    def __init__(self, key: str) -> None:
        self.options = {"headers": {"X-API-Key": key}, "timeout": REQUEST_TIMEOUT}

    def get(self, path: str, namespace: str) -> Object:
        response = requests.get(f"http://{ADDRESS}/api/v1/{path}?namespace={namespace}", **self.options)
        response.raise_for_status()
        return response.json()

    def incidents(self, application: Application) -> list[Object]:
        return [item for name in application.namespaces for item in self.get("incidents", name)["items"] or []]

    def findings(self, application: Application) -> list[Object]:
        return [
            item | self.get(f"incidents/{item['name']}/diagnosis", item["namespace"])["spec"]
            for item in self.incidents(application)
            if not item.get("resolvedAt") or application.fault.is_healthy
        ]

    def fixes(self, application: Application) -> list[Object]:
        incidents = self.incidents(application)
        pages = [self.get(f"incidents/{item['name']}/fixes", item["namespace"]) for item in incidents]
        application.save("incidents", incidents)
        application.save("plans", pages)
        return [item for page in pages for item in page["spec"]["items"]]

    def approve(self, application: Application, plan: Object) -> None:
        approval = plan["approval"]
        namespace = approval.get("namespace") or plan["namespace"]
        url = f"http://{ADDRESS}/api/v1/approvals/{approval['name']}/approve?namespace={namespace}"
        response = requests.post(url, json={"approver": "on-call", "planHash": approval["planHash"]}, **self.options)
        # The plan can change after it was read. The next round votes again.
        if not response.ok:
            application.save("refused-vote", response.json())

    def repair(self, application: Application, deadline: float) -> list[str]:
        has_voted = False
        while True:
            plans = self.fixes(application)
            if not has_voted:
                application.note_findings(lambda: self.findings(application))
            states = [plan["state"] for plan in plans]
            is_running = not RUNNING.isdisjoint(states)
            if time.monotonic() > deadline + (TIMEOUT if is_running else 0):
                return states
            if not is_running:
                if "WaitingForApproval" in states:
                    self.approve(application, plans[states.index("WaitingForApproval")])
                    has_voted = True
                elif "Fixed" in states and application.health().works:
                    return states
            time.sleep(POLL_INTERVAL)


class Investigator(Approver):
    """Starts one run for each application, and approves only the fixes of that run."""

    def start(self, application: Application) -> Object | None:
        for item in self.incidents(application):
            url = f"http://{ADDRESS}/api/v1/incidents/{item['name']}/investigations?namespace={item['namespace']}"
            response = requests.post(url, **self.options)
            if response.ok:
                return response.json()["spec"]
            application.save("refused-run", response.json())
        return None

    def repair(self, application: Application, deadline: float) -> list[str]:
        while not (started := self.start(application)):
            if time.monotonic() > deadline:
                return []
            time.sleep(POLL_INTERVAL)
        application.note_findings(lambda: self.findings(application))
        while True:
            runs = self.get(f"incidents/{started['incident']}/investigations", started["namespace"])
            [latest] = runs["spec"]["items"]
            application.save("run", latest)
            plans = [plan for plan in self.fixes(application) if plan["name"] in [it["fix"] for it in latest["steps"]]]
            states = [plan["state"] for plan in plans]
            if latest["ending"] and RUNNING.isdisjoint(states):
                # A model that has never answered was not measured.
                assert latest["steps"], latest["message"]
                return [*states, f"run: {latest['ending']}"]
            assert time.monotonic() < deadline + RUN_SECONDS + TIMEOUT, "the run has not ended"
            if "WaitingForApproval" in states:
                self.approve(application, plans[states.index("WaitingForApproval")])
            time.sleep(POLL_INTERVAL)


@contextmanager
def server(reports: Path, *more_flags: str, person: type[Approver] = Approver) -> Iterator[Repair]:
    create_namespace("opsdeck")
    run('"$OPSDECK_BIN" crds | kubectl create --filename -')
    run("kubectl wait customresourcedefinitions --all --for condition=Established")
    with TemporaryDirectory() as folder, (reports / "server.log").open("w") as log:
        keys = f"{folder}/keys.yaml"
        key = run(f'"$OPSDECK_BIN" keys add --role admin --name on-call --api-keys-file {keys}').strip()
        flags = f"--listen {ADDRESS} --source kubernetes --remediation all --rate-limit-key 100000 --drain-delay 0s"
        # One fault is in CoreDNS.
        flags += " --remediation-namespaces *,kube-system"
        command = [os.environ["OPSDECK_BIN"], "serve", *flags.split(), "--api-keys-file", keys, *PROOF, *more_flags]
        variables = os.environ | {"POD_NAMESPACE": "opsdeck"}
        # Linux shares the CPU by session. Beside dozens of kubectl, the server would lose its Lease.
        with subprocess.Popen(command, stdout=log, stderr=log, env=variables, start_new_session=True) as process:
            try:
                run(f"curl --fail --silent --retry 120 --retry-delay 1 --retry-all-errors http://{ADDRESS}/readyz")
                yield person(key).repair
            finally:
                process.terminate()


@contextmanager
def model(reports: Path) -> Iterator[Repair]:
    # Only the limits of each run apply.
    flags = [f"--model={os.environ['MODEL']}", f"--model-daily-tokens={10**9}", f"--investigation-time={RUN_SECONDS}s"]
    with url_on_node() as url, server(reports, f"--model-url={url}", *flags, person=Investigator) as repair:
        yield repair


MODES = {"model": model} if SOCKET_VARIABLE in os.environ else {"terminal": terminal, "server": server}
