"""Judges `opsdeck verify` by real requests, beside `kubectl rollout status` and `helm --wait`."""

import json
import os
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import pytest
import requests
from helpers import TIMEOUT, create_namespace, objects, reset_cluster, run, wait_for

CHART = Path(__file__).with_name("catalog")
MANUAL = Path(__file__).parents[3] / "docs/how-to/verify.md"
# The logs need some time from before the change.
BASELINE_SECONDS = 30
# On two cores, the API server stalls if all upgrades start at once.
UPGRADE_INTERVAL_SECONDS = 5
WAIT = "--timeout 90s"
MAX_MISSED = 1
NEIGHBOR = "create deployment reports --image localhost/busybox:1 -- sh -c"


@dataclass(frozen=True)
class Case:
    # Values of the chart, for the upgrade and for both releases.
    change: str
    base: str = ""
    # Otherwise, the verification starts when Helm has written the objects.
    wraps_helm: bool = False
    # The command of a further Deployment.
    neighbor: str = ""
    # The only worker runs in another namespace.
    has_foreign_caller: bool = False


GATEWAY, ACCESS_LOG, NEXT = "entry=gateway", "env.ACCESS_LOG=on", "env.VERSION=2"
BAD = {
    "service-port": Case("targetPort=8081", GATEWAY),
    "service-selector": Case("selector=apl", wraps_helm=True),
    "config-variable": Case("settings.CURRENCY=EURO", ACCESS_LOG),
    "config-file": Case("discount=10%", GATEWAY, wraps_helm=True),
    "exceptions": Case("env.PACK_SIZE=0"),
    "silent-errors": Case("env.PACK_SIZE=0", f"{GATEWAY},env.LOG_LEVEL=CRITICAL", wraps_helm=True),
    "renamed-field": Case("env.FIELD=amount", ACCESS_LOG),
    "renamed-route": Case("env.ROUTE=/v2/price", wraps_helm=True),
    "late-crash": Case("env.CRASH_AFTER=20"),
    "missing-image": Case(f"{NEXT},image=localhost/payments:missing"),
}
GOOD = {
    "release": Case(NEXT, GATEWAY, wraps_helm=True),
    "slow-start": Case(f"{NEXT},env.START_SECONDS=65", ACCESS_LOG),
    "noisy-logs": Case(NEXT, "env.NOISE=on"),
    "old-problem": Case(NEXT, GATEWAY, neighbor="echo 'ERROR no license'; exit 1"),
    "failing-neighbor": Case(NEXT, wraps_helm=True, neighbor="until [ -e /dev/shm/full ]; do sleep 2; done; exit 1"),
}
ATOMIC = Case(f"{NEXT},env.START_SECONDS=30,env.CRASH_AFTER=1", wraps_helm=True)
HELMFILE = Case("env.PACK_SIZE=0", ACCESS_LOG, wraps_helm=True)
FOREIGN = Case("env.FIELD=amount", "workers=0", wraps_helm=True, has_foreign_caller=True)
CASES = {**BAD, **GOOD, "atomic": ATOMIC, "helmfile": HELMFILE, "foreign": FOREIGN}


@dataclass
class Result:
    works: bool
    rollout_status: int
    helm: int
    verify: int
    # From the write of the objects to the exit of `opsdeck verify`.
    seconds: float
    report: dict[str, Any] = field(default_factory=dict)


class Catalog:
    def __init__(self, name: str, folder: Path) -> None:
        self.name, self.case, self.folder = name, CASES[name], folder
        self.namespace = f"verify-{name}"

    def kubectl(self, arguments: str) -> str:
        return run(f"kubectl --namespace {self.namespace} {arguments}")

    def helm(self, *values: str) -> str:
        flags = "".join(f" --set-string {it}" for it in values if it)
        return f"helm upgrade --install catalog {CHART} --namespace {self.namespace} --wait{flags}"

    def install(self) -> None:
        create_namespace(self.namespace)
        run(self.helm(self.case.base))
        if self.case.has_foreign_caller:
            other = f"{self.namespace}-caller"
            create_namespace(other)
            run(f"helm install catalog {CHART} --namespace {other} --wait --set entry=api.{self.namespace}")
        if self.case.neighbor:
            script = self.case.neighbor.replace("'", "'\\''")
            self.kubectl(f"{NEIGHBOR} '{script}'")
        wait_for(lambda: self.works("1"), True)

    def works(self, version: str) -> bool:
        """Returns true if this version serves prices, and has never crashed."""
        entry = "gateway" if GATEWAY in self.case.base else "api"
        address = self.kubectl(f"get service/{entry} --output jsonpath={{.spec.clusterIP}}")
        try:
            answers = [requests.get(f"http://{address}/price", timeout=5).json() for _ in range(3)]
        except requests.RequestException:
            return False
        pods = objects(f"pods --namespace {self.namespace} --selector app=api")
        restarts = [it["restartCount"] for pod in pods for it in pod["status"].get("containerStatuses", [])]
        return answers == [{"version": version, "price": 100}] * 3 and not any(restarts)

    def deploy_command(self) -> str:
        values = f"{self.case.base},{self.case.change}".strip(",")
        if self.name == "atomic":
            return f"{self.helm(values)} --atomic --timeout 40s"
        if self.name != "helmfile":
            return f"{self.helm(values)} {WAIT}"
        pairs = [dict(zip(["name", "value"], it.split("="), strict=True)) for it in values.split(",")]
        release = {"name": "catalog", "namespace": self.namespace, "chart": str(CHART), "wait": True, "set": pairs}
        # helmfile looks for its keys at the start of a line.
        (self.folder / "helmfile.yaml").write_text(f"releases:\n  - {json.dumps(release)}\n")
        return f"helmfile --file {self.folder}/helmfile.yaml sync --skip-deps"

    def start(self, command: str, log: str) -> subprocess.Popen[str]:
        with (self.folder / f"{self.name}.{log}").open("w") as errors:
            return subprocess.Popen(command.split(), stdout=subprocess.PIPE, stderr=errors, text=True)

    def upgrade(self) -> Result:
        command = f"{os.environ['OPSDECK_BIN']} verify --namespace {self.namespace} --output json --timeout 3m"
        if self.case.wraps_helm:
            verify = self.start(f"{command} -- {self.deploy_command()}", "verify")
        else:
            helm = self.start(self.deploy_command(), "helm")
        release = "get deployment/api --output jsonpath={.metadata.annotations.release}"
        deploy = verify if self.case.wraps_helm else helm
        wait_for(lambda: deploy.poll() is not None or self.kubectl(release) != "1", True, interval=2)
        written = time.monotonic()
        if self.name == "failing-neighbor":
            self.kubectl("exec deployment/reports -- touch /dev/shm/full")
        if not self.case.wraps_helm:
            verify = self.start(command, "verify")
        status = self.start(f"kubectl --namespace {self.namespace} rollout status deployment/api {WAIT}", "status")
        output, _ = verify.communicate(timeout=TIMEOUT)
        seconds, report = time.monotonic() - written, json.loads(output or "{}")
        for process in [status] if self.case.wraps_helm else [status, helm]:
            process.communicate(timeout=TIMEOUT)
        helm_code = report.get("commandExitCode", -1) if self.case.wraps_helm else helm.returncode
        print(f"\n== {self.name}\n{(self.folder / f'{self.name}.verify').read_text()}{describe(report)}")
        works = self.works("2" if NEXT in self.case.change else "1")
        return Result(works, status.returncode, helm_code, verify.returncode, seconds, report)


def describe(report: dict[str, Any]) -> str:
    changes = [f"{it['resource']['kind']}: {it['text']}" for it in report.get("changes", [])]
    findings = [f"{it['summary']}. {it['detail']}" for it in report.get("findings", [])]
    return "\n".join([*changes, *findings, *report.get("undo", []), *report.get("remarks", [])])


@pytest.fixture(scope="module")
def results(tmp_path_factory) -> dict[str, Result]:
    reset_cluster()
    catalogs = [Catalog(name, tmp_path_factory.mktemp(name)) for name in CASES]
    with ThreadPoolExecutor(len(catalogs)) as pool:
        list(pool.map(Catalog.install, catalogs))
        time.sleep(BASELINE_SECONDS)
        upgrades = {}
        for catalog in catalogs:
            upgrades[catalog.name] = pool.submit(catalog.upgrade)
            time.sleep(UPGRADE_INTERVAL_SECONDS)
        results = {name: upgrade.result() for name, upgrade in upgrades.items()}
    print(f"\n{'Case':18}{'Works':7}{'rollout status':16}{'helm --wait':13}{'opsdeck verify':16}Cause")
    for name, it in results.items():
        causes = {change["verdict"].get("cause") for change in it.report.get("changes", [])} - {None}
        verdict = f"{it.verify} after {it.seconds:.0f} s"
        print(f"{name:18}{it.works!s:7}{it.rollout_status:<16}{it.helm:<13}{verdict:16}{', '.join(sorted(causes))}")
    return results


def test_verify_fails_bad_changes(results):
    assert [name for name in BAD if results[name].works] == []
    states = {name: [it["verdict"]["state"] for it in results[name].report.get("changes", [])] for name in BAD}
    missed = [name for name in BAD if "Failed" not in states[name]]
    assert len(missed) <= MAX_MISSED, missed
    assert {results[name].verify for name in BAD if name not in missed} == {1}


def test_verify_passes_good_changes(results):
    assert {name: (results[name].works, results[name].verify) for name in GOOD} == dict.fromkeys(GOOD, (True, 0))


def test_verify_keeps_evidence_of_rolled_back_release(results):
    result = results["atomic"]
    assert (result.helm, result.verify, result.report["undo"]) == (1, 1, [])
    assert [it["resource"]["name"] for it in result.report["findings"]] == ["api"]
    assert "the index of the cache is corrupt" in json.dumps(result.report["findings"])


def test_verify_sees_caller_in_other_namespace(results):
    result = results["foreign"]
    assert (result.works, result.verify) == (False, 1)
    assert "verify-foreign-caller/worker" in describe(result.report)


def test_verify_fails_what_helmfile_passes(results):
    result = results["helmfile"]
    assert (result.works, result.helm, result.verify) == (False, 0, 1)
    assert result.report["undo"] == ["helm -n verify-helmfile rollback catalog 1"]


def test_role_of_manual_is_enough(tmp_path):
    reset_cluster()
    blocks = MANUAL.read_text().split("```")[1::2]
    role, binding = (block.split("\n", 1)[1] for block in blocks if "opsdeck-verify" in block)
    for namespace in ["shop", "ci"]:
        create_namespace(namespace)
    (tmp_path / "role.yaml").write_text(role)
    run(f"kubectl apply --filename {tmp_path}/role.yaml && {binding}")
    run("kubectl --namespace ci create serviceaccount deployer")
    config = json.loads(run("kubectl config view --minify --flatten --output json"))
    config["users"][0]["user"] = {"token": run("kubectl --namespace ci create token deployer").strip()}
    (tmp_path / "config").write_text(json.dumps(config))
    verify = f"{os.environ['OPSDECK_BIN']} verify -n shop --kubeconfig {tmp_path}/config --soak-time 5s"
    assert "HEALTHY" in run(f"{verify} -- kubectl -n shop {NEIGHBOR} 'sleep 3600'")
