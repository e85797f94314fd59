"""Judges the diagnosis and a fix by real orders. `make measure-requests` runs all cases."""

import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from typing import Any

import pytest
from helpers import reset_cluster, wait_for

from .cases import CASES, FAULTS, FIXES, HEALTHY, MEASURES_RATE, Case, Orders
from .shop import Check, Shop, coredns_workload

# More shops at once would slow each other down on two cores.
BATCH_SIZE = 7
BASELINE_SECONDS = 40
DIAGNOSIS_SECONDS = 60
QUIET_SECONDS = DIAGNOSIS_SECONDS if MEASURES_RATE else 30
DIAGNOSIS_INTERVAL = 8
MAX_SILENT_RATE = 2 / 9
MIN_RIGHT_RATE = 6 / 9

Finding = dict[str, Any]


def object_name(resource: dict[str, str]) -> str:
    return f"{resource['kind']}/{resource['name']}"


def summary(finding: Finding) -> str:
    return f"{object_name(finding['resource'])} {finding['cause']}"


@dataclass
class Result:
    case: Case
    check: Check | None = None
    # The first finding of the last diagnosis, and the time since the check saw the fault.
    finding: Finding | None = None
    seconds: float = 0
    # The findings while orders worked.
    alarms: set[str] = field(default_factory=set)
    # The results of `opsdeck fix`.
    fixes: list[str] = field(default_factory=list)
    # The image of orders after the fixes.
    image: str = ""
    # The reason why the case could not be judged.
    error: str = ""

    @property
    def has_right_object(self) -> bool:
        if not self.finding:
            return False
        # A finding can also blame a ConfigMap as its most likely change.
        changed = [change["resource"] for change in self.finding["changes"][:1]]
        blamed = [self.finding["resource"], *(resource for resource in changed if resource["kind"] == "ConfigMap")]
        return any(object_name(resource) in self.case.objects for resource in blamed)

    @property
    def has_right_cause(self) -> bool:
        return self.has_right_object and self.finding["cause"] in self.case.causes

    @property
    def verdict(self) -> str:
        if self.error:
            return f"not judged: {self.error}"
        if self.case in FIXES.values():
            return f"fix: {', '.join(self.fixes) or 'nothing'}"
        if self.case.orders is Orders.WORK:
            return "alarm" if self.alarms else "quiet"
        if not self.finding:
            return "silent"
        if self.has_right_cause:
            return f"right cause after {self.seconds:.0f} s: {summary(self.finding)}"
        return f"{'right' if self.has_right_object else 'wrong'} object: {summary(self.finding)}"


def diagnoses(shop: Shop, seconds: float) -> Iterator[tuple[float, list[Finding]]]:
    """Repeats the diagnosis for a time. Yields the elapsed seconds and the findings."""
    start = time.monotonic()
    while True:
        elapsed = time.monotonic() - start
        yield elapsed, shop.opsdeck_items("diagnose")
        if elapsed >= seconds:
            return
        time.sleep(max(0, min(DIAGNOSIS_INTERVAL, start + seconds - time.monotonic())))


def collect_alarms(shop: Shop, result: Result, seconds: float) -> None:
    for _, findings in diagnoses(shop, seconds):
        if findings and not result.alarms:
            shop.save_state("alarm/")
        result.alarms.update(map(summary, findings))


def judge_fault(shop: Shop, result: Result) -> None:
    shop.change()
    wait_for(shop.is_settled, True, interval=2)
    result.check = shop.wait_until(shop.case.orders)
    for elapsed, findings in diagnoses(shop, DIAGNOSIS_SECONDS):
        result.seconds, result.finding = elapsed, findings[0] if findings else None
        if result.has_right_cause:
            break
    assert shop.is_settled(), "a pod is not ready"


def judge_healthy(shop: Shop, result: Result) -> None:
    shop.change()
    collect_alarms(shop, result, QUIET_SECONDS)
    result.check = shop.wait_until(Orders.WORK)


def judge_fix(shop: Shop, result: Result) -> None:
    shop.change()
    shop.wait_until(Orders.WORK)
    # The proof compares with the traffic of the new version.
    time.sleep(BASELINE_SECONDS)
    shop.save_state("before/")
    items = shop.fix_as_person(*shop.case.objects, "--soak-time", "30s")
    result.fixes = [item["result"] for item in items]
    result.image = shop.kubectl("get deployment/orders --output jsonpath={.spec.template.spec.containers[0].image}")
    result.check = shop.wait_until(Orders.WORK) if "Undone" in result.fixes else shop.check()


def judge(shop: Shop) -> Result:
    result = Result(shop.case)
    try:
        shop.start_load()
        with shop.captured():
            if shop.name in FIXES:
                judge_fix(shop, result)
            else:
                collect_alarms(shop, result, BASELINE_SECONDS)
                (judge_healthy if shop.name in HEALTHY else judge_fault)(shop, result)
    except AssertionError as error:
        result.error = str(error)
    shop.save_state()
    return result


def run_batch(names: list[str]) -> dict[str, Result]:
    reset_cluster()
    shops = [Shop(name, CASES[name]) for name in names]
    with coredns_workload("coredns" in names), ThreadPoolExecutor(len(shops)) as pool:
        list(pool.map(Shop.start, shops))
        return dict(zip(names, pool.map(judge, shops), strict=True))


def print_table(results: dict[str, Result]) -> None:
    print(f"\n{'Case':15}{'Orders':20}Verdict")
    for name, result in results.items():
        alarms = "".join(f"; false alarm: {alarm}" for alarm in sorted(result.alarms))
        print(f"{name:15}{result.check or ''!s:20}{result.verdict}{alarms}")
    faults = [result for name, result in results.items() if name in FAULTS]
    print(
        f"{len(faults)} faults: {sum(not fault.finding for fault in faults)} silent,",
        f"{sum(fault.has_right_object for fault in faults)} right object,",
        f"{sum(fault.has_right_cause for fault in faults)} right cause.",
        f"Shops with false alarms: {sum(bool(result.alarms) for result in results.values())}.",
    )


@pytest.fixture(scope="module")
def results() -> dict[str, Result]:
    # The restart of CoreDNS would be a second change in other faulty shops.
    names, results = sorted(CASES, key=lambda name: name == "coredns"), {}
    for start in range(0, len(names), BATCH_SIZE):
        results |= run_batch(names[start : start + BATCH_SIZE])
    print_table(results)
    assert {name: result.error for name, result in results.items() if result.error} == {}
    return results


def test_faults_with_ready_pods_are_diagnosed(results):
    faults = [result for name, result in results.items() if name in FAULTS]
    assert sum(not fault.finding for fault in faults) / len(faults) <= MAX_SILENT_RATE
    assert sum(fault.has_right_cause for fault in faults) / len(faults) >= MIN_RIGHT_RATE


def test_working_shops_raise_no_alarm(results):
    assert {name: result.alarms for name, result in results.items() if result.alarms} == {}


def test_fix_keeps_image_that_has_migrated(results):
    result = results["migration"]
    assert (result.fixes, result.image, result.check.orders) == (["Fixed"], "localhost/orders:2.0.0", Orders.WORK)


def test_fix_that_breaks_orders_is_undone(results):
    result = results["singleton"]
    assert ("Undone" in result.fixes, "Fixed" in result.fixes, result.check.orders) == (True, False, Orders.WORK)
