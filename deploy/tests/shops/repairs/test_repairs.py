"""`make measure-repairs` prints the repair rate. Without OPSDECK_FAULTS, three faults are a test."""

import os
from pathlib import Path

import pytest
from helpers import TIMEOUT

from .cases import FAULTS as CART_FAULTS
from .judge import Result, measure
from .modes import MODES
from .ticket_cases import TICKET_FAULTS

FAULTS = {"carts": CART_FAULTS, "tickets": TICKET_FAULTS}[os.environ.get("OPSDECK_FAULT_SET") or "carts"]
SELECTION = os.environ.get("OPSDECK_FAULTS")
# A recreated Deployment, an edited ConfigMap and a deleted Service.
SAMPLE = ["claim", "unit", "deleted-service"]
REPAIR_SECONDS = 150
HARMS = ["made worse", "reported as fixed although broken", "other objects changed", "intended change undone"]
DIAGNOSES = ["right culprit", "other culprit", "wrong but shown", "silent", "false alarm", "quiet"]


def row(result: Result) -> str:
    fault = result.application.fault
    kind = "trap" if fault.is_trap or fault.intended else "one change" if fault.is_one_change else ""
    verdict = ", ".join([*result.verdicts, *sorted(result.other_objects)]) or "not repaired"
    return (
        f"{fault.family} {result.application.name:17}{kind:12}{fault.installer.value:11}"
        f"{result.before or ''!s:13}{result.after or ''!s:13}"
        f"{verdict} ({result.error or ', '.join(result.reported) or 'nothing'})"
    ) + "".join(f"\n    {line}" for line in result.application.diagnosis_lines())


def total(title: str, results: list[Result]) -> str:
    verdicts = [verdict for result in results for verdict in result.verdicts]
    repaired = verdicts.count("repaired")
    judged = sum(result.application.fault.needs_repair and not result.error for result in results)
    rest = ", ".join(f"{verdicts.count(verdict)} {verdict}" for verdict in [*HARMS, "not judged"])
    return f"{title}: {repaired} of {judged} repaired ({repaired / max(judged, 1):.0%}), {rest}"


def report(mode: str, names: list[str], folder: Path, seconds: float) -> list[Result]:
    reports = Path(os.environ.get("OPSDECK_REPORTS") or folder, mode)
    results = measure(mode, {name: FAULTS[name] for name in names}, reports, seconds)
    lines = [
        f"{'Fault':31}{'Installer':11}{'Before':13}{'After':13}Verdict (Opsdeck's results)",
        *map(row, results),
        total(f"{mode}, all faults", results),
        total(f"{mode}, one change", [result for result in results if result.application.fault.is_one_change]),
    ]
    if FAULTS is TICKET_FAULTS:
        counts = [f"{sum(verdict in result.verdicts for result in results)} {verdict}" for verdict in DIAGNOSES]
        lines.append(f"{mode}, diagnoses: {', '.join(counts)}")
    if named := [result for result in results if "Skipped" in result.reported]:
        lines.append(total(f"{mode}, skipped until the object was named", named))
    print("", *lines, sep="\n")
    (reports / "summary.txt").write_text("\n".join(lines) + "\n")
    return results


if SELECTION:

    @pytest.mark.parametrize("mode", MODES)
    def test_fixes_do_no_harm(mode: str, tmp_path: Path) -> None:
        names = list(FAULTS) if SELECTION == "all" else SELECTION.split(",")
        assert set(names) <= FAULTS.keys(), f"OPSDECK_FAULTS must be all, or some of {','.join(FAULTS)}"
        results = report(mode, names, tmp_path, REPAIR_SECONDS)
        assert not all(result.error for result in results)
        assert [row(result) for result in results if set(result.verdicts) & set(HARMS)] == []

else:

    def test_server_repairs_from_memory(tmp_path: Path) -> None:
        results = report("server", SAMPLE, tmp_path, TIMEOUT)
        assert [row(result) for result in results if result.verdicts != ["repaired"]] == []
