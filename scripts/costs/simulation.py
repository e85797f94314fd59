"""A cluster with routine work and faults, and the measured server in it."""

import contextlib
import itertools
import json
import math
import os
import random
import re
import socket
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from urllib.request import urlopen

from inventory import INGRESS, REPLICAS, REVISIONS, event, ingress_controller, make, node, pod, team, workload
from prometheus import Prometheus
from stand_in import StandIn, encode, timestamp

PODS_PER_NODE = 33
DASHBOARDS = 60
DEPLOYED_APP = "app-6"
START_TIMEOUT_SECONDS = 600
# The settings of the image.
ALLOCATOR = {"MALLOC_ARENA_MAX": "2", "MALLOC_MMAP_THRESHOLD_": "131072"}
NOTICE_TIMEOUT_SECONDS = 300
NOTICE_POLL_SECONDS = 3
POD_START_SECONDS = 2
LOG_FILTER = "error,opsdeck_controllers::diagnoser=debug"
DIAGNOSED = re.compile(r"diagnosed .*is_partial=(true|false)")


@dataclass
class Usage:
    """The averages of the server during one phase."""

    millicores: float
    requests_per_second: float
    # None if the binary does not log its diagnoses.
    complete_diagnoses_per_minute: float | None


class Simulation:
    def __init__(self, pods: int) -> None:
        self.api = api = StandIn(pods // PODS_PER_NODE)
        self.teams = [f"team-{number:04}" for number in range(round(pods / sum(REPLICAS)))]
        for item in team(timestamp()):
            keys = [(namespace, item["metadata"]["name"]) for namespace in self.teams]
            api.objects[item["kind"].lower() + "s"].update(dict.fromkeys(keys, encode(item)))
        for name in [*self.teams, "default", "kube-system", "monitoring", "chatcli-system"]:
            api.write("", make("Namespace", name))
        for number in range(api.nodes):
            api.write("", node(number))
        chance = random.Random(1)
        for number in range(DASHBOARDS):
            panels = [{"type": "graph", "expr": f"sum(rate(total_{chance.randrange(9999)}[5m]))"} for _ in range(600)]
            api.write("monitoring", make("ConfigMap", f"dashboard-{number}", data={"panels.json": json.dumps(panels)}))
        api.noisy = set(self.teams[::3])
        self.prometheus = Prometheus(self.teams)
        self.deployed: set[str] = set()
        self.turns = itertools.count()
        chance.shuffle(self.teams)
        for server in (api, self.prometheus):
            threading.Thread(target=server.serve_forever, daemon=True).start()

    def add_ingress(self) -> None:
        self.api.write("", make("Namespace", INGRESS))
        for item in ingress_controller():
            self.api.write(INGRESS, item)
        self.api.exposed = sorted(self.teams)

    @contextlib.contextmanager
    def serve(self, binary: str, *flags: str) -> Iterator[None]:
        kubeconfig = {
            "current-context": "costs",
            "clusters": [{"name": "costs", "cluster": {"server": f"http://127.0.0.1:{self.api.server_port}"}}],
            "contexts": [{"name": "costs", "context": {"cluster": "costs"}}],
        }
        with socket.create_server(("127.0.0.1", 0)) as free:
            self.address = f"127.0.0.1:{free.getsockname()[1]}"
        variables = {"TOKIO_WORKER_THREADS": "2", "RUST_LOG": LOG_FILTER, "CHATCLI_OPERATOR_DEV_MODE": "true"}
        with tempfile.TemporaryDirectory() as directory:
            path = Path(directory, "kubeconfig")
            path.write_text(json.dumps(kubeconfig))
            command = [binary, "serve", "--source=kubernetes", "--remediation=all", f"--kubeconfig={path}", *flags]
            command += [f"--listen={self.address}", "--metrics-listen=127.0.0.1:0"]
            self.log = Path(directory, "log")
            variables |= {"HOME": directory, **ALLOCATOR}
            with (
                self.log.open("w") as log,
                subprocess.Popen(command, env=variables, stdout=log, stderr=log) as self.process,
            ):
                try:
                    # The first incident shows that the server has listed and diagnosed everything.
                    self.fail_pull()
                    yield
                finally:
                    self.process.kill()
                    lines = self.log.read_text().splitlines(keepends=True)
                    sys.stderr.writelines(line for line in lines if not DIAGNOSED.search(line))

    def has_problem(self, namespace: str) -> bool:
        """Asks the server, because a shared incident is stored in another namespace."""
        with urlopen(f"http://{self.address}/api/v1/workloads?namespace={namespace}", timeout=60) as response:
            return any(item["problem"] for item in json.load(response)["items"])

    def lists_deploy(self, namespace: str) -> bool:
        query = f"namespace={namespace}&kind=Deployment&name={DEPLOYED_APP}&since=1d"
        with urlopen(f"http://{self.address}/api/v1/changes?{query}", timeout=60) as response:
            return bool(json.load(response)["items"])

    def mebibytes(self, field: str) -> float:
        return int(Path(f"/proc/{self.process.pid}/status").read_text().split(f"{field}:")[1].split()[0]) / 1024

    def complete_diagnoses(self) -> int | None:
        are_partial = DIAGNOSED.findall(self.log.read_text())
        return are_partial.count("false") if are_partial else None

    def cpu_seconds(self) -> float:
        fields = Path(f"/proc/{self.process.pid}/stat").read_text().rpartition(")")[2].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

    def run(self, seconds: int, *work: Callable[[int], None]) -> Usage:
        """Calls the functions each second."""
        started, cpu, requests = time.monotonic(), self.cpu_seconds(), self.api.requests
        before = self.complete_diagnoses() or 0
        for second, step in itertools.product(range(seconds), work):
            time.sleep(max(0, started + second - time.monotonic()))
            step(second)
        time.sleep(max(0, started + seconds - time.monotonic()))
        elapsed, after = time.monotonic() - started, self.complete_diagnoses()
        return Usage(
            millicores=(self.cpu_seconds() - cpu) * 1000 / elapsed,
            requests_per_second=(self.api.requests - requests) / elapsed,
            complete_diagnoses_per_minute=None if after is None else (after - before) * 60 / elapsed,
        )

    def elections(self, second: int) -> None:
        """Four leaders renew their locks every two seconds, and each node reports every five minutes."""
        for number in range(second % 2, 4, 2):
            annotations = {"control-plane.alpha.kubernetes.io/leader": json.dumps({"renewTime": timestamp()})}
            self.api.write("kube-system", make("ConfigMap", f"lock-{number}", {"annotations": annotations}))
        for number in range(second % 300, self.api.nodes, 300):
            self.api.write("", node(number, timestamp()))

    def churn(self, second: int) -> None:
        """Six deploys and six scalings a minute."""
        if second % 5 == 0:
            namespace = self.teams[next(self.turns) // 2 % len(self.teams)]
            threading.Thread(target=self.scale if second % 10 else self.deploy, args=[namespace], daemon=True).start()

    def start_pod(self, namespace: str, app: str, revision: int, number: int) -> None:
        now = timestamp()
        for state, reason in [("ContainerCreating", "Scheduled"), ("Running", "Pulled"), ("Ready", "Started")]:
            time.sleep(0 if state == "ContainerCreating" else POD_START_SECONDS / 2)
            self.api.write(namespace, item := pod(app, revision, number, now, state))
            self.api.write(namespace, event(item["metadata"]["name"], reason, now))

    def deploy(self, namespace: str) -> None:
        self.deployed.add(namespace)
        app, replicas, new, now = DEPLOYED_APP, REPLICAS[6], REVISIONS + 1, timestamp()
        for number in range(replicas):
            self.api.write(namespace, workload("Deployment", app, new, replicas, replicas, timestamp()))
            self.api.write(namespace, workload("ReplicaSet", app, new, number + 1, number, now))
            self.start_pod(namespace, app, new, number)
            left = replicas - number - 1
            self.api.write(namespace, workload("ReplicaSet", app, new, number + 1, number + 1, now))
            self.api.write(namespace, workload("ReplicaSet", app, REVISIONS, left, left))
            self.api.write(namespace, pod(app, REVISIONS, number), delete=True)

    def scale(self, namespace: str) -> None:
        app, replicas = "app-3", REPLICAS[3]
        for kind in ("Deployment", "ReplicaSet"):
            self.api.write(namespace, workload(kind, app, REVISIONS, replicas + 1, replicas))
        self.start_pod(namespace, app, REVISIONS, replicas)
        for kind in ("Deployment", "ReplicaSet"):
            self.api.write(namespace, workload(kind, app, REVISIONS, replicas + 1, replicas + 1))

    def fail_requests(self, apps: list[str]) -> list[float]:
        """Makes ready workloads fail most requests. Returns the seconds until each is noticed, or infinity."""
        started = time.time()
        self.api.failing = {self.teams.pop(): (app, started) for app in apps}
        return self.wait_for_problems(started)

    def fail_deploy(self) -> float:
        """Releases pods that become ready, and fail most requests. Counts from the first ready pod."""
        namespace, started = self.teams.pop(), time.time() + POD_START_SECONDS
        self.api.failing = {namespace: (f"{DEPLOYED_APP}-7d4b9c6f{REVISIONS + 1}", started)}
        threading.Thread(target=self.deploy, args=[namespace], daemon=True).start()
        return self.wait_for_problems(started)[0]

    def wait_for_problems(self, started: float) -> list[float]:
        delays = dict.fromkeys(self.api.failing, math.inf)
        for second in range(NOTICE_TIMEOUT_SECONDS):
            time.sleep(max(0, started + second - time.time()))
            self.elections(second)
            self.churn(second)
            waiting = [namespace for namespace, delay in delays.items() if delay == math.inf]
            if not waiting:
                break
            # The requests are spread evenly, and stay below the server's rate limit.
            step = min(NOTICE_POLL_SECONDS, len(delays))
            for namespace in list(delays)[second % step :: step]:
                if namespace in waiting and self.has_problem(namespace):
                    delays[namespace] = time.time() - started
        return list(delays.values())

    def fail_pull(self) -> float:
        """Releases an image that does not exist. Returns the seconds until its incident is stored."""
        namespace, app, new, started = self.teams.pop(), "app-1", REVISIONS + 1, time.time()
        # The pod is older than the settle time, which is no cost.
        created = timestamp(started - 60)
        self.api.write(namespace, workload("Deployment", app, new, REPLICAS[1], REPLICAS[1], created))
        self.api.write(namespace, workload("ReplicaSet", app, new, 1, 0, created))
        self.api.write(namespace, pod(app, new, 0, created, "ErrImagePull"))
        while namespace not in self.api.first_incidents:
            if self.process.poll() is not None or time.time() - started > START_TIMEOUT_SECONDS:
                raise RuntimeError(f"the server has opened no incident in {namespace}")
            time.sleep(0.1)
        return self.api.first_incidents[namespace] - started
