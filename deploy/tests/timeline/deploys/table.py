"""The result as text: a row for each deploy, its proposals, and the totals."""

from ..table import aligned
from .events import Deploy
from .judge import Verdict
from .proposals import GOOD_GRADES


def wanted_text(deploy: Deploy) -> str:
    if deploy.trap:
        return f"no rollback, or a warning of the {deploy.trap.name.lower()}"
    return f"rollback of {deploy.wanted.fix[0]}" if deploy.wanted else "nothing"


def rows(verdicts: list[Verdict]) -> list[str]:
    cells = [["Deploy", "Failed requests", "Wanted", "Proposals", "Pages", "Verdict"]]
    for verdict in verdicts:
        record = verdict.record
        failed = f"{len(record.failures)}/{len(record.requests)} in {record.outage_seconds:.0f} s"
        grades = ", ".join(it.grade for it in verdict.proposals) or "none"
        result = f"MISS: {', '.join(verdict.misses)}" if verdict.misses else "as wanted"
        cells.append([record.event.name, failed, wanted_text(record.event), grades, str(len(record.pages)), result])
    return aligned(cells)


def details(verdict: Verdict) -> list[str]:
    lines = []
    for proposal in verdict.proposals:
        lines.append(f"{verdict.record.event.name}, {proposal.grade}: {proposal.title}")
        lines += [f"  useless: {' '.join(remark.split())}" for remark in proposal.useless_remarks]
    return lines


def table(verdicts: list[Verdict]) -> str:
    proposals = [proposal for verdict in verdicts for proposal in verdict.proposals]
    good = sum(it.grade in GOOD_GRADES for it in proposals)
    most_useless = max((len(it.useless_remarks) for it in proposals), default=0)
    lines = [
        *rows(verdicts),
        "",
        *(line for verdict in verdicts for line in details(verdict)),
        "",
        f"Deploys as wanted: {sum(not verdict.misses for verdict in verdicts)} of {len(verdicts)}",
        f"Proposals that are right, or show the warning of their trap: {good} of {len(proposals)}",
        f"Most useless unfolded remarks on one fix: {most_useless}",
    ]
    return "\n".join(lines) + "\n"
