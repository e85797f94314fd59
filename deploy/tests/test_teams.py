"""Two teams from the chart value `teams`, of which one breaks the other: `make test-node ARGS='-k test_teams'`.

The tests follow one outage. The teams are strangers at first, and then colleagues.
"""

import json
import re
import subprocess
from contextlib import ExitStack
from pathlib import Path

import pytest
import requests
from helpers import (
    IMAGE,
    REQUEST_TIMEOUT,
    Receiver,
    Release,
    create_namespace,
    node_address,
    objects,
    reset_cluster,
    run,
    wait_for,
)
from test_evidence import running_gitea
from test_logs import free_address
from timeline.stand_ins import Pager

NAMESPACES = {"payments": "shop", "search": "search"}
# The names that each team's own objects and logs do not have.
FOREIGN_NAMES = {"payments": r"indexer|unknown mode|search-(slack|pager)", "search": r"checkout|\bshop\b|payments"}
UPGRADE = "helm upgrade opsdeck deploy/chart --reset-then-reuse-values"


class Site:
    """Opsdeck with a Slack channel and a pager for each team, and a pager that all share."""

    def __init__(self, stack, values_file):
        self.stack, self.chats, self.pagers = stack, {}, {}
        for name in ["opsdeck", *NAMESPACES.values()]:
            create_namespace(name)
        port = int(free_address().split(":")[1])
        self.gitea = stack.enter_context(running_gitea(f"{node_address()}:{port}"))
        create_secret("git", url=self.gitea.url, token=self.gitea.token)
        teams = {
            team: {"namespaces": [namespace, f"{namespace}-*"], "slack": self.chat(team), "pager": self.pager(team)}
            for team, namespace in NAMESPACES.items()
        }
        teams["payments"]["repository"] = self.gitea.url
        teams["search"]["fixes"] = ["search"]
        values = {
            "image": {"repository": IMAGE},
            "replicas": 1,
            "gitops": {"secrets": ["git"], "ports": [port]},
            "notifications": {"pager": self.pager("shared"), "allowedNetworks": [node_address()]},
            "teams": teams,
        }
        values_file.write_text(json.dumps(values))
        self.release = Release("opsdeck", f"helm install opsdeck deploy/chart -n opsdeck --wait -f {values_file}")

    def chat(self, team):
        self.chats[team] = self.stack.enter_context(Receiver())
        self.stack.callback(self.chats[team].shutdown)
        create_secret(f"slack-{team}", webhook_url=self.chats[team].url)
        return {"secretName": f"slack-{team}"}

    def pager(self, team):
        self.pagers[team] = self.stack.enter_context(Pager())
        create_secret(f"pager-{team}", routing_key="0" * 32, base_url=self.pagers[team].url)
        return {"secretName": f"pager-{team}"}

    def upgrade(self, values):
        self.release.replace_pods(f"{UPGRADE} --set '{values}'")
        wait_for(self.release.is_reachable, True)

    def opsdeck(self, arguments):
        """Runs a command as the admin, and returns its output whatever its exit code is."""
        command = f'OPSDECK_API_KEY={self.release.key} "$OPSDECK_BIN" {arguments} --server {self.release.url}'
        return subprocess.run(command, shell=True, capture_output=True, text=True, check=False)

    def checks(self, team, flags=""):
        report = json.loads(self.opsdeck(f"doctor --output json {flags}").stdout)
        own = [check for check in report["checks"] if (check["part"], check["name"]) == ("teams", team)]
        return {check["message"]: check["state"] for check in own}

    def member(self, name, team):
        created = self.opsdeck(f"keys create --name {name} --team {team}")
        assert created.returncode == 0, created.stderr
        assert "one vote" in created.stderr
        return Member(self.release.url, created.stdout.strip())

    def actions(self, pager):
        """Returns what the pager has got since it was last cleared."""
        return {message["event_action"] for message in self.pagers[pager].messages}


class Member:
    def __init__(self, url, key):
        self.url, self.headers = f"{url}/api/v1", {"X-API-Key": key}

    def send(self, method, path, **options):
        return requests.request(method, self.url + path, headers=self.headers, timeout=REQUEST_TIMEOUT, **options)

    def open_incidents(self):
        items = self.send("GET", "/incidents").json()["items"] or []
        return [item for item in items if item["state"] != "Resolved"]

    def on(self, incident, method, part, **options):
        return self.send(method, f"/incidents/{incident['name']}{part}?namespace={incident['namespace']}", **options)

    def reads(self):
        """Returns all that the member can read about incidents."""
        texts = [self.send("GET", path).text for path in ["/incidents", "/postmortems", "/notifications/channels"]]
        parts = ["", "/diagnosis", "/members", "/events", "/why", "/notifications", "/fixes"]
        for incident in json.loads(texts[0])["items"]:
            responses = [self.on(incident, "GET", part) for part in parts]
            assert responses[0].ok, responses[0].text
            texts += [response.text for response in responses]
        return texts


def create_secret(name, **entries):
    literals = " ".join(f"--from-literal {key}={value}" for key, value in entries.items())
    run(f"kubectl --namespace opsdeck create secret generic {name} {literals}")


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    reset_cluster()
    with ExitStack() as stack:
        yield Site(stack, tmp_path_factory.mktemp("teams") / "values.yaml")


@pytest.fixture(scope="module")
def outage(site):
    """Breaks the catalog, and returns its incident when that has paged both teams."""
    manifest = Path("deploy/tests/teams.yaml").read_text()
    run(f"kubectl apply --selector part=cause --filename - <<'END'\n{manifest}END")
    run("kubectl --namespace search rollout status deployment/indexer")
    [service] = objects("services --namespace search")
    manifest = manifest.replace("CATALOG_IP", service["spec"]["clusterIP"])
    run(f"kubectl apply --selector part=client --filename - <<'END'\n{manifest}END")
    run("kubectl --namespace shop rollout status deployment/checkout")
    admin = Member(site.release.url, site.release.key)
    for pager in site.pagers.values():
        pager.messages.clear()

    run("kubectl --namespace search set env deployment/indexer MODE=offline")

    def members():
        incidents = admin.open_incidents()
        return len(incidents) == 1 and "checkout" in admin.on(incidents[0], "GET", "/members").text

    wait_for(members, True)
    wait_for(lambda: ["trigger" in site.actions(pager) for pager in site.pagers], [True] * len(site.pagers))
    return admin.open_incidents()[0]


def test_doctor_proves_each_part(site):
    wait_for(lambda: "No namespace matches shop-*." in site.checks("payments"), True)
    assert site.checks("payments", "--send-messages") == {
        "No namespace matches shop-*.": "warning",
        "A critical incident would reach pager, payments-pager, payments-slack.": "works",
        f"The repository {site.gitea.url} answers.": "works",
    }


def test_third_team_takes_one_upgrade(site):
    entry = "teams.mail.namespaces={mail},teams.mail.slack.secretName=slack-mail"
    refusal = subprocess.getoutput(f"{UPGRADE} --namespace opsdeck --set '{entry.replace('slack.', 'slak.')}'")
    assert re.search("teams.mail.*slak", refusal), refusal

    site.upgrade(entry)
    wait_for(lambda: site.checks("mail").get("The namespace mail does not exist."), "failed")
    create_namespace("mail")
    broken = "A critical incident would not reach mail-slack. See Notifications for the reason."
    wait_for(lambda: site.checks("mail").get(broken), "failed")
    site.chat("mail")
    wait_for(lambda: broken in site.checks("mail"), False)
    assert set(site.checks("mail", "--send-messages").values()) == {"works"}

    site.member("max", "mail")
    rule = {"name": "two", "mode": "quorum", "requiredApprovers": 2, "match": {}}
    policy = {"apiVersion": "platform.chatcli.io/v1alpha1", "kind": "ApprovalPolicy", "metadata": {"name": "changes"}}
    run(f"echo '{json.dumps(policy | {'spec': {'enabled': True, 'rules': [rule]}})}' | kubectl -n mail apply -f -")
    wait_for(lambda: [state for text, state in site.checks("mail").items() if "have one vote" in text], ["failed"])


def test_strangers_see_no_foreign_name(site, outage):
    members = {team: site.member(f"stranger-{team}", team) for team in NAMESPACES}
    wait_for(lambda: "catalog.search.svc" in "".join(members["payments"].reads()), True)
    assert members["payments"].on(outage, "GET", "").status_code in {403, 404}
    for team, workload in [("payments", "checkout"), ("search", "indexer")]:
        wait_for(lambda team=team, workload=workload: workload in "".join(site.chats[team].messages), True)

    result = members["search"].on(outage, "POST", "/acknowledge", json={}).json()["spec"]["result"]
    assert "keeps ringing" in result["message"]
    wait_for(lambda: "acknowledge" in site.actions("search"), True)

    for team, names in FOREIGN_NAMES.items():
        texts = [*members[team].reads(), *site.chats[team].messages, json.dumps(site.pagers[team].messages)]
        texts += [json.dumps(result)] if team == "search" else []
        assert [text for text in texts if re.search(names, text)] == []


def test_colleagues_work_in_one_incident(site, outage):
    site.upgrade("teams.payments.seesOtherTeams=true,teams.search.seesOtherTeams=true")
    affected, owner = site.member("mira", "payments"), site.member("sam", "search")
    for member in [affected, owner]:
        wait_for(lambda member=member: [it["name"] for it in member.open_incidents()], [outage["name"]])
    assert affected.on(outage, "POST", "/comment", json={"text": "Who is on it?"}).ok
    assert "Who is on it?" in owner.on(outage, "GET", "/events").text
    assert affected.on(outage, "POST", "/resolve", json={}).status_code == 403

    assert affected.on(outage, "POST", "/acknowledge", json={}).ok
    wait_for(lambda: "acknowledge" in site.actions("payments"), True)
    assert site.pagers["shared"].ringing()
    assert owner.on(outage, "POST", "/acknowledge", json={}).ok
    wait_for(site.pagers["shared"].ringing, set())
    assert "acknowledge" in site.actions("shared")
