"""An agent with the official MCP client proposes a fix, and a person approves it in a browser."""

import asyncio

import httpx2
import requests
from helpers import REQUEST_TIMEOUT, TIMEOUT, create_namespace, objects, run, wait_for
from mcp import Client
from mcp.client.streamable_http import streamable_http_client

NAMESPACE = "agent"


class Agent:
    def __init__(self, release):
        self.url = f"{release.url}/mcp"
        self.key = release.add_key("agent", "assistant")

    def call(self, tool, **arguments):
        return asyncio.run(self.call_tool(tool, {"namespace": NAMESPACE, **arguments}))

    async def call_tool(self, tool, arguments):
        async with (
            httpx2.AsyncClient(headers={"Authorization": f"Bearer {self.key}"}, timeout=TIMEOUT) as http,
            Client(streamable_http_client(self.url, http_client=http)) as client,
        ):
            result = await client.call_tool(tool, arguments)
        assert not result.is_error, result.content
        return result.structured_content


def break_workload():
    create_namespace(NAMESPACE)
    run(f"kubectl -n {NAMESPACE} apply --filename deploy/tests/shop.yaml --selector 'part in (config,recreate)'")
    run(f"kubectl -n {NAMESPACE} rollout status deployment/web")
    run(f"kubectl -n {NAMESPACE} set env deployment/web MODE=sandbox")


def test_fix_of_agent_is_approved_and_proven(release):
    agent = Agent(release)
    break_workload()

    wait_for(lambda: [problem["cause"] for problem in agent.call("list_problems")["problems"]], ["ApplicationCrash"])
    [found] = agent.call("list_problems")["problems"]
    assert found["object"] == f"Deployment {NAMESPACE}/web"
    problem = found["problem"]
    wait_for(lambda: "MODE set to sandbox" in str(agent.call("get_problem", problem=problem)), True)
    wait_for(lambda: "fatal: unknown mode sandbox" in str(agent.call("read_logs", problem=problem)["lines"]), True)

    reason = "The log names the new mode."
    fix = agent.call("propose_fix", problem=problem, reason=reason, actions=[{"type": "RollbackDeployment"}])
    assert fix["outcome"] == "waiting_for_approval", fix
    assert any(line.startswith("-") and "sandbox" in line for line in fix["diff"]), fix
    [request] = [item for item in objects(f"approvalrequests -n {NAMESPACE}") if fix["fix"] in item["spec"].values()]
    vote = f"{release.url}/api/v1/approvals/{request['metadata']['name']}/approve?namespace={NAMESPACE}"
    assert requests.post(vote, json={}, headers={"X-API-Key": agent.key}, timeout=REQUEST_TIMEOUT).status_code == 403
    assert agent.call("wait_for_fix", fix=fix["fix"], seconds=0)["outcome"] == "waiting_for_approval"

    script = "NODE_PATH=end2end/node_modules node deploy/tests/workloads/approve.cjs"
    assert reason in run(f"KEY={release.key} {script} '{fix['url']}'")

    def outcome():
        return agent.call("wait_for_fix", fix=fix["fix"])["outcome"]

    wait_for(lambda: outcome() in ("waiting_for_approval", "in_progress"), False)
    assert outcome() == "proven"
    assert "sandbox" not in run(f"kubectl -n {NAMESPACE} set env deployment/web --list")
    assert objects(f"deployments -n {NAMESPACE}")[0]["status"]["readyReplicas"] == 1
