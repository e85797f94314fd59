"""Follows a stack trace to its commit after the pods are gone: `make test-node ARGS='-k test_evidence'`."""

import base64
import html
import json
import os
import re
import shutil
import subprocess
import tempfile
from contextlib import contextmanager
from pathlib import Path

import pytest
import requests
from helpers import REQUEST_TIMEOUT, TIMEOUT, create_namespace, objects, reset_cluster, run, wait_for
from test_logs import free_address, opsdeck

NOBODY = 65534
OWN_NAMESPACE = "chatcli-system"
GOOD, BAD = "1.4.0", "1.5.0"
KEYS = "- {key: operator-key, role: operator}\n- {key: viewer-key, role: viewer}"
FILES = {
    "api.py": """import sys, threading, time, traceback, urllib.request
from http.server import BaseHTTPRequestHandler, HTTPServer
from pricing import discount

COUPONS = {"/a": {"percent": 5}, "/b": {"percent": 10}, "/c": {"cents": 500}}

class Orders(BaseHTTPRequestHandler):
    def do_GET(self):
        try:
            discount(COUPONS[self.path], 1000)
            self.send_response(200)
        except Exception:
            print("ERROR the order has failed", traceback.format_exc(), sep="\\n", end="", file=sys.stderr)
            self.send_response(500)
        self.end_headers()

threading.Thread(target=HTTPServer(("127.0.0.1", 8080), Orders).serve_forever, daemon=True).start()
while True:
    for path in COUPONS:
        time.sleep(0.2)
        try:
            urllib.request.urlopen("http://127.0.0.1:8080" + path)
        except OSError:
            pass
""",
    "pricing.py": """def discount(coupon, subtotal):
    amount = coupon.get("cents") or subtotal * coupon["percent"] // 100
    return min(amount, 5000)
""",
    "report.py": """orders = []
print("INFO reading the orders")
print(sum(orders) / max(len(orders), 1))
""",
}
# Each commit of the bad release, with its file and the text that it replaces.
COMMITS = [
    ("Simplify coupon discounts", "pricing.py", 'coupon.get("cents") or ', ""),
    ("Simplify the average", "report.py", "max(len(orders), 1)", "len(orders)"),
    ("Explain the discount", "pricing.py", "def discount", "# All amounts are in cents.\ndef discount"),
]


class Gitea:
    def __init__(self, address, token):
        self.url = f"http://{address}/ana/shop"
        self.api, self.token = f"http://{address}/api/v1", token

    def call(self, method, path, body=None):
        headers = {"Authorization": f"token {self.token}"}
        response = requests.request(method, self.api + path, json=body, headers=headers, timeout=REQUEST_TIMEOUT)
        assert response.ok, response.text
        return response.json()

    def commit(self, message, name, text):
        path = f"/repos/ana/shop/contents/src/{name}"
        known = {file["name"]: file["sha"] for file in self.files()}
        body = {"message": message, "content": base64.b64encode(text.encode()).decode(), "sha": known.get(name)}
        return self.call("PUT" if name in known else "POST", path, body)["commit"]["sha"]

    def files(self):
        has_source = any(file["name"] == "src" for file in self.call("GET", "/repos/ana/shop/contents"))
        return self.call("GET", "/repos/ana/shop/contents/src") if has_source else []

    def tag(self, version):
        self.call("POST", "/repos/ana/shop/tags", {"tag_name": f"v{version}", "target": "main"})


def responds(url):
    try:
        return requests.get(url, timeout=REQUEST_TIMEOUT).ok
    except requests.ConnectionError:
        return False


@pytest.fixture(scope="module")
def gitea():
    with running_gitea(free_address()) as server:
        yield server


@contextmanager
def running_gitea(address):
    with tempfile.TemporaryDirectory() as home:
        host, port = address.split(":")
        Path(home, "app.ini").write_text(
            f"WORK_PATH = {home}\n[server]\nHTTP_ADDR = {host}\nHTTP_PORT = {port}\n"
            f"ROOT_URL = http://{address}/\nDISABLE_SSH = true\nOFFLINE_MODE = true\n[database]\nDB_TYPE = sqlite3\n"
            "[security]\nINSTALL_LOCK = true\n[cron.update_checker]\nENABLED = false\n"
        )
        # Gitea refuses to run as root, and the home directory of root is closed to other users.
        command = [shutil.copy(shutil.which("gitea"), home), "--config", f"{home}/app.ini"]
        run(f"chown --recursive {NOBODY}:{NOBODY} {home}")
        options = {"user": NOBODY, "group": NOBODY, "cwd": home, "env": os.environ | {"HOME": home}}
        subprocess.check_output([*command, "migrate"], **options)
        user = "--username ana --email ana@example.test --password ana-test-1234 --must-change-password=false"
        created = subprocess.check_output([*command, *f"admin user create {user} --access-token".split()], **options)
        with subprocess.Popen([*command, "web"], stdout=subprocess.DEVNULL, **options) as process:
            try:
                wait_for(lambda: responds(f"http://{address}/api/healthz"), True)
                server = Gitea(address, re.search(r"\b[0-9a-f]{40}\b", created.decode())[0])
                repository = {"name": "shop", "private": True, "auto_init": True, "default_branch": "main"}
                server.call("POST", "/user/repos", repository)
                yield server
            finally:
                process.kill()


def release_both_versions(gitea):
    """Returns the commits of the bad release by their titles. The pods get the code from a ConfigMap."""
    files, commits = dict(FILES), {}
    for name, text in files.items():
        gitea.commit(f"Add {name}", name, text)
    gitea.tag(GOOD)
    for title, name, old, new in COMMITS:
        files[name] = files[name].replace(old, new)
        commits[title] = gitea.commit(title, name, files[name])
    gitea.tag(BAD)
    versions = {GOOD: FILES, BAD: files}
    data = {f"{version}_{name}": text for version, texts in versions.items() for name, text in texts.items()}
    apply({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "code"}, "data": data})
    return commits


def apply(manifest):
    subprocess.run("kubectl -n shop apply -f -", shell=True, check=True, input=json.dumps(manifest), text=True)


def pod(program, **spec):
    items = [{"key": f"{version}_{name}", "path": f"{version}/{name}"} for version in (GOOD, BAD) for name in FILES]
    container = {
        "name": "app",
        "image": f"localhost/orders:{GOOD}",
        "command": ["sh", "-c", f"exec python3 -u /srv/$VERSION/{program}"],
        "volumeMounts": [{"name": "code", "mountPath": "/srv"}],
    }
    volumes = [{"name": "code", "configMap": {"name": "code", "items": items}}]
    spec |= {"containers": [container], "volumes": volumes, "terminationGracePeriodSeconds": 1}
    return {"metadata": {"labels": {"app": program[:-3]}, "annotations": {}}, "spec": spec}


def create_workloads(repository):
    metadata = {"annotations": {"opsdeck.io/repository": repository}}
    deployment = {"replicas": 2, "selector": {"matchLabels": {"app": "api"}}, "template": pod("api.py")}
    job = {"spec": {"backoffLimit": 0, "template": pod("report.py", restartPolicy="Never")}}
    for version, kind, name, spec in [
        ("apps/v1", "Deployment", "checkout", deployment),
        ("batch/v1", "CronJob", "report", {"schedule": "* * * * *", "jobTemplate": job}),
    ]:
        apply({"apiVersion": version, "kind": kind, "metadata": metadata | {"name": name}, "spec": spec})


class Server:
    def __init__(self, address):
        self.url = f"http://{address}"

    def get(self, path, key="operator-key"):
        return requests.get(self.url + path, headers={"X-API-Key": key}, timeout=REQUEST_TIMEOUT)

    def incident(self, workload):
        items = self.get(f"/api/v1/incidents?namespace=shop&resource={workload}").json().get("items") or []
        assert len(items) <= 1, items
        return items[0] if items else {}

    def part(self, workload, route, key="operator-key"):
        name = self.incident(workload).get("name")
        return self.get(f"/api/v1/incidents/{name}/{route}?namespace=shop", key).json().get("spec", {})

    def error(self, workload):
        return ((self.part(workload, "diagnosis").get("log") or {}).get("trace") or {}).get("error")

    def page(self, workload):
        browser = requests.Session()
        headers = {"X-API-Key": "operator-key", "Sec-Fetch-Site": "same-origin"}
        browser.post(f"{self.url}/api/v1/session", headers=headers, timeout=REQUEST_TIMEOUT)
        path = f"/incidents/shop/{self.incident(workload)['name']}?code=true"
        page = browser.get(self.url + path, timeout=REQUEST_TIMEOUT).text
        return html.unescape(re.sub(r"<[^>]*>", "", page[page.index("<main") : page.index("</main>")]))


@contextmanager
def serve(folder, gitea):
    address, grants = free_address(), json.dumps([{"namespaces": ["shop"], "url": gitea.url}])
    arguments = f"serve --kubeconfig {os.environ['KUBECONFIG']} --api-keys-file {folder}/keys --git-secrets git"
    variables = {"XDG_DATA_HOME": str(folder), "OPSDECK_SOURCE_CODE": grants, "OPSDECK_ISSUE_REPOSITORIES": grants}
    variables["OPSDECK_RATE_LIMIT_KEY"] = "100000"
    with opsdeck(f"{arguments} --listen {address} --metrics-listen 127.0.0.1:0", variables) as process:
        wait_for(lambda: responds(f"http://{address}/readyz"), True)
        yield Server(address)
        process.terminate()
        process.wait(TIMEOUT)


def pods(app):
    return [item["spec"]["containers"][0]["image"] for item in objects(f"pods -n shop --selector app={app}")]


def test_evidence_outlasts_pods_and_restart(gitea, tmp_path):
    reset_cluster()
    create_namespace("shop")
    run(f"{os.environ['OPSDECK_BIN']} crds | kubectl apply --server-side -f -")
    run(f"kubectl create namespace {OWN_NAMESPACE}")
    secret = f"git --from-literal url={gitea.url} --from-literal token={gitea.token}"
    run(f"kubectl -n {OWN_NAMESPACE} create secret generic {secret}")
    (tmp_path / "keys").write_text(KEYS)
    commits = release_both_versions(gitea)
    create_workloads(gitea.url)

    with serve(tmp_path, gitea) as server:
        wait_for(lambda: any(job["status"].get("succeeded") for job in objects("jobs -n shop")), True)
        run(f"kubectl -n shop set image deployment/checkout cronjob/report app=localhost/orders:{BAD}")
        wait_for(lambda: server.error("checkout"), "KeyError: 'percent'")
        run("kubectl -n shop rollout undo deployment/checkout")
        wait_for(lambda: server.error("report"), "ZeroDivisionError: division by zero")
        run('kubectl -n shop patch cronjob report --patch \'{"spec": {"schedule": "0 0 1 1 *"}}\'')
        run("kubectl -n shop delete pods --selector app=report")
        run("kubectl -n shop delete events --all")
        wait_for(lambda: pods("api"), [f"localhost/orders:{GOOD}"] * 2)
        known = {name: server.part(name, "diagnosis")["certainty"] for name in ["checkout", "report"]}
        assert known["checkout"] == "likely"

    with serve(tmp_path, gitea) as server:
        wait_for(lambda: server.incident("checkout").get("state"), "Resolved")
        for workload, place, title in [
            ("checkout", "src/pricing.py:3", "Simplify coupon discounts"),
            ("report", "src/report.py:3", "Simplify the average"),
        ]:
            diagnosis = server.part(workload, "diagnosis")
            assert (diagnosis["certainty"], diagnosis["log"]["podDeleted"]) == (known[workload], True)
            page, draft = server.page(workload), server.part(workload, "issue")["text"]
            assert place in page, page
            assert "no clues" not in page, page
            assert re.search(f"{commits[title][:7]} *{title}[0-9:]+ UTCChanged the failing line", page), page
            assert f"Commit {commits[title][:7]} by ana: {title} (changed {place})" in draft, draft
            assert "Traceback (most recent call last):" in draft, draft

        code = server.part("checkout", "code")
        assert all(gitea.call("GET", f"/repos/ana/shop/git/commits/{commit['id']}") for commit in code["commits"])
        assert (code["from"], code["to"], len(code["commits"])) == (GOOD, BAD, len(COMMITS))
        assert server.part("checkout", "code", "viewer-key") == {}
        # The lines before the error are the requests of other users.
        assert server.part("checkout", "diagnosis", "viewer-key")["log"]["lines"][0] == "ERROR the order has failed"
        assert '"GET /b HTTP/1.1" 200' in "".join(server.part("checkout", "diagnosis")["log"]["lines"])

        variables = f"OPSDECK_SERVER={server.url} OPSDECK_API_KEY=operator-key"
        assert f"{gitea.url}/issues/1" in run(f"{variables} {os.environ['OPSDECK_BIN']} issue checkout --yes")
        assert "src/pricing.py:3" in gitea.call("GET", "/repos/ana/shop/issues/1")["body"]
