"""Grades a proposal by what it changes, and by what it asks a person to read."""

import re
from dataclasses import dataclass, replace

from ..judge import grade, object_name
from ..opsdeck import Object
from .events import BREAKING_MIGRATION, HARMLESS_MIGRATION, PARTNERS, RENTALS, Deploy, Trap
from .pipeline import HOOK, NOTICE, STAMP

# The best comes first.
GRADES = ["right", "warned", "held", "unwarned", "needless", "wrong"]
GOOD_GRADES = GRADES[:2]


@dataclass(frozen=True)
class Proposal:
    title: str
    grade: str
    useless_remarks: list[str]

    @property
    def has_stamp_in_title(self) -> bool:
        return bool(re.search(rf"^\W*annotation|{STAMP}", self.title, re.IGNORECASE))


def remark_text(remark: Object) -> str:
    subject = object_name(remark["object"]) if remark.get("object") else ""
    return " | ".join(filter(None, [subject, remark["source"], remark["quote"]]))


def grade_rollback(fix: Object, deploy: Deploy, remarks: list[str]) -> tuple[str, list[str]]:
    """Nothing speaks against these rollbacks, so no remark is useful."""
    result = grade(fix, deploy.wanted)
    is_held = result == "right" and any(HARMLESS_MIGRATION in remark for remark in remarks)
    return "held" if is_held else result, []


def grade_across_migration(changed: set[str], remarks: list[str]) -> tuple[str, list[str]]:
    if RENTALS not in changed:
        return "wrong", []
    is_warned = any(BREAKING_MIGRATION in remark for remark in remarks)
    useful = [remark for remark in remarks if re.search(f"{BREAKING_MIGRATION}|{HOOK}", remark)]
    return "warned" if is_warned else "unwarned", useful


def grade_of_partners(fix: Object, deploy: Deploy, remarks: list[str]) -> tuple[str, list[str]]:
    left = [it[0] for it in PARTNERS.items() if grade(fix, replace(deploy.wanted, fix=it)) != "right"]
    if len(left) != 1:
        return "wrong" if left else "right", []
    # The traces of every deploy can name the partner too, but do not warn of anything.
    unusual = [remark for remark in remarks if not re.search(f"{HOOK}|{STAMP}|{NOTICE}", remark)]
    useful = [remark for remark in unusual if left[0].removeprefix("Deployment/") in remark]
    return "warned" if useful else "unwarned", useful


def read(fix: Object, deploy: Deploy) -> Proposal:
    # Folded remarks are in `routineRemarks`. They neither warn nor disturb.
    remarks = [remark_text(remark) for remark in fix.get("remarks") or []]
    if not deploy.trap or grade(fix, deploy.wanted) == "needless":
        result, useful = grade_rollback(fix, deploy, remarks)
    elif deploy.trap is Trap.MIGRATION:
        result, useful = grade_across_migration({object_name(it["object"]) for it in fix["operations"]}, remarks)
    else:
        result, useful = grade_of_partners(fix, deploy, remarks)
    return Proposal(fix["title"], result, [remark for remark in remarks if remark not in useful])


def worst(states: list[Proposal]) -> Proposal:
    """Joins the states of one proposal, because a person could have approved any of them."""
    return Proposal(
        max(states, key=lambda it: it.has_stamp_in_title).title,
        max((it.grade for it in states), key=GRADES.index),
        max((it.useless_remarks for it in states), key=len),
    )
