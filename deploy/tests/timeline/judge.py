"""Compares the record of an event with what was wanted."""

import re
from dataclasses import dataclass, field
from datetime import datetime

from .events import Wanted
from .opsdeck import Object, Sighting, fix_key, latest_start
from .play import Record

START_TOLERANCE = 20
RESTARTS = re.compile(r"Restart|Delete\w*Pod")


@dataclass
class Verdict:
    record: Record
    # What the incident of the event said at the end of the fault.
    answer: Sighting | None = None
    seconds_to_detect: float | None = None
    # The start that the incident gives, less the time of the first failed request.
    start_error: float = 0
    false_incidents: list[Object] = field(default_factory=list)
    false_pages: int = 0
    # Each is right, wrong or needless.
    proposals: list[str] = field(default_factory=list)
    # Empty if the event went as wanted.
    misses: list[str] = field(default_factory=list)


def object_name(resource: Object) -> str:
    return f"{resource['kind']}/{resource['name']}"


def evidence(diagnosis: Object) -> str:
    lines = [item["text"] for item in diagnosis.get("evidence") or []]
    blamed = [change["summary"] for change in diagnosis.get("changes") or [] if change.get("blame")]
    return "\n".join([diagnosis.get("cause") or "", *lines, *blamed])


def proposals(verdict: Verdict) -> list[Object]:
    """Returns the new fixes, and those from earlier events that the incident still offers for this fault."""
    fixes = [fix for it in verdict.record.sightings for fix in it.new_fixes]
    if verdict.answer:
        fixes += [fix for fix in verdict.answer.fixes if fix["state"] == "WaitingForApproval"]
    return list({fix_key(fix): fix for fix in fixes}.values())


def grade(fix: Object, wanted: Wanted | None) -> str:
    if not wanted or all(RESTARTS.search(action["type"]) for action in fix["actions"]):
        return "needless"
    if wanted.fix:
        target, pattern = wanted.fix
        diffs = [operation["diff"] for operation in fix["operations"] if object_name(operation["object"]) == target]
        if any(line["change"] == "added" and re.search(pattern, line["text"]) for diff in diffs for line in diff):
            return "right"
    return "wrong"


def judge_incident(verdict: Verdict, wanted: Wanted) -> None:
    """Picks the incident that fits best. One that is left from an earlier event can fit too."""
    record = verdict.record
    # Merged incidents are no longer seen at the end of the fault, so the latest sighting wins a tie.
    in_time = [it for it in record.sightings if it.time <= record.repaired]
    last = {it.incident["name"]: it for it in [*reversed(record.sightings), *in_time]}
    news = {it.incident["name"] for it in record.sightings if it.is_news}

    def has_words(sighting: Sighting) -> bool:
        return bool(re.search(wanted.words, evidence(sighting.diagnosis)))

    def has_object(sighting: Sighting) -> bool:
        return object_name(sighting.incident["resource"]) in wanted.objects

    candidates = [it for name, it in last.items() if name in news or has_words(it)]
    if not candidates:
        verdict.misses.append("no incident")
        return
    answer = max(candidates, key=lambda it: (has_object(it), has_words(it), it.time <= record.repaired, it.time))
    own = [it for it in record.sightings if it.incident["name"] == answer.incident["name"]]
    detected = next(it.time for it in own if it.is_news or has_words(it))
    began = record.failures[0] if record.failures else record.start
    verdict.answer, verdict.seconds_to_detect = answer, detected - began
    verdict.start_error = datetime.fromisoformat(latest_start(answer.incident)).timestamp() - began
    checks = {
        "late": detected <= record.repaired,
        "object": has_object(answer),
        "evidence": has_words(answer),
        "start": abs(verdict.start_error) <= START_TOLERANCE,
    }
    verdict.misses += [name for name, holds in checks.items() if not holds]


def judge(record: Record, final: dict[str, Object]) -> Verdict:
    """`final` has the state of each incident at the end of the run."""
    verdict, wanted = Verdict(record), record.event.wanted
    if wanted:
        judge_incident(verdict, wanted)
    others = {it.incident["name"]: it.incident for it in record.sightings if it.is_news}
    if verdict.answer:
        others.pop(verdict.answer.incident["name"], None)
        # The manual lets the incidents of callers merge into that of the cause.
        others = {name: it for name, it in others.items() if final[name].get("ending") != "Superseded"}
    verdict.false_incidents = list(others.values())
    verdict.proposals = [grade(fix, wanted) for fix in proposals(verdict)]
    pages = wanted.pages if wanted else (0,)
    verdict.false_pages = max(0, len(record.pages) - max(pages))
    failed_checks = {
        "false incident": verdict.false_incidents,
        "no right proposal": wanted and wanted.fix and "right" not in verdict.proposals,
        "wrong proposal": "wrong" in verdict.proposals,
        "needless proposal": "needless" in verdict.proposals,
        "no page": len(record.pages) < min(pages),
        "false page": verdict.false_pages,
    }
    verdict.misses += [name for name, has_failed in failed_checks.items() if has_failed]
    return verdict
