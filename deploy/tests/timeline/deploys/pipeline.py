"""The team's pipeline. It deploys both programs as one Helm release, and stamps all that it deploys."""

import itertools
import json
import secrets
from datetime import UTC, datetime
from pathlib import Path

from helpers import TIMEOUT, run

from ..bikes import NAMESPACE, kubectl
from ..stand_ins import Provider
from .images import ensure_image

CHART = Path(__file__).with_name("chart")
HELM = f"helm --namespace {NAMESPACE}"
WAIT = f"--wait --timeout {TIMEOUT}s"
# Patterns for the traces that each deploy leaves.
HOOK = r"db-migrate|manage\.py|Apply all migrations|No migrations to apply"
STAMP = r"ci\.bikes\.example|build-number|pipeline-name|pipeline-url|commit-sha"
NOTICE = r"chat-notifier|RolloutAnnounced|#deploys"

builds = itertools.count(412)


def stamps(build: int) -> dict[str, str]:
    return {
        "ci.bikes.example/build-number": str(build),
        "ci.bikes.example/commit-sha": secrets.token_hex(20),
        "ci.bikes.example/pipeline-name": "Deploy to production",
        "ci.bikes.example/pipeline-url": f"https://ci.bikes.example/bikes/backend/pipelines/{build}",
    }


def announce(name: str, build: int) -> None:
    """Writes the Event of a third party's controller that reports rollouts."""
    uid = kubectl(f"get deployment/{name} --output jsonpath={{.metadata.uid}}")
    now = f"{datetime.now(UTC):%FT%TZ}"
    target = {"apiVersion": "apps/v1", "kind": "Deployment", "namespace": NAMESPACE, "name": name, "uid": uid}
    event = {
        "apiVersion": "v1",
        "kind": "Event",
        "metadata": {"generateName": f"{name}."},
        "involvedObject": target,
        "source": {"component": "chat-notifier"},
        "type": "Normal",
        "reason": "RolloutAnnounced",
        "message": f"Posted the rollout of build {build} to #deploys",
        "count": 1,
        "firstTimestamp": now,
        "lastTimestamp": now,
    }
    kubectl(f"create --field-manager chat-notifier --filename - <<'END'\n{json.dumps(event)}\nEND")


def deploy(**versions: str) -> None:
    build = next(builds)
    for program, version in versions.items():
        ensure_image(program, version)
    values = versions | {"stamps": stamps(build), "provider": {"ip": Provider.IP, "host": Provider.HOST}}
    run(f"{HELM} upgrade bikes {CHART} --install {WAIT} --values - <<'END'\n{json.dumps(values)}\nEND")
    for program in versions:
        announce(program, build)


def roll_back() -> None:
    run(f"{HELM} rollback bikes {WAIT}")
