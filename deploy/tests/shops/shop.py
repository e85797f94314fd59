"""A running shop, as its customers, kubectl and Opsdeck see it."""

import json
import os
import pty
import statistics
import subprocess
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager, contextmanager, nullcontext
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import requests
from helpers import REQUEST_TIMEOUT, TIMEOUT, create_namespace, objects, run, wait_for

from .capture import captured
from .cases import Case, Orders

MANIFEST = Path(__file__).with_name("shop.yaml")
COUNTRIES = ["DE", "FR", "BR", "US"] * 2
SLOW_SECONDS = 2
CHECK_INTERVAL = 4
RECORDED_KINDS = "all,configmaps,endpointslices,controllerrevisions,resourcequotas,events,nodes"


@dataclass
class Check:
    """The result of one order for each of COUNTRIES."""

    failed: int
    median_seconds: float

    @property
    def orders(self) -> Orders:
        if self.failed:
            return Orders.FAIL
        return Orders.SLOW if self.median_seconds > SLOW_SECONDS else Orders.WORK

    def __str__(self) -> str:
        return f"{self.failed}/{len(COUNTRIES)} fail, {self.median_seconds:.2f} s"


@contextmanager
def coredns_workload(is_needed: bool) -> Iterator[None]:
    manifest = "--namespace kube-system --filename deploy/tests/shops/coredns.yaml"
    try:
        if is_needed:
            run(f"kubectl apply {manifest} && kubectl --namespace kube-system rollout status deployment/coredns")
        yield
    finally:
        run(f"kubectl delete {manifest} --ignore-not-found")


class Shop:
    def __init__(self, name: str, case: Case) -> None:
        self.name = name
        self.case = case
        self.namespace = f"shop-{name}"

    def kubectl(self, arguments: str) -> str:
        return run(f"kubectl --namespace {self.namespace} {arguments}")

    def pods(self) -> list[dict[str, Any]]:
        return objects(f"pods --namespace {self.namespace}")

    def manifest(self) -> str:
        logs, noise = self.case.logs, self.case.noise
        values = {
            "GATEWAY_LOG": logs.gateway,
            "ORDERS_LOG": logs.orders,
            "ORDERS_ACCESS_LOG": "-" if logs.has_orders_access_log else "/dev/null",
            "PAYMENTS_LOG": logs.payments,
            "JOBS": noise.jobs,
            "PATHS": noise.paths,
        }
        text = MANIFEST.read_text()
        for key, value in values.items():
            text = text.replace(f"@{key}@", value)
        return text

    def apply(self, selector: str) -> None:
        self.kubectl(f"apply --selector '{selector}' --filename - <<'MANIFEST'\n{self.manifest()}MANIFEST")
        wait_for(self.is_settled, True, interval=2)

    def start(self) -> None:
        create_namespace(self.namespace)
        self.apply("part!=load")
        self.url = f"http://{self.kubectl('get service/gateway --output jsonpath={.spec.clusterIP}')}"
        self.wait_until(Orders.WORK)

    def start_load(self) -> None:
        self.apply("part=load")

    def change(self) -> None:
        for command in self.case.commands:
            self.kubectl(command)

    def is_settled(self) -> bool:
        """Returns true if all rollouts have ended, and all pods are ready."""
        items = objects(f"deployments,statefulsets,pods --namespace {self.namespace}")
        workloads = [item for item in items if item["kind"] != "Pod"]
        return len(items) == 2 * len(workloads) and all(
            item["status"].get("observedGeneration") == item["metadata"]["generation"]
            and item["status"].get("updatedReplicas") == item["status"].get("readyReplicas") == 1
            for item in workloads
        )

    def order(self, country: str) -> tuple[bool, float]:
        start = time.monotonic()
        try:
            body = {"amount": 1999, "country": country}
            status = requests.post(f"{self.url}/api/orders", json=body, timeout=REQUEST_TIMEOUT).status_code
        except requests.RequestException:
            status = None
        return status == 201, time.monotonic() - start

    def check(self) -> Check:
        with ThreadPoolExecutor(2) as pool:
            successes, durations = zip(*pool.map(self.order, COUNTRIES), strict=True)
        return Check(successes.count(False), statistics.median(durations))

    def wait_until(self, expected: Orders) -> Check:
        checks = []

        def read() -> Orders:
            checks.append(self.check())
            return checks[-1].orders

        wait_for(read, expected, interval=CHECK_INTERVAL)
        return checks[-1]

    def opsdeck(self, *arguments: str, stdin: int | None = None) -> str:
        command = [os.environ["OPSDECK_BIN"], *arguments, "--namespace", self.namespace]
        result = subprocess.run(command, stdin=stdin, capture_output=True, text=True, timeout=2 * TIMEOUT)
        assert result.returncode in (0, 1), result.stderr
        return result.stdout

    def opsdeck_items(self, *arguments: str, stdin: int | None = None) -> list[dict[str, Any]]:
        output = self.opsdeck(*arguments, "--output", "json", stdin=stdin)
        self.save(f"{arguments[0]}.json", output)
        return json.loads(output)["items"]

    def fix_as_person(self, *arguments: str) -> list[dict[str, Any]]:
        """Approves each fix in a terminal. `--yes` would skip those with remarks."""
        keyboard, terminal = pty.openpty()
        with open(keyboard, "wb", buffering=0) as keys, open(terminal, "rb"):
            keys.write(b"y\n" * 16)
            return self.opsdeck_items("fix", *arguments, stdin=terminal)

    def save(self, name: str, text: str) -> None:
        if folder := os.environ.get("OPSDECK_REPORTS"):
            path = Path(folder, self.name, name)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)

    def captured(self) -> AbstractContextManager[None]:
        """Writes a timeline for the replay meanwhile, if reports are kept."""
        if folder := os.environ.get("OPSDECK_REPORTS"):
            path = Path(folder, self.name, "timeline.jsonl")
            return captured(lambda arguments: run(f"kubectl {arguments}"), self.namespace, path)
        return nullcontext()

    def save_state(self, prefix: str = "") -> None:
        if not os.environ.get("OPSDECK_REPORTS"):
            return
        self.save(f"{prefix}diagnose.txt", self.opsdeck("diagnose"))
        self.save(f"{prefix}objects.json", self.kubectl(f"get {RECORDED_KINDS} --show-managed-fields --output json"))
        system = "--namespace kube-system get all,configmaps --show-managed-fields --output json"
        self.save(f"{prefix}kube-system.json", self.kubectl(system))
        for name in [pod["metadata"]["name"] for pod in self.pods()]:
            # A pod can end meanwhile.
            self.save(f"{prefix}logs/{name}.log", self.kubectl(f"logs --timestamps {name} || true"))
