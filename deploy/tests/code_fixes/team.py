"""A team with a namespace and a repository of the same name, and its operator."""

import base64
import json
from contextlib import contextmanager

import requests
from helpers import REQUEST_TIMEOUT, create_namespace, run, wait_for

from .node import agent_pods

IN_PROGRESS = ("Requested", "Working", "Publishing")


class Team:
    def __init__(self, name, gitea, operator):
        self.name, self.gitea, self.operator = name, gitea, operator
        self.repository = f"/repos/ana/{name}"
        create_namespace(name)

    def kubectl(self, arguments):
        return run(f"kubectl --namespace {self.name} {arguments}")

    @contextmanager
    def creating(self, arguments):
        """Yields the spec of `kubectl create`, and creates the object with the changes."""
        manifest = json.loads(self.kubectl(f"create --dry-run=client --output json {arguments}"))
        yield manifest["spec"]
        self.kubectl(f"create --filename - <<END\n{json.dumps(manifest)}\nEND")

    def forge(self, path):
        return self.gitea.call("GET", self.repository + path)

    def commit(self, message, files):
        known = {entry["path"]: entry["sha"] for entry in self.forge("/git/trees/main?recursive=true")["tree"]}
        changes = [
            {"operation": "update" if path in known else "create", "path": path, "sha": known.get(path)}
            | {"content": base64.b64encode(text.encode()).decode()}
            for path, text in files.items()
        ]
        body = {"message": message, "files": changes}
        return self.gitea.call("POST", f"{self.repository}/contents", body)["commit"]["sha"]

    def read(self, path, commit):
        return base64.b64decode(self.forge(f"/contents/{path}?ref={commit}")["content"]).decode()

    def pushed(self):
        """Returns the branches with their commits, and the pull requests."""
        branches = {branch["name"]: branch["commit"]["id"] for branch in self.forge("/branches")}
        return branches, [pull["number"] for pull in self.forge("/pulls?state=all")]

    def merge(self, number):
        url = f"{self.gitea.api}{self.repository}/pulls/{number}/merge"
        options = {"headers": {"Authorization": f"token {self.gitea.token}"}, "timeout": REQUEST_TIMEOUT}
        # Gitea refuses until it has checked the branch for conflicts.
        wait_for(lambda: requests.post(url, json={"Do": "squash"}, **options).status_code, 200)
        return self.forge(f"/pulls/{number}")["merge_commit_sha"]

    def incidents(self, workload):
        path = f"/api/v1/incidents?namespace={self.name}&resource={workload}"
        return self.operator.request("GET", path).json().get("items") or []

    def call(self, method, workload, route, **options):
        wait_for(lambda: len(self.incidents(workload)), 1)
        [incident] = self.incidents(workload)
        path = f"/api/v1/incidents/{incident['name']}/{route}?namespace={self.name}"
        return self.operator.request(method, path, **options).json()["spec"]

    def break_workload(self, workload):
        """Causes an incident in the quickest way. With one image, all teams would share one incident."""
        with self.creating(f"deployment {workload} --image localhost/{self.name}:missing") as spec:
            spec["template"]["spec"]["containers"][0]["imagePullPolicy"] = "Never"

    def start_run(self, workload, **body):
        """Returns the pod of the run, as soon as it has an address."""
        earlier = agent_pods().keys()
        self.call("POST", workload, "code-fixes", json=body)
        wait_for(lambda: bool(agent_pods().keys() - earlier) or self.latest_run(workload)["message"], True)
        [pod] = [pod for name, pod in agent_pods().items() if name not in earlier]
        return pod

    def latest_run(self, workload):
        wait_for(lambda: bool(self.call("GET", workload, "code-fixes")["items"]), True)
        return self.call("GET", workload, "code-fixes")["items"][0]

    def finished_run(self, workload, state):
        wait_for(lambda: self.latest_run(workload)["state"] in IN_PROGRESS, False)
        fix = self.latest_run(workload)
        assert fix["state"] == state, (fix["state"], fix["message"], fix.get("log"))
        return fix
