"""The result as text: a row for each event, and the totals."""

from statistics import fmean

from .events import Wanted
from .judge import Verdict, object_name
from .opsdeck import Opsdeck


def wanted_text(wanted: Wanted | None) -> str:
    if not wanted:
        return "nothing"
    fix = f"fix of {wanted.fix[0]}" if wanted.fix else "no fix"
    words = wanted.words.replace(r"\b", "").replace("|", "' or '")
    return f"{' or '.join(wanted.objects)}, '{words}', {fix}, pages {' or '.join(map(str, wanted.pages))}"


def seen_text(verdict: Verdict) -> str:
    parts = []
    if verdict.answer:
        incident = verdict.answer.incident
        parts.append(f"{object_name(incident['resource'])} {incident.get('cause')} {incident['severity']}")
        parts.append(f"after {verdict.seconds_to_detect:.0f} s, start {verdict.start_error:+.0f} s")
    parts += [f"extra {object_name(it['resource'])} {it.get('cause')}" for it in verdict.false_incidents]
    parts += [f"{grade} fix" for grade in verdict.proposals]
    return ", ".join([*(parts or ["no incident"]), f"pages {len(verdict.record.pages)}"])


def rows(verdicts: list[Verdict]) -> list[str]:
    cells = [["Event", "Failed requests", "Wanted", "Seen", "Verdict"]]
    for verdict in verdicts:
        record = verdict.record
        failed = f"{len(record.failures)}/{len(record.requests)} in {record.outage_seconds:.0f} s"
        result = f"MISS: {', '.join(verdict.misses)}" if verdict.misses else "as wanted"
        cells.append([record.event.name, failed, wanted_text(record.event.wanted), seen_text(verdict), result])
    return aligned(cells)


def aligned(cells: list[list[str]]) -> list[str]:
    widths = [max(map(len, column)) for column in zip(*cells, strict=True)]
    return [" | ".join(map(str.ljust, row, widths)).rstrip() for row in cells]


def mean_times(title: str, true_seconds: list[float], reported: tuple[float, int]) -> str:
    true = f"{fmean(true_seconds or [0]):.0f} s ({len(true_seconds)} faults)"
    return f"Mean time to {title}: true {true}, analytics {reported[0]:.0f} s ({reported[1]} incidents)"


def table(verdicts: list[Verdict], opsdeck: Opsdeck) -> str:
    proposals = [grade for verdict in verdicts for grade in verdict.proposals]
    detected = [verdict for verdict in verdicts if verdict.answer]
    lines = [
        *rows(verdicts),
        "",
        f"Events as wanted: {sum(not verdict.misses for verdict in verdicts)} of {len(verdicts)}",
        f"Right proposals: {proposals.count('right')} of {len(proposals)}",
        f"False incidents: {sum(len(verdict.false_incidents) for verdict in verdicts)}",
        f"False pages: {sum(verdict.false_pages for verdict in verdicts)}",
        mean_times("detect", [verdict.seconds_to_detect for verdict in detected], opsdeck.mean_seconds("mttd")),
        mean_times("repair", [verdict.record.outage_seconds for verdict in detected], opsdeck.mean_seconds("mttr")),
    ]
    return "\n".join(lines) + "\n"
