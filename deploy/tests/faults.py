"""Faults for the workloads of shop.yaml. Each gets a namespace with its name."""

import json
from dataclasses import dataclass
from enum import Enum, auto


class Outcome(Enum):
    REPAIRED = auto()
    # The earlier state is lost, so there must be no proposal.
    NO_REMEDY = auto()
    # The proposal is sound, but a second fault keeps it from helping.
    UNDONE = auto()
    # The change is no fault, and must not be reported.
    HARMLESS = auto()
    # Nobody approves the proposal. The tests of the terminal use the fault.
    UNAPPROVED = auto()


@dataclass
class Fault:
    # Arguments of kubectl.
    commands: list[str]
    cause: str | None
    # The changed field, as the finding names it.
    changed: str = ""
    # The parts of shop.yaml, besides the configuration. The first one is the workload.
    parts: tuple[str, ...] = ("recreate",)
    # The kind of the finding's object, if it is not the workload.
    reported: str = ""
    # The kind of the changed object, if it is not the workload. A fix may change no other.
    broken: str = ""
    outcome: Outcome = Outcome.REPAIRED
    # True if `opsdeck fix` repairs it, instead of the chart.
    in_terminal: bool = False

    @property
    def workload(self) -> str:
        return "deployment" if self.parts[0] in ("recreate", "rolling") else self.parts[0]


def patch(target: str, spec: object) -> str:
    return f"patch {target}/web --patch '{json.dumps({'spec': spec})}'"


def container(**fields: object) -> str:
    return patch("deployment", {"template": {"spec": {"containers": [{"name": "app", **fields}]}}})


ROLLING = ("rolling",)
RESTART = "rollout restart deployment/web"
# Each test sets another mode, because workloads that fail alike after one edit share an incident.
BAD_MODE = "set env deployment/web MODE=demo"
# Opsdeck keeps no values of Secrets, so it cannot set this one back.
BAD_SECRET = """patch secret/web --patch '{"stringData": {"user": "guest"}}'"""
NO_IMAGE = {"image": "localhost/missing:1", "imagePullPolicy": "Never"}
WRONG_SELECTOR = patch("service", {"selector": {"app": "webb"}})
SELECTOR = "ServiceSelectorMismatch"

# One of each outcome and of each way to repair.
FAULTS = {
    "variable": Fault([BAD_MODE], "ApplicationCrash", "env[MODE]"),
    "stateful": Fault(["set env statefulset/web MODE=idle"], "ApplicationCrash", "env[MODE]", ("statefulset",)),
    "service": Fault([WRONG_SELECTOR], SELECTOR, reported="service", broken="service"),
    "quota": Fault(
        [
            patch("resourcequota", {"hard": {"pods": "0"}}),
            "wait quota/web --for jsonpath={.status.hard.pods}=0",
            "delete pods --all",
        ],
        "PodQuotaExceeded",
        parts=("recreate", "quota"),
        reported="namespace",
        broken="resourcequota",
    ),
    "secret": Fault(["delete secret/web", RESTART], "SecretMissing", parts=ROLLING, outcome=Outcome.NO_REMEDY),
    "hidden": Fault([container(**NO_IMAGE), BAD_SECRET], "ImageNotFound", "image", outcome=Outcome.UNDONE),
    "restart": Fault([RESTART], None, outcome=Outcome.HARMLESS),
    "cli-tag": Fault(
        ["set image deployment/web app=localhost/busybox:2"], "RegistryUnreachable", "image", ROLLING, in_terminal=True
    ),
    "terminal": Fault(
        [
            "label deployment/web app.kubernetes.io/managed-by=Helm",
            "annotate deployment/web meta.helm.sh/release-name=shop",
            "set env deployment/web MODE='\x1b[2Jdemo' DB_PASSWORD=hunter2",
        ],
        "ApplicationCrash",
        "env[MODE]",
        ROLLING,
        outcome=Outcome.UNAPPROVED,
    ),
    "cli-hidden": Fault(
        [container(**NO_IMAGE), BAD_SECRET], "ImageNotFound", "image", outcome=Outcome.UNDONE, in_terminal=True
    ),
}
