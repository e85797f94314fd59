"""Commands, Helm releases and load for the tests on a real node."""

import json
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler
from socketserver import TCPServer

import requests

IMAGE = "localhost/opsdeck"
# Longer than the longest back-off of the kubelet, which is five minutes.
TIMEOUT = 360
POLL_INTERVAL = 0.5
REQUEST_TIMEOUT = 30
LOAD_CLIENTS = 6
LOAD_INTERVAL = 0.05
MAX_LOAD_ROUNDS = 20_000


def run(command):
    """Runs a shell command that must succeed, and returns its output."""
    result = subprocess.run(command, shell=True, capture_output=True, text=True, timeout=TIMEOUT)
    assert result.returncode == 0, f"{command}\n{result.stdout}{result.stderr}"
    return result.stdout


def objects(arguments):
    return json.loads(run(f"kubectl get --output json {arguments}"))["items"]


def node_address() -> str:
    [node] = objects("nodes")
    return next(entry["address"] for entry in node["status"]["addresses"] if entry["type"] == "InternalIP")


def wait_for(read, expected, interval=POLL_INTERVAL, timeout=TIMEOUT):
    """Calls `read` until it returns `expected`."""
    deadline = time.monotonic() + timeout
    while (actual := read()) != expected:
        assert time.monotonic() < deadline, f"timeout: expected {expected}, got {actual}"
        time.sleep(interval)


def create_namespace(name):
    """Creates a namespace, and waits until it accepts pods."""
    run(f"kubectl create namespace {name}")
    run(f"kubectl --namespace {name} wait --for create serviceaccount/default --timeout {TIMEOUT}s")


def reset_cluster():
    """Removes the releases, custom resources and workloads of earlier tests."""
    run("kubectl uncordon node-1")
    for release in json.loads(run("helm list --all --all-namespaces --output json")):
        run(f"helm uninstall {release['name']} --namespace {release['namespace']} --no-hooks")
    names = [namespace["metadata"]["name"] for namespace in objects("namespaces")]
    namespaces = [name for name in names if name != "default" and not name.startswith("kube-")]
    # A terminating namespace accepts no new pods. Its pods need no grace period here.
    for name in namespaces:
        run(f"kubectl delete namespace {name} --wait=false")
    for name in [*namespaces, "default"]:
        run(f"kubectl delete pods --all --namespace {name} --now --ignore-not-found --wait=false")
    wait_for(lambda: objects("pods --all-namespaces"), [])
    for name in namespaces:
        run(f"kubectl delete namespace {name} --ignore-not-found")
    run("kubectl delete customresourcedefinitions --all")


class Release:
    """An installation of the chart. Requests go through its Service."""

    def __init__(self, namespace, install_command):
        self.namespace = namespace
        notes = run(install_command).splitlines()
        self.key = run(next(line for line in notes if "get secret" in line))
        [service] = objects(f"services --namespace {namespace} --selector app.kubernetes.io/component!=code-fixes")
        self.ip = service["spec"]["clusterIP"]
        self.url = f"http://{self.ip}:8090"
        self.wait_for_rollout()
        wait_for(self.is_reachable, True)
        # A pod can start before the API server serves the new custom resources.
        wait_for(self.unavailable_kinds, set())

    def helm(self, arguments):
        return run(f"helm --namespace {self.namespace} {arguments}")

    def kubectl(self, arguments):
        return run(f"kubectl --namespace {self.namespace} {arguments}")

    def pods(self):
        return set(self.kubectl("get pods --selector app.kubernetes.io/name=opsdeck --output name").split())

    def pod_addresses(self):
        pods = objects(f"pods --namespace {self.namespace} --selector app.kubernetes.io/name=opsdeck")
        return [pod["status"]["podIP"] for pod in pods]

    def logs(self):
        """Returns the logs of the pods that have started."""
        return self.kubectl("logs --selector app.kubernetes.io/name=opsdeck --tail -1 --ignore-errors")

    def wait_for_rollout(self):
        self.kubectl("rollout status deployment/opsdeck")

    def replace_pods(self, command):
        """Runs helm or kubectl, and waits until new pods have replaced all pods."""
        old_pods = self.pods()
        run(f"{command} --namespace {self.namespace}")
        self.wait_for_rollout()
        wait_for(lambda: self.pods() & old_pods, set())

    def configure(self, values):
        """Replaces all values. They must differ from the present ones in the pod template."""
        self.replace_pods(f"helm upgrade opsdeck deploy/chart --set 'image.repository={IMAGE},{values}'")

    def is_reachable(self):
        try:
            return requests.get(f"{self.url}/readyz", timeout=1).ok
        except requests.RequestException:
            return False

    def unavailable_kinds(self):
        kinds = run("kubectl get customresourcedefinitions --output jsonpath={.items[*].spec.names.kind}").split()
        pages = [requests.get(f"http://{ip}:8080/metrics", timeout=REQUEST_TIMEOUT) for ip in self.pod_addresses()]
        return {kind for kind in kinds for page in pages if f'data_age_seconds{{kind="{kind}"}}' not in page.text}

    def add_key(self, role, name):
        """Creates an API key, and returns it when all pods accept it."""
        key = self.kubectl(f"exec deployment/opsdeck -- /opsdeck keys add --role {role} --name {name}").strip()
        urls = [f"http://{ip}:8090/api/v1/whoami" for ip in self.pod_addresses()]
        options = {"headers": {"X-API-Key": key}, "timeout": REQUEST_TIMEOUT}
        # Faster attempts would reach the limit for invalid keys.
        wait_for(lambda: all(requests.get(url, **options).ok for url in urls), True, interval=3)
        return key

    def sign_in(self):
        return Browser(self.url, self.key)


class Browser:
    """A client with a session cookie. Never repeats a request."""

    def __init__(self, url, key):
        self.url = url
        self.session = requests.Session()
        self.session.headers.update({"Sec-Fetch-Site": "same-origin", "Connection": "close"})
        self.request("POST", "/api/v1/session", headers={"X-API-Key": key})

    def request(self, method, path, **options):
        response = self.session.request(method, self.url + path, timeout=REQUEST_TIMEOUT, **options)
        assert response.ok, f"{method} {path}: {response.status_code} {response.text}"
        return response

    def open_incidents(self, namespace):
        """Returns pairs such as ("Deployment/web", "OutOfMemory")."""
        page = self.request("GET", f"/api/v1/incidents?namespace={namespace}&pageSize=100").json()
        return {
            ("{kind}/{name}".format(**item["resource"]), item["cause"])
            for item in page["items"] or []
            if item["state"] != "Resolved"
        }

    def create_runbook(self, name):
        trigger = {"signalType": "oom_kill", "severity": "high", "resourceKind": "Deployment"}
        steps = [{"name": "Restart", "action": "RestartDeployment"}]
        self.request("POST", "/api/v1/runbooks", json={"name": name, "trigger": trigger, "steps": steps})


class Receiver(TCPServer):
    """Accepts the messages of a Slack webhook, at an address of the node that pods can reach."""

    def __init__(self):
        self.ip = node_address()
        super().__init__((self.ip, 0), ReceiverHandler)
        self.url = f"http://{self.ip}:{self.server_address[1]}/services/secret-path"
        self.messages = []
        threading.Thread(target=self.serve_forever, daemon=True).start()


class ReceiverHandler(BaseHTTPRequestHandler):
    def do_POST(self):
        self.server.messages.append(self.rfile.read(int(self.headers["Content-Length"])).decode())
        self.send_response(200)
        self.send_header("Content-Length", "2")
        self.end_headers()
        self.wfile.write(b"ok")


@contextmanager
def load(release):
    """Reads and writes in the background, and fails if one request fails.

    Half of the clients reuse their connection. Yields the names of the created runbooks.
    """
    created = set()
    stopped = threading.Event()

    def send_requests(client, browser):
        if client % 2:
            browser.session.headers["Connection"] = "keep-alive"
        for number in range(MAX_LOAD_ROUNDS):
            if number % 20 == 0:
                name = f"load-{client}-{number}"
                browser.create_runbook(name)
                created.add(name)
            else:
                browser.request("GET", "/api/v1/incidents?pageSize=1")
            if stopped.wait(LOAD_INTERVAL):
                return number + 1
        raise AssertionError("the load ended before the test")

    with ThreadPoolExecutor(LOAD_CLIENTS) as pool:
        try:
            clients = [pool.submit(send_requests, client, release.sign_in()) for client in range(LOAD_CLIENTS)]
            yield created
        finally:
            stopped.set()
        print(f"{sum(client.result() for client in clients)} requests, {len(created)} writes")
