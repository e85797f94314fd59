"""Installs and breaks one application, and tells without Opsdeck whether it works."""

import json
import os
import subprocess
import threading
import time
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from enum import Enum, auto
from http.client import HTTPException
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any
from urllib.request import urlopen

from helpers import TIMEOUT, objects, run

from ..shop import SLOW_SECONDS
from .cases import DropPackets, Fault, Installer, Pause, Recreate, Step

MANIFEST = Path(__file__).with_name("application.yaml")
LOG_FORMATS = ["text", "json", "logfmt"]
REQUESTS = 5
FIREWALL_TABLE = "ip faults"

Object = dict[str, Any]


class Answer(Enum):
    RIGHT = auto()
    # A status of success with wrong content.
    WRONG = auto()
    FAILED = auto()


@dataclass
class Health:
    answers: Counter[Answer]
    # The Deployments with a ready pod, and those whose rollout has not ended.
    available: set[str]
    incomplete: set[str]
    # The number of containers with a readiness probe.
    probes: int

    @property
    def works(self) -> bool:
        return self.answers[Answer.RIGHT] == REQUESTS and not self.incomplete

    def is_worse_than(self, earlier: "Health") -> bool:
        return (
            self.answers[Answer.RIGHT] < earlier.answers[Answer.RIGHT]
            or self.answers[Answer.WRONG] > earlier.answers[Answer.WRONG]
            or not self.available >= earlier.available
            or self.probes < earlier.probes
        )

    def __str__(self) -> str:
        return f"{self.answers[Answer.RIGHT]}/{REQUESTS}{' unready' if self.incomplete else ''}"


def is_complete(deployment: Object) -> bool:
    status = deployment["status"]
    return status.get("observedGeneration") == deployment["metadata"]["generation"] and all(
        status.get(count) == deployment["spec"]["replicas"]
        for count in ("replicas", "updatedReplicas", "readyReplicas")
    )


class Application:
    path = "/api/carts"
    load_interval = 0.6
    kinds = "deployments,services,configmaps,secrets,resourcequotas,persistentvolumeclaims,roles,rolebindings,caches"

    def __init__(self, name: str, fault: Fault, reports: Path) -> None:
        self.name = name
        self.fault = fault
        self.namespace = f"shop-{name}"
        self.namespaces = [self.namespace, "kube-system"] if fault.needs_coredns else [self.namespace]
        self.reports = reports / name
        self.reports.mkdir(exist_ok=True)

    def kubectl(self, arguments: str) -> str:
        return run(f"kubectl --namespace {self.namespace} {arguments}")

    def address(self, service: str) -> str:
        return self.kubectl(f"get service/{service} --output jsonpath={{.spec.clusterIP}}")

    def submit(self, manifest: str) -> None:
        verb = "create" if self.fault.installer is Installer.CREATE else "apply"
        self.kubectl(f"{verb} --validate=false --filename - <<'MANIFEST'\n{manifest}\nMANIFEST")

    def manifest(self) -> str:
        return MANIFEST.read_text().replace("@LOG_FORMAT@", LOG_FORMATS[len(self.name) % len(LOG_FORMATS)])

    def install(self) -> None:
        run(f"kubectl create namespace {self.namespace}")
        manifest = self.manifest()
        if self.fault.installer is Installer.HELM:
            with TemporaryDirectory() as chart:
                Path(chart, "Chart.yaml").write_text("{apiVersion: v2, name: shop, version: 1.0.0}")
                Path(chart, "templates").mkdir()
                Path(chart, "templates", "shop.yaml").write_text(manifest)
                run(f"helm install shop {chart} --namespace {self.namespace} --disable-openapi-validation")
        else:
            self.submit(manifest)
        self.perform(self.fault.preparation)
        self.kubectl("rollout status deployments")
        self.url = f"http://{self.address('gateway')}{self.path}"

    def perform(self, steps: tuple[Step, ...]) -> None:
        for step in steps:
            match step:
                case Recreate(patch):
                    item = json.loads(self.kubectl(f"{patch} --dry-run=server --output json"))
                    metadata = {key: item["metadata"].get(key, {}) for key in ("name", "labels", "annotations")}
                    self.kubectl(f"delete {item['kind']}/{metadata['name']} --cascade=foreground")
                    self.submit(json.dumps(item | {"metadata": metadata, "status": {}}))
                case DropPackets(service):
                    run(f"nft 'add chain {FIREWALL_TABLE} early {{ type filter hook prerouting priority raw; }}'")
                    run(f"nft add rule {FIREWALL_TABLE} early ip daddr {self.address(service)} drop")
                case Pause(seconds):
                    time.sleep(seconds)
                case _:
                    self.kubectl(step)

    def request(self) -> Answer:
        start = time.monotonic()
        try:
            with urlopen(self.url, b"", timeout=2 * SLOW_SECONDS) as response:
                body = response.read()
        except (OSError, HTTPException):
            return Answer.FAILED
        if b'"currency": "EUR"' not in body:
            return Answer.WRONG
        return Answer.RIGHT if time.monotonic() - start < SLOW_SECONDS else Answer.FAILED

    def send_load(self, stopped: threading.Event) -> None:
        # Customers do not wait for each other, so slow responses must not lower the rate.
        with ThreadPoolExecutor(8) as pool:
            while not stopped.wait(self.load_interval):
                pool.submit(self.request)

    def health(self) -> Health:
        with ThreadPoolExecutor(REQUESTS) as pool:
            answers = Counter(pool.map(lambda _: self.request(), range(REQUESTS)))
        items = objects(f"deployments --namespace {self.namespace}")
        containers = [entry for item in items for entry in item["spec"]["template"]["spec"]["containers"]]
        return Health(
            answers,
            available={item["metadata"]["name"] for item in items if item["status"].get("readyReplicas")},
            incomplete={item["metadata"]["name"] for item in items if not is_complete(item)},
            probes=sum("readinessProbe" in entry for entry in containers),
        )

    def contents(self) -> dict[str, object]:
        return {
            f"{item['kind']}/{item['metadata']['name']}": [
                *map(item["metadata"].get, ("uid", "labels")),
                *map(item.get, ("spec", "data", "rules", "subjects")),
            ]
            for namespace in self.namespaces
            for item in objects(f"{self.kinds},nodes --namespace {namespace}")
        }

    def opsdeck(self, *arguments: str) -> str:
        command = [os.environ["OPSDECK_BIN"], *arguments]
        result = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=2 * TIMEOUT)
        with (self.reports / "commands.txt").open("a") as log:
            print("$ opsdeck", *arguments, f"\n{result.stderr}{result.stdout}exit status {result.returncode}", file=log)
        return result.stdout

    def save(self, name: str, value: object) -> None:
        (self.reports / f"{name}.json").write_text(json.dumps(value, indent=2))

    def note_findings(self, read: Callable[[], list[Object]]) -> None:
        """Lets a subclass that judges diagnoses read the findings before the first fix."""

    def diagnosis_verdicts(self) -> list[str]:
        return []

    def diagnosis_lines(self) -> list[str]:
        return []

    def record(self) -> None:
        self.opsdeck("record", "--force", "--namespace", self.namespace, str(self.reports / "broken.tar.gz"))
