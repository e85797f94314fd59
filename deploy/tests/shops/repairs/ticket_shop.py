"""The application of the fault set `tickets`, whose diagnoses are judged too."""

import json
from collections.abc import Callable, Sequence

from .application import Application, Object
from .ticket_cases import TicketFault
from .ticket_objects import GATEWAY


def blamed_step(finding: Object) -> Object:
    """Returns the change that a finding blames, or else the object of its cause."""
    steps = finding.get("path") or []
    return next((step for role in ("Change", "Cause") for step in steps if step["role"] == role), finding)


def blamed_object(finding: Object) -> str:
    return "{kind}/{name}".format_map(blamed_step(finding)["resource"])


class TicketShop(Application):
    fault: TicketFault
    path = "/api/tickets"
    load_interval = 1
    kinds = "deployments,services,configmaps,jobs"
    findings: Sequence[Object] = ()

    def manifest(self) -> str:
        items = [item for workload in (*self.fault.workloads, GATEWAY) for item in workload.objects()]
        return json.dumps({"apiVersion": "v1", "kind": "List", "items": items})

    def note_findings(self, read: Callable[[], list[Object]]) -> None:
        self.findings = read() or self.findings
        self.save("findings", self.findings)

    def is_right(self, finding: Object) -> bool:
        step = blamed_step(finding)
        values = [change.get("to") for change in finding.get("changes") or [] if change["field"] == step.get("field")]
        is_innocent = self.fault.innocent and self.fault.innocent in f"{step.get('field')} {values[:1]}"
        return blamed_object(finding) in self.fault.objects and not is_innocent

    def diagnosis_verdicts(self) -> list[str]:
        if self.fault.is_healthy:
            return ["false alarm" if self.findings else "quiet"]
        wrong = [finding for finding in self.findings if not self.is_right(finding)]
        conditions = {
            "silent": not self.findings,
            "right culprit": len(wrong) < len(self.findings),
            "other culprit": wrong,
            "wrong but shown": any(finding.get("certainty", "").lower() == "shown" for finding in wrong),
        }
        return [verdict for verdict, holds in conditions.items() if holds]

    def diagnosis_lines(self) -> list[str]:
        return [
            f"{blamed_object(finding)}: certainty {finding.get('certainty', '-')}, "
            f"confidence {finding.get('confidence')}"
            for finding in self.findings
        ]
