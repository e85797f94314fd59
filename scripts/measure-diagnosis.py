#!/usr/bin/env python3
"""Measures time and peak memory of `opsdeck diagnose` on large recordings and a large cluster.

Needs Linux, curl, openssl, and etcd and kube-apiserver in PATH. See developers/measuring.md.
"""

import argparse
import contextlib
import http.client
import json
import os
import socket
import ssl
import subprocess
import tempfile
import textwrap
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, NamedTuple

Json = dict[str, Any]

LIVE_PODS = 10_000
PODS_PER_DEPLOYMENT = 10
CRDS = 200
# Old ReplicaSets of each Deployment. Ten is the default of `revisionHistoryLimit`.
HISTORY_LENGTHS = [2, 10]
CURRENT_REVISION = 11
RECORDINGS = [(10_000, "json"), (50_000, "json"), (10_000, "yaml")]
STARTED = "2026-01-01T08:00:00Z"
TOKEN = "measure"
START_TIMEOUT_SECONDS = 120


def template(app: str, revision: int) -> Json:
    container = {
        "name": "app",
        "image": f"registry.example/shop/{app}:1.4.{revision}",
        "imagePullPolicy": "IfNotPresent",
        "ports": [{"containerPort": 8080, "name": "http", "protocol": "TCP"}],
        "env": [{"name": f"SETTING_{number}", "value": f"value-{number}"} for number in range(12)],
        "resources": {"requests": {"cpu": "100m", "memory": "128Mi"}, "limits": {"memory": "256Mi"}},
        "readinessProbe": {"httpGet": {"path": "/", "port": 8080, "scheme": "HTTP"}, "periodSeconds": 10},
        "terminationMessagePath": "/dev/termination-log",
        "terminationMessagePolicy": "File",
        "volumeMounts": [{"mountPath": "/cache", "name": "cache"}],
    }
    spec = {
        "containers": [container],
        "dnsPolicy": "ClusterFirst",
        "restartPolicy": "Always",
        "schedulerName": "default-scheduler",
        "volumes": [{"name": "cache", "emptyDir": {}}],
    }
    return {
        "metadata": {"labels": {"app": app, "part-of": "shop", "pod-template-hash": f"7d4b{revision}"}},
        "spec": spec,
    }


def owners(kind: str, name: str) -> list[Json]:
    uid = "38acffbe-ea10-4e51-a565-283f699c0aa2"
    return [{"apiVersion": "apps/v1", "kind": kind, "name": name, "uid": uid, "controller": True}]


def pod(number: int) -> Json:
    app, revision = f"app-{number // PODS_PER_DEPLOYMENT}", CURRENT_REVISION
    result = template(app, revision)
    result["metadata"] |= {
        "name": f"{app}-7d4b{revision}-{number}",
        "namespace": "default",
        "creationTimestamp": STARTED,
        "ownerReferences": owners("ReplicaSet", f"{app}-7d4b{revision}"),
    }
    taints = [f"node.kubernetes.io/{name}" for name in ("not-ready", "unreachable")]
    tolerations = [
        {"effect": "NoExecute", "key": key, "operator": "Exists", "tolerationSeconds": 300} for key in taints
    ]
    result["spec"] |= {"nodeName": "node-a", "tolerations": tolerations}
    conditions = ["PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady", "PodScheduled"]
    container = {
        "name": "app",
        "image": result["spec"]["containers"][0]["image"],
        "imageID": "sha256:" + "a" * 64,
        "containerID": "containerd://" + "b" * 64,
        "ready": True,
        "started": True,
        "restartCount": 0,
        "state": {"running": {"startedAt": STARTED}},
    }
    status = {
        "phase": "Running",
        "hostIP": "10.0.0.1",
        "podIP": "10.1.0.1",
        "startTime": STARTED,
        "conditions": [{"type": name, "status": "True", "lastTransitionTime": STARTED} for name in conditions],
        "containerStatuses": [container],
    }
    return {"apiVersion": "v1", "kind": "Pod", **result, "status": status}


def workload(name: str, app: str, revision: int, replicas: int) -> Json:
    pods = template(app, revision)
    labels = pods["metadata"]["labels"]
    annotations = {"deployment.kubernetes.io/revision": str(revision)}
    counts = dict.fromkeys(["replicas", "readyReplicas", "availableReplicas"], replicas)
    return {
        "metadata": {"name": name, "labels": labels, "annotations": annotations},
        "spec": {"replicas": replicas, "selector": {"matchLabels": {"app": app}}, "template": pods},
        "status": {"observedGeneration": 1, **counts},
    }


def replica_set(app: str, revision: int, replicas: int) -> Json:
    result = workload(f"{app}-7d4b{revision}", app, revision, replicas)
    result["metadata"]["ownerReferences"] = owners("Deployment", app)
    return result


def custom_resource_definition(number: int) -> Json:
    group = f"group{number // 8}.example.com"
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    spec = {
        "group": group,
        "scope": "Namespaced",
        "names": {"kind": f"Kind{number}", "plural": f"kind{number}s"},
        "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}],
    }
    return {"metadata": {"name": f"kind{number}s.{group}"}, "spec": spec}


def yaml_lines(value: object) -> list[str]:
    """Formats a value in the block style of kubectl."""
    if isinstance(value, list) and value:
        items = map(yaml_lines, value)
        return [("  " if number else "- ") + line for item in items for number, line in enumerate(item)]
    if not isinstance(value, dict) or not value:
        return [json.dumps(value)]
    lines = []
    for key, member in sorted(value.items()):
        if isinstance(member, dict | list) and member:
            indent = "  " if isinstance(member, dict) else ""
            lines += [f"{key}:", *(indent + line for line in yaml_lines(member))]
        else:
            lines.append(f"{key}: {json.dumps(member)}")
    return lines


def write_recording(path: Path, pods: int) -> None:
    partial = path.with_suffix(".partial")
    with partial.open("w") as file:
        if path.suffix == ".yaml":
            file.write("apiVersion: v1\nitems:\n")
            file.writelines(line + "\n" for number in range(pods) for line in yaml_lines([pod(number)]))
            file.write("kind: List\n")
        else:
            file.write('{\n    "apiVersion": "v1",\n    "items": [')
            for number in range(pods):
                item = textwrap.indent(json.dumps(pod(number), indent=4, sort_keys=True), " " * 8)
                file.write((",\n" if number else "\n") + item)
            file.write('\n    ],\n    "kind": "List"\n}\n')
    partial.rename(path)


class Usage(NamedTuple):
    seconds: float
    cpu_seconds: float
    megabytes: float

    def __str__(self) -> str:
        return f"{self.seconds:.1f} s, {self.cpu_seconds:.1f} s of CPU, {self.megabytes:.0f} MB"


def measure(command: list[str], runs: int) -> Usage:
    """Returns the shortest times and the highest peak memory of several runs."""
    results = []
    for _ in range(runs):
        started = time.monotonic()
        process = subprocess.Popen(command, stdout=subprocess.DEVNULL)
        _, status, usage = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(status)
        if process.returncode:
            raise SystemExit(f"{command[0]} ended with {process.returncode}, although the cluster is healthy")
        results.append((time.monotonic() - started, usage.ru_utime + usage.ru_stime, usage.ru_maxrss * 1024 / 1e6))
    seconds, cpu_seconds, megabytes = zip(*results, strict=True)
    return Usage(min(seconds), min(cpu_seconds), max(megabytes))


def free_port() -> int:
    with socket.socket() as listener:
        listener.bind(("127.0.0.1", 0))
        return int(listener.getsockname()[1])


class ApiServer:
    """A client of the API server, with one connection for each thread."""

    def __init__(self, directory: Path) -> None:
        self.port = free_port()
        self.url = f"https://127.0.0.1:{self.port}"
        self.certificate = directory / "certificate.pem"
        self.kubeconfig = directory / "kubeconfig"
        self.local = threading.local()

    def send(self, method: str, path: str, body: Json | None = None) -> int:
        if not hasattr(self.local, "connection"):
            context = ssl.create_default_context(cafile=self.certificate)
            self.local.connection = http.client.HTTPSConnection("127.0.0.1", self.port, context=context)
        content_type = "application/merge-patch+json" if method == "PATCH" else "application/json"
        headers = {"Authorization": f"Bearer {TOKEN}", "Content-Type": content_type}
        self.local.connection.request(method, path, body and json.dumps(body), headers)
        response: http.client.HTTPResponse = self.local.connection.getresponse()
        response.read()
        return response.status

    def create(self, collection: str, item: Json) -> None:
        statuses = [self.send("POST", collection, item)]
        if item.get("status", {}).get("replicas") != 0 and "status" in item:
            path = f"{collection}/{item['metadata']['name']}/status"
            statuses.append(self.send("PATCH", path, {"status": item["status"]}))
        if max(statuses) >= http.client.MULTIPLE_CHOICES:
            raise SystemExit(f"cannot create {item['metadata']['name']} in {collection}: {statuses}")

    def create_all(self, collection: str, count: int, item: Callable[[int], Json]) -> None:
        with ThreadPoolExecutor(4) as pool:
            for _ in pool.map(lambda number: self.create(collection, item(number)), range(count)):
                pass

    def wait_until_ready(self) -> None:
        deadline = time.monotonic() + START_TIMEOUT_SECONDS
        while time.monotonic() < deadline:
            with contextlib.suppress(OSError):
                if self.send("GET", "/readyz") == http.client.OK:
                    return
            self.local = threading.local()
            time.sleep(0.5)
        raise SystemExit("the API server is not ready; see api-server.log in the data directory")


@contextlib.contextmanager
def api_server(directory: Path) -> Iterator[ApiServer]:
    server, key, tokens = ApiServer(directory), directory / "key.pem", directory / "tokens.csv"
    openssl = "openssl req -x509 -newkey rsa:2048 -noenc -subj /CN=measure -addext subjectAltName=IP:127.0.0.1"
    files = ["-addext", "basicConstraints=CA:FALSE", "-keyout", str(key), "-out", str(server.certificate)]
    subprocess.run([*openssl.split(), *files], check=True, capture_output=True)
    tokens.write_text(f"{TOKEN},admin,admin,system:masters\n")
    cluster = {"server": server.url, "certificate-authority": str(server.certificate)}
    kubeconfig = {
        "current-context": "measure",
        "clusters": [{"name": "measure", "cluster": cluster}],
        "users": [{"name": "admin", "user": {"token": TOKEN}}],
        "contexts": [{"name": "measure", "context": {"cluster": "measure", "user": "admin"}}],
    }
    server.kubeconfig.write_text(json.dumps(kubeconfig))
    etcd_url = f"http://127.0.0.1:{free_port()}"
    etcd = [
        "etcd",
        f"--data-dir={directory / 'etcd'}",
        f"--listen-client-urls={etcd_url}",
        f"--advertise-client-urls={etcd_url}",
        f"--listen-peer-urls=http://127.0.0.1:{free_port()}",
        "--unsafe-no-fsync",
    ]
    api = [
        "kube-apiserver",
        f"--etcd-servers={etcd_url}",
        "--bind-address=127.0.0.1",
        f"--secure-port={server.port}",
        f"--tls-cert-file={server.certificate}",
        f"--tls-private-key-file={key}",
        "--service-cluster-ip-range=10.0.0.0/24",
        "--service-account-issuer=https://kubernetes.default.svc",
        f"--service-account-key-file={key}",
        f"--service-account-signing-key-file={key}",
        f"--token-auth-file={tokens}",
        "--authorization-mode=RBAC",
        "--disable-admission-plugins=ServiceAccount",
    ]
    with contextlib.ExitStack() as stack:
        log = stack.enter_context((directory / "api-server.log").open("w"))
        for command in (etcd, api):
            stack.callback(stack.enter_context(subprocess.Popen(command, stderr=log)).kill)
        server.wait_until_ready()
        yield server


def fill(server: ApiServer, history: int) -> None:
    apps, count = "/apis/apps/v1/namespaces/default", LIVE_PODS // PODS_PER_DEPLOYMENT

    def deployment(number: int) -> Json:
        result = workload(f"app-{number}", f"app-{number}", CURRENT_REVISION, PODS_PER_DEPLOYMENT)
        result["status"]["updatedReplicas"] = PODS_PER_DEPLOYMENT
        return result

    def revision(number: int) -> Json:
        app, older = divmod(number, history + 1)
        return replica_set(f"app-{app}", CURRENT_REVISION - older, 0 if older else PODS_PER_DEPLOYMENT)

    node = {"metadata": {"name": "node-a"}, "status": {"conditions": [{"type": "Ready", "status": "True"}]}}
    server.create("/api/v1/nodes", node)
    server.create_all("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", CRDS, custom_resource_definition)
    server.create_all(f"{apps}/deployments", count, deployment)
    server.create_all(f"{apps}/replicasets", count * (history + 1), revision)
    server.create_all("/api/v1/namespaces/default/pods", LIVE_PODS, pod)


def measure_cluster(directory: Path, history: int, binaries: list[str], runs: int) -> None:
    directory.mkdir(exist_ok=True)
    with api_server(directory) as server:
        filled = directory / "filled"
        if not filled.exists():
            fill(server, history)
            filled.touch()
        options = ["--noproxy", "*", "--cacert", str(server.certificate), "-H", f"Authorization: Bearer {TOKEN}"]
        curl = ["curl", "--silent", "--fail", *options, f"{server.url}/api/v1/pods"]
        pods = measure(curl, runs).seconds
        apps = [f"{server.url}/apis/apps/v1/{plural}" for plural in ("deployments", "replicasets")]
        workloads = measure([*curl, *apps], runs).seconds
        print(f"cluster with {LIVE_PODS} pods, {history} old ReplicaSets per Deployment, and {CRDS} CRDs")
        print(f"  curl: {pods:.1f} s for the pods, {workloads:.1f} s with Deployments and ReplicaSets")
        for binary in binaries:
            usage = measure([binary, "diagnose", "--kubeconfig", str(server.kubeconfig)], runs)
            print(f"  {binary}: {usage}, {usage.seconds / pods:.1f} times curl for the pods", flush=True)


def measure_recordings(directory: Path, binaries: list[str], runs: int) -> None:
    for pods, extension in RECORDINGS:
        path = directory / f"{pods}-pods.{extension}"
        if not path.exists():
            write_recording(path, pods)
        print(f"recording of {pods} pods, {path.stat().st_size / 1e6:.0f} MB of {extension.upper()}")
        for binary in binaries:
            print(f"  {binary}: {measure([binary, 'diagnose', '-f', str(path)], runs)}", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binaries", nargs="+", help="release builds to compare")
    parser.add_argument("--data-dir", type=Path, help="keeps the cluster and the recordings for the next run")
    parser.add_argument("--only", choices=["clusters", "recordings"])
    parser.add_argument("--history", type=int, action="append", help="old ReplicaSets of each Deployment")
    parser.add_argument("--runs", type=int, default=3)
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory() as temporary:
        directory = (arguments.data_dir or Path(temporary)).resolve()
        directory.mkdir(parents=True, exist_ok=True)
        if arguments.only != "recordings":
            for history in arguments.history or HISTORY_LENGTHS:
                measure_cluster(directory / f"cluster-{history}", history, arguments.binaries, arguments.runs)
        if arguments.only != "clusters":
            measure_recordings(directory, arguments.binaries, arguments.runs)


if __name__ == "__main__":
    main()
