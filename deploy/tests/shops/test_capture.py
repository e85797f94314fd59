"""Captures a stand-in for kubectl. Needs no node: `pytest --noconftest deploy/tests/shops/test_capture.py`."""

import io
import json
from datetime import datetime, timedelta
from pathlib import Path

from .capture import KINDS, Capture, Object, captured

# The replay `captured_crash_pages` plays this file.
EXPECTED = Path(__file__).parents[3] / "crates/controllers/tests/replay/timelines/crash.jsonl"
START = datetime.fromisoformat("2026-10-05T08:00:00.250+00:00")
CREATED = "2026-10-05T07:00:00Z"
CRASH_SECOND = 21
LOG = [
    "2026-10-05T07:59:58.100000000Z Listening on :8000",
    "2026-10-05T08:00:09.400000000Z POST /orders 201",
    "2026-10-05T08:00:09.900000000Z POST /orders 201",
    "2026-10-05T08:00:20.700000000Z Traceback (most recent call last):",
    "2026-10-05T08:00:20.700100000Z KeyError: 'country'",
]
NEXT_LOG = ["2026-10-05T08:00:21.500000000Z Starting"]


def item(kind: str, name: str, api_version: str = "v1", metadata: Object | None = None, **content: object) -> Object:
    namespace = {} if kind in ("Namespace", "Node") else {"namespace": "shop"}
    common = {"name": name, **namespace, "uid": f"{kind}-{name}", "creationTimestamp": CREATED}
    return {"apiVersion": api_version, "kind": kind, "metadata": common | (metadata or {}), **content}


class StandIn:
    """A StatefulSet whose only container crashes, and does not get ready again."""

    def __init__(self) -> None:
        self.second = 0

    def __call__(self, arguments: str) -> str:
        if arguments.startswith("logs "):
            return self.log(arguments)
        if arguments.startswith("get namespaces"):
            return json.dumps({"items": [item("Namespace", "shop")]})
        return json.dumps({"items": self.objects() if KINDS in arguments else []})

    def log(self, arguments: str) -> str:
        lines = LOG if self.second < CRASH_SECOND or "--previous" in arguments else NEXT_LOG
        since = arguments.partition("--since-time ")[2][:19]
        now = (START + timedelta(seconds=self.second)).isoformat()
        return "".join(f"{line}\n" for line in lines if since <= line <= now) or "unable to retrieve container logs"

    def objects(self) -> list[Object]:
        is_ready = self.second < CRASH_SECOND
        container = {"name": "app", "image": "orders:1", "ready": is_ready, "restartCount": int(not is_ready)}
        container["state"] = {"running": {"startedAt": CREATED if is_ready else "2026-10-05T08:00:21Z"}}
        if not is_ready:
            run = {"exitCode": 1, "reason": "Error", "startedAt": CREATED, "finishedAt": "2026-10-05T08:00:20Z"}
            container["lastState"] = {"terminated": run}
        since = CREATED if is_ready else "2026-10-05T08:00:20Z"
        conditions = [{"type": "Ready", "status": str(is_ready), "lastTransitionTime": since}]
        labels, spec = {"app": "orders"}, {"containers": [{"name": "app", "image": "orders:1"}]}
        owner = {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "orders", "uid": "StatefulSet-orders"}
        template = {"metadata": {"labels": labels}, "spec": spec}
        return [
            item(
                "StatefulSet",
                "orders",
                "apps/v1",
                spec={"replicas": 1, "selector": {"matchLabels": labels}, "template": template},
                status={"replicas": 1, "readyReplicas": int(is_ready)},
            ),
            item(
                "Pod",
                "orders-0",
                metadata={"labels": labels, "ownerReferences": [owner | {"controller": True}]},
                spec=spec | {"nodeName": "node-1"},
                status={"phase": "Running", "conditions": conditions, "containerStatuses": [container]},
            ),
            item("Node", "node-1", status={"conditions": [{"type": "Ready", "status": "True"}]}),
            item("Secret", "database", metadata={"annotations": {"copy": "hunter2"}}, data={"password": "hunter2"}),
            *([item("ConfigMap", "flags", data={"beta": "off"})] if self.second < 6 else []),
        ]


def capture_crash() -> str:
    kubectl, output = StandIn(), io.StringIO()
    capture = Capture(kubectl, "shop", output)
    for kubectl.second in range(0, 40, 2):
        capture.poll(START + timedelta(seconds=kubectl.second))
    capture.finish(START + timedelta(seconds=40))
    return output.getvalue()


def test_each_line_is_written_once() -> None:
    records = map(json.loads, capture_crash().splitlines())
    assert [f"{record['time']} {record['log']['line']}" for record in records if "log" in record] == LOG + NEXT_LOG


def test_secret_loses_its_values() -> None:
    text = capture_crash()
    assert ("database" in text, "hunter2" in text) == (True, False)


def test_replay_has_the_present_format() -> None:
    assert capture_crash() == EXPECTED.read_text()


def test_background_capture_ends_with_last_state(tmp_path: Path) -> None:
    kubectl, path = StandIn(), tmp_path / "shop" / "timeline.jsonl"
    with captured(kubectl, "shop", path):
        kubectl.second = 30
    *records, last = map(json.loads, path.read_text().splitlines())
    assert [record["deleted"]["kind"] for record in records if "deleted" in record] == ["ConfigMap"]
    assert last["end"]
