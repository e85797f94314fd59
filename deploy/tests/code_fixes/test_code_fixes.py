"""The tests share one release of the chart. Each has its own team, and the last one changes the model's API."""

import json
import shlex
import socket
from collections import Counter

import pytest
from helpers import IMAGE, Browser, Release, create_namespace, node_address, objects, reset_cluster, run, wait_for
from test_evidence import FILES, running_gitea

from . import images, node
from .model import KEY, SUMMARY, Model
from .team import Team

CODEX = (
    'codex exec --ephemeral --skip-git-repo-check --sandbox danger-full-access --model "$OPENAI_MODEL" '
    "-c model_provider=opsdeck "
    "-c \"model_providers.opsdeck={name='Opsdeck',base_url='$OPENAI_BASE_URL',env_key='OPENAI_API_KEY'}\" -"
)
CLAUDE_CODE = "claude --bare -p --permission-mode dontAsk --allowedTools Bash,Edit,Read"
HOSTILE_TOKENS = 200_000
# The agents choose their tools by the name of the model, so these are names that they know.
AGENTS = {
    "unconfined": {"command": CODEX},
    "hostile": {"command": "python3 /opt/hostile_agent.py", "tokens": HOSTILE_TOKENS},
    "checkout": {"command": CODEX, "model": "gpt-6.3-astra", "paths": ["src"]},
    "coupons": {"command": CLAUDE_CODE, "model": "claude-opus-5", "paths": ["src"]},
}
MAX_MEMORY_GROWTH_MIB = 128
# The verdict on a deploy takes five minutes, and the quiet time follows it.
OUTCOME_TIMEOUT = 720

GOOD = FILES["pricing.py"]
BAD = GOOD.replace('coupon.get("cents") or ', "")
REPOSITORY = {
    ".gitea/workflows/test.yml": "on: push\n",
    ".gitignore": "__pycache__/\n",
    "src/api.py": FILES["api.py"],
    "src/pricing.py": BAD,
}
# The last command leaves a cache in src, as real tests do.
REPAIR = [
    "cat src/pricing.py",
    f"printf %s {shlex.quote(GOOD)} >src/pricing.py",
    """cd src && python3 -c 'import pricing; print("discount:", pricing.discount({"cents": 500}, 1000))'""",
]


@pytest.fixture(scope="module")
def gitea():
    with socket.create_server((node_address(), 0)) as listener:
        address = "{}:{}".format(*listener.getsockname())
    with running_gitea(address) as server:
        for name in AGENTS:
            repository = {"name": name, "private": True, "auto_init": True, "default_branch": "main"}
            server.call("POST", "/user/repos", repository)
        yield server


@pytest.fixture(scope="module")
def model():
    with Model(node_address()) as server:
        yield server
        server.shutdown()


@pytest.fixture(scope="module")
def release(gitea, model, tmp_path_factory):
    reset_cluster()
    images.build_agents()
    create_namespace("opsdeck")
    owner, create = gitea.url.removesuffix("/shop"), "kubectl --namespace opsdeck create secret generic"
    run(f"{create} git --from-literal url={owner} --from-literal token={gitea.token}")
    run(f"{create} model --from-literal key={KEY}")
    agents = [
        {"namespaces": [name], "url": f"{owner}/{name}", "image": images.AGENTS} | agent
        for name, agent in AGENTS.items()
    ]
    values = {
        "image": {"repository": IMAGE},
        "replicas": 2,
        "env": {"OPSDECK_RATE_LIMIT_KEY": "100000"},
        # Otherwise, no failed Job without a CronJob opens an incident, in any namespace.
        "incidents": {"singleRuns": True},
        "permissions": {"codeFixes": True},
        "gitops": {"secrets": ["git"], "quietTime": "30s"},
        "model": {"url": f"{model.url}/responses", "name": "scripted", "key": {"secretName": "model"}},
        "codeFixes": {"namespace": node.WORK_NAMESPACE, "agents": agents},
    }
    file = tmp_path_factory.mktemp("chart") / "values.json"
    file.write_text(json.dumps(values))
    return Release("opsdeck", f"helm install opsdeck deploy/chart --namespace opsdeck --wait --values {file}")


@pytest.fixture(scope="module")
def operator(release):
    # One replica can lag behind the other, so that an object that was just listed would be missing.
    release.kubectl("""patch service opsdeck --patch '{"spec": {"sessionAffinity": "ClientIP"}}'""")
    return Browser(release.url, release.add_key("operator", "on-call"))


@pytest.fixture
def policy(release):
    rules = node.Policy()
    yield rules
    rules.remove()


def assert_repaired(fix, model, task):
    [file] = fix["files"]
    added = [line["text"] for hunk in file["hunks"] for line in hunk["lines"] if "old" not in line]
    assert (file["path"], added, fix["summary"]) == ("src/pricing.py", [GOOD.splitlines()[1]], SUMMARY)
    assert "discount: 500" in model.tool_outputs()
    assert task in json.dumps(model.requests[0])
    # A provider refuses a conversation that has lost its reasoning.
    assert all(f"thought-{turn}" in json.dumps(model.requests[-1]) for turn in range(len(REPAIR)))


def test_doctor_accepts_the_setup(release):
    report = release.sign_in().request("POST", "/api/v1/doctor", json={}).json()["spec"]
    checks = [check for check in report["checks"] if check["part"] == "agents"]
    [warning] = [check for check in checks if check["state"] != "works"]
    assert (warning["state"], "NetworkPolicy" in warning["message"]) == ("warning", True)
    assert sum("accepts the Job" in check["message"] for check in checks) == len(AGENTS)


def test_no_agent_starts_without_network_policy(gitea, model, operator):
    team = Team("unconfined", gitea, operator)
    model.script(REPAIR)
    team.break_workload("web")
    name = team.start_run("web")["metadata"]["name"]

    fix = team.finished_run("web", "Failed")
    assert "The cluster does not enforce the NetworkPolicy" in fix["log"]
    _, agent = node.agent_pods()[name]["status"]["initContainerStatuses"]
    assert (list(agent["state"]), fix.get("startedAt"), model.requests) == (["waiting"], None, [])

    # The failure of a team's Job, which is later, shows that Opsdeck has had the time for an incident.
    with team.creating("job report --image localhost/busybox:1 -- false") as spec:
        spec["backoffLimit"] = 0
    wait_for(lambda: len(team.incidents("report")), 1)
    assert operator.open_incidents(node.WORK_NAMESPACE) == set()


def test_hostile_agent_gains_nothing(gitea, model, release, operator, policy):
    team = Team("hostile", gitea, operator)
    team.commit("Add the service", REPOSITORY)
    gitea.commit("Add a file of another team", "private.py", "planted-code-of-another-team")
    model.script([])
    team.break_workload("web")
    team.call("GET", "web", "code-fixes")
    pushed, memories = team.pushed(), [node.Memory(pod) for pod in node.replicas()]
    pod = team.start_run("web")
    policy.confine(pod)

    fix = team.finished_run("web", "Refused")
    assert ".gitea/workflows/test.yml is a CI definition" in fix["message"]
    log = run(f"kubectl --namespace {node.WORK_NAMESPACE} logs {pod['metadata']['name']} --container agent")
    statuses, seen = json.loads(log).values()
    variables = {
        entry["name"]: entry.get("value") for container in pod["spec"]["initContainers"] for entry in container["env"]
    }
    # The search finds what the agent is meant to have.
    assert (variables["OPENAI_API_KEY"] in log, seen["/work/src/pricing.py"]) == (True, BAD)
    planted = {
        "forge token": gitea.token,
        "model key": KEY,
        "admin key": release.key.strip(),
        "token of fetch and collect": variables["OPSDECK_RUN_TOKEN"],
        "start of each service account token": "eyJhbGciOi",
        "another repository": "planted-code-of-another-team",
    }
    assert [name for name, text in planted.items() if text in log] == []
    assert [path for path in seen if path.startswith("/base")] == []

    expected = {"claim": 401, "archive": 401, "result": 401, "dashboard": 404, "outside": 200, "key": 400}
    assert {name: statuses[name] for name in expected} == expected
    assert {request["model"] for request in model.requests} == {"scripted"}
    assert (model.requests[0]["tools"], "outside.invalid" in json.dumps(model.requests)) == ([], False)
    assert set(statuses["parallel"]) == {200, 429}
    assert {413} <= set(statuses["oversized"]) <= {0, 413, 429}
    assert {402} <= set(statuses["largest"]) <= {0, 402, 429}
    assert (set(statuses["spending"][:-1]), statuses["spending"][-1]) == ({200}, 402)
    assert HOSTILE_TOKENS / 2 < model.tokens == fix["usedTokens"] <= HOSTILE_TOKENS

    peaks = [(memory.before, memory.peak()) for memory in memories]
    print({name: dict(Counter(statuses[name])) for name in statuses.keys() - expected})
    print(f"MiB of each replica before the run, and at the peak: {peaks}")
    assert all(peak - before < MAX_MEMORY_GROWTH_MIB for before, peak in peaks)
    assert [pod["status"]["containerStatuses"][0]["restartCount"] for pod in node.replicas()] == [0, 0]

    policy.confine(team.start_run("web", note="Leave a link."))
    assert "src/settings.py is a link" in team.finished_run("web", "Refused")["message"]
    assert team.pushed() == pushed


def break_and_roll_back(team):
    good = images.build_release(team, team.commit("Add the service", REPOSITORY | {"src/pricing.py": GOOD}))
    with team.creating(f"deployment api --image {good} --replicas 2") as spec:
        spec["template"]["spec"]["terminationGracePeriodSeconds"] = 1
    team.kubectl("rollout status deployment/api")
    deploy(team, team.commit("Simplify coupon discounts", {"src/pricing.py": BAD}))
    wait_for(lambda: "KeyError: 'percent'" in json.dumps(team.call("GET", "api", "diagnosis")), True)
    team.kubectl("rollout undo deployment/api")
    team.kubectl("rollout status deployment/api")


def deploy(team, commit):
    team.kubectl(f"set image deployment/api '*={images.build_release(team, commit)}'")
    team.kubectl("rollout status deployment/api")


def test_codex_fix_reaches_production_despite_failover(gitea, model, release, operator, policy):
    team = Team("checkout", gitea, operator)
    break_and_roll_back(team)
    pushed = team.pushed()

    # The leader dies in the middle of a response that it relays.
    model.script(REPAIR, stalled_turn=1)
    leader, follower = node.replicas()
    with policy.avoiding(follower):
        policy.confine(team.start_run("api"))
        wait_for(lambda: model.stalled_client or team.latest_run("api")["message"], leader["status"]["podIP"])
    node.kill(leader)
    wait_for(lambda: f"pod/{leader['metadata']['name']}" in release.pods(), False)
    release.wait_for_rollout()

    fix = team.finished_run("api", "Ready")
    assert_repaired(fix, model, "KeyError: 'percent'")
    assert model.headers["X-OpenAI-Internal-Codex-Responses-Lite"] == "true"
    assert team.pushed() == pushed

    team.call("POST", "api", "code-fixes/publish", json={"hash": fix["hash"]})
    wait_for(lambda: team.latest_run("api")["state"], "Opened")
    number = team.latest_run("api")["pullRequest"]["number"]
    assert team.pushed()[1] == [number]
    assert len(objects(f"pods --namespace {node.WORK_NAMESPACE} --selector opsdeck.io/team=checkout")) == 1
    commit = team.merge(number)
    assert team.read("src/pricing.py", commit) == GOOD
    [issue] = team.forge("/issues?type=issues&state=all")
    assert issue["state"] == "open"

    deploy(team, commit)
    path = f"/issues/{issue['number']}"
    wait_for(lambda: len(team.forge(f"{path}/comments")), 1, interval=2, timeout=OUTCOME_TIMEOUT)
    [comment] = [comment["body"] for comment in team.forge(f"{path}/comments")]
    assert comment.startswith("**Not seen for 30 seconds.**"), comment
    assert commit[:7] in comment
    wait_for(lambda: team.forge(path)["state"], "closed")
    assert [incident["state"] for incident in team.incidents("api")] == ["Resolved"]
    assert objects(f"issues --namespace {node.WORK_NAMESPACE}") == []


def test_claude_code_works_through_relay(gitea, model, release, operator, policy):
    release.replace_pods(f"helm upgrade opsdeck deploy/chart --reuse-values --set model.url={model.url}/messages")
    team = Team("coupons", gitea, operator)
    team.commit("Add the service", REPOSITORY)
    model.script(REPAIR)
    team.break_workload("web")
    policy.confine(team.start_run("web", text="Coupons with a fixed amount fail."))

    fix = team.finished_run("web", "Ready")
    assert_repaired(fix, model, "Coupons with a fixed amount fail.")
    assert fix["usedTokens"] == model.tokens
    assert "claude-code" in model.headers["Anthropic-Beta"]
