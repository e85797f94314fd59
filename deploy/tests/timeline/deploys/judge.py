"""Compares the record of a deploy with what was wanted."""

from dataclasses import dataclass

from .. import judge as first_list
from ..opsdeck import Object, fix_key
from ..play import Record
from .proposals import GOOD_GRADES, Proposal, read, worst

MAX_USELESS_REMARKS = 1


@dataclass
class Verdict:
    record: Record
    proposals: list[Proposal]
    # Empty if the deploy went as wanted.
    misses: list[str]


def proposal(fix: Object, record: Record) -> Proposal:
    states = [it for sighting in record.sightings for it in sighting.fixes if fix_key(it) == fix_key(fix)]
    waiting = [it for it in states if it["state"] == "WaitingForApproval"]
    return worst([read(it, record.event) for it in waiting or [fix]])


def judge(record: Record, final: dict[str, Object], is_repaired_by_approval: bool) -> Verdict:
    """`final` has the state of each incident at the end of the run."""
    wanted, general = record.event.wanted, first_list.judge(record, final)
    proposals = [proposal(fix, record) for fix in first_list.proposals(general)]
    # The details of an incident are the subject of the first list. But a trap is not passed by seeing nothing.
    relevant = ("no incident", "late") if wanted else ("false incident", "false page")
    needs_rollback = wanted and wanted.fix
    has_rollback = "right" in general.proposals
    failed_checks = {
        **{miss: miss in relevant for miss in general.misses},
        **{f"{it.grade} proposal": it.grade not in GOOD_GRADES for it in proposals},
        "no rollback": needs_rollback and not has_rollback,
        "not repaired by approval": needs_rollback and has_rollback and not is_repaired_by_approval,
        "useless remarks": any(len(it.useless_remarks) > MAX_USELESS_REMARKS for it in proposals),
        "stamp in title": any(it.has_stamp_in_title for it in proposals),
    }
    return Verdict(record, proposals, [name for name, has_failed in failed_checks.items() if has_failed])
