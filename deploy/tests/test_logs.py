"""Tests the gaps of logs with the real kubelet: `make test-node ARGS='-k test_logs'`."""

import os
import shlex
import socket
import subprocess
from contextlib import contextmanager

import pytest
import requests
from helpers import REQUEST_TIMEOUT, TIMEOUT, create_namespace, run, wait_for

KEY = "reader"
PROGRAMS = {
    # The runtime stores the last line in three pieces.
    "long": "seq 600; sleep 2; echo ERROR first failure; seq 6000; seq -s ' ' 9000",
    # The kubelet rotates a log of 10 MiB within ten seconds.
    "rotated": 'yes "$(seq -s " " 300)" | head -n 11000; sleep 12; while sleep 1; do echo INFO tick; done',
    "crash": "echo INFO started; until [ -e /tmp/crash ]; do sleep 0.1; done; echo 'panic: no shards'; exit 2",
}


@contextmanager
def opsdeck(arguments, variables, **options):
    command = [os.environ["OPSDECK_BIN"], *arguments.split()]
    with subprocess.Popen(command, env=os.environ | variables, **options) as process:
        try:
            yield process
        finally:
            process.kill()


def free_address():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return f"127.0.0.1:{listener.getsockname()[1]}"


def read(server, workload, **query):
    url = f"{server}/api/v1/workloads/{workload}/logs?namespace=logs"
    try:
        response = requests.get(url, params=query, headers={"X-API-Key": KEY}, timeout=REQUEST_TIMEOUT)
    except requests.ConnectionError:
        return {}
    return response.json().get("spec", {})


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    create_namespace("logs")
    for name, program in PROGRAMS.items():
        script = shlex.quote(f"{program}; exec sleep 3600")
        run(f"kubectl -n logs create deployment {name} --image localhost/busybox:1 -- sh -c {script}")
    run(f"kubectl -n logs wait deployments --all --for condition=Available --timeout {TIMEOUT}s")
    folder, address = tmp_path_factory.mktemp("logs"), free_address()
    (folder / "keys").write_text(f"- {{key: {KEY}, role: operator}}")
    arguments = f"serve --workload-logs --kubeconfig {os.environ['KUBECONFIG']} --api-keys-file {folder}/keys"
    with opsdeck(f"{arguments} --listen {address} --metrics-listen 127.0.0.1:0", {"XDG_DATA_HOME": str(folder)}):
        url = f"http://{address}"
        wait_for(lambda: read(url, "long", search="8999 9000").get("total"), 1)
        yield url
    run("kubectl delete namespace logs --wait=false")


def test_long_line_hides_no_earlier_lines(server):
    assert read(server, "long")["completeSince"]
    lines = run("kubectl -n logs logs deployment/long --timestamps").splitlines()
    assert read(server, "long", until=lines[599].split()[0])["total"] == 600


def test_search_reaches_start_of_failure(server):
    found = read(server, "long", level="error")
    assert [record["text"] for record in found["records"]] == ["first failure"]
    assert found["completeSince"] is None


def test_follow_prints_panic_and_restart(server, tmp_path):
    path, variables = tmp_path / "output", {"OPSDECK_SERVER": server, "OPSDECK_API_KEY": KEY}
    with path.open("w") as file, opsdeck("logs crash -n logs --follow", variables, stdout=file, stderr=file):
        wait_for(lambda: "INFO started" in path.read_text(), True)
        # The end of the container can interrupt the command.
        run("kubectl -n logs exec deployment/crash -- touch /tmp/crash || true")
        texts = ["INFO started", "no shards", "terminated with exit code 2"]
        wait_for(lambda: [path.read_text().count(text) for text in texts], [2, 1, 1])


def test_previous_container_has_its_own_log(server):
    # The containers of a pod share /dev/shm, so the file outlasts the first one.
    first = "touch /dev/shm/crashed; echo ERROR first run; exit 1"
    script = shlex.quote(f"[ -e /dev/shm/crashed ] || {{ {first}; }}; echo ERROR second run; exec sleep 3600")
    run(f"kubectl -n logs create deployment restarted --image localhost/busybox:1 -- sh -c {script}")

    def texts():
        records = read(server, "restarted", previous="true").get("records", [])
        return [record["text"] for record in records]

    wait_for(texts, ["first run"])
    wait_for(lambda: read(server, "restarted", search="second run").get("total"), 1)


def test_rotation_is_marked(server):
    wait_for(lambda: run("kubectl -n logs logs deployment/rotated --limit-bytes 9 || true"), "INFO tick")
    logs = read(server, "rotated")
    assert logs["completeSince"]
    assert [mark["kind"] for mark in logs["marks"]] == ["LateStart"]
