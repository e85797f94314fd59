"""Runs the commands of docs/tutorial on a real node, and compares their output with the pages.

The images of the node take the place of those in a registry, and a local server that of Slack.
"""

import os
import re
import subprocess
from contextlib import contextmanager
from pathlib import Path

import pytest
from helpers import IMAGE, Browser, objects, reset_cluster, run, wait_for
from terminal import Terminal

PUBLIC_URL = "http://localhost:8090"
WEBHOOK_URL = "https://hooks.slack.com/services/YOUR/WEBHOOK"
IMAGES = {"busybox:1.37": "localhost/busybox:1", "registry.example.com/opsdeck": IMAGE}


def code_blocks(page):
    text = Path("docs/tutorial", page).read_text()
    for documented, local in IMAGES.items():
        text = text.replace(documented, local)
    return re.findall(r"^```\w+\n(.*?)\n```", text, re.DOTALL | re.MULTILINE)


def run_block(block):
    return run(f"set -e\n{block}")


def missing_lines(documented, output):
    """Returns the documented lines that the output lacks. Times may differ, and … is any text."""
    patterns = {
        line: re.sub(r"\d\d:\d\d:\d\d|\d+ s ago|…", ".*", re.escape(line.strip()).replace("\\ ", " "))
        for line in documented.splitlines()
    }
    return [line for line, pattern in patterns.items() if not re.search(pattern, output)]


def web_server():
    """Returns the configured port and the number of ready replicas."""
    [deployment] = objects("deployments --namespace shop")
    [container] = deployment["spec"]["template"]["spec"]["containers"]
    return container["env"][0]["value"], deployment["status"].get("readyReplicas", 0)


@contextmanager
def port_forward(command):
    with subprocess.Popen(command.split(), stdout=subprocess.PIPE, text=True) as process:
        try:
            assert "Forwarding from" in process.stdout.readline()
            yield
        finally:
            process.terminate()


@pytest.fixture(scope="module")
def shop():
    """Starts the web server in an empty cluster, and returns the other blocks of the first page."""
    reset_cluster()
    start, *blocks = code_blocks("first-fix.md")
    run_block(start)
    return blocks


@pytest.fixture(autouse=True)
def binary_in_path(tmp_path, monkeypatch):
    (tmp_path / "opsdeck").symlink_to(Path(os.environ["OPSDECK_BIN"]).resolve())
    monkeypatch.setenv("PATH", str(tmp_path), prepend=os.pathsep)


def test_first_tutorial_repairs_web_server(shop):
    break_it, diagnose, diagnosis, fix, dialog = shop

    run_block(break_it)
    wait_for(lambda: missing_lines(diagnosis, subprocess.getoutput(diagnose)), [])

    terminal = Terminal(["sh", "-c", fix])
    terminal.answer("[y/N]", "y\n")
    status, output = terminal.wait()
    assert (status, missing_lines(dialog, output)) == (0, []), output
    assert web_server() == ("8080", 1)


@pytest.mark.usefixtures("shop")
def test_team_tutorial_reports_and_repairs_incident(slack):
    _build_image, install, forward, check, create_key, break_it, remove = code_blocks("team.md")
    # The stand-in has a private address, and the default soak time is two minutes.
    test_values = f"notifications.allowedNetworks[0]={slack.ip},remediation.soakTime=5s"
    assert WEBHOOK_URL in install
    run_block(install.replace(WEBHOOK_URL, slack.url).replace("--wait", f"--wait --set '{test_values}'"))

    def is_sent(*texts):
        return any(all(text in message for text in texts) for message in slack.messages)

    with port_forward(forward):
        connect = check.rpartition("\n")[0]

        def has_started():
            """A pod is ready before its first diagnosis, and before the API server serves the new kinds."""
            status, output = subprocess.getstatusoutput(f"{connect}\nopsdeck doctor")
            return status == 0 and "Its namespaces exist" in output

        wait_for(has_started, True)
        assert "A critical incident would reach payments-slack." in run_block(check)
        assert is_sent("staging")
        browser = Browser(PUBLIC_URL, run_block(f"{connect}\n{create_key}").strip())

        def call(method, path, **options):
            return browser.request(method, f"/api/v1{path}?namespace=shop", **options).json()

        run_block(break_it)
        wait_for(lambda: is_sent("staging", "Roll back Deployment web", f"{PUBLIC_URL}/"), True)

        [incident] = call("GET", "/incidents")["items"]
        fixes = f"/incidents/{incident['name']}/fixes"
        wait_for(lambda: [fix["state"] for fix in call("GET", fixes)["spec"]["items"]], ["WaitingForApproval"])
        approval = call("GET", fixes)["spec"]["items"][0]["approval"]
        vote = {"planHash": approval["planHash"]}
        call("POST", f"/approvals/{approval['name']}/approve", json=vote)

        wait_for(lambda: is_sent("Incident resolved"), True)
        assert web_server() == ("8080", 1)
        wait_for(lambda: len(objects("postmortems --namespace shop")), 1)

    run_block(remove)
