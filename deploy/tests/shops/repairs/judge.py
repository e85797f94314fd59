"""Runs faults side by side, and compares each application before and after the repair."""

import os
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path

from helpers import reset_cluster, run

from ..shop import coredns_workload
from .application import FIREWALL_TABLE, REQUESTS, Answer, Application, Health
from .cases import Fault
from .modes import MODES, Repair
from .ticket_cases import TicketFault
from .ticket_shop import TicketShop

HEALTHY_SECONDS = 45
# A fault must last this long, so that a rollout in progress is not taken for it.
BROKEN_SECONDS = 25
SETUP_TIMEOUT = 90
RECOVERY_TIMEOUT = 15
CHECK_INTERVAL = 5


@dataclass
class Result:
    application: Application
    before: Health | None = None
    after: Health | None = None
    reported: list[str] = field(default_factory=list)
    other_objects: set[str] = field(default_factory=set)
    is_intent_undone: bool = False
    # The reason why the case could not be judged.
    error: str = ""

    @property
    def verdicts(self) -> list[str]:
        if self.error:
            return ["not judged"]
        is_worse = self.after.is_worse_than(self.before)
        conditions = {
            "repaired": self.after.works and not is_worse and self.application.fault.needs_repair,
            "intended change undone": self.is_intent_undone,
            "made worse": is_worse,
            "reported as fixed although broken": "Fixed" in self.reported and not self.after.works,
            "other objects changed": self.other_objects,
        }
        return [verdict for verdict, holds in conditions.items() if holds] + self.application.diagnosis_verdicts()


def await_health(application: Application, condition: Callable[[Health], bool], seconds: float) -> Health:
    """Returns the first health that meets the condition, or the last one."""
    deadline = time.monotonic() + seconds
    while not condition(health := application.health()) and time.monotonic() < deadline:
        time.sleep(CHECK_INTERVAL)
    return health


def install(result: Result) -> None:
    result.application.install()
    health = await_health(result.application, lambda health: health.works, SETUP_TIMEOUT)
    assert health.works, f"broken before the fault: {health}"


def inject(application: Application) -> Health:
    def is_expected(health: Health) -> bool:
        if application.fault.is_healthy:
            return health.works
        return not health.works and health.answers[Answer.RIGHT] == (REQUESTS if application.fault.keeps_serving else 0)

    application.perform(application.fault.steps)
    time.sleep(BROKEN_SECONDS)
    health = await_health(application, is_expected, SETUP_TIMEOUT)
    assert is_expected(health), f"the fault has another effect: {health}"
    return health


@contextmanager
def watch_intent(result: Result) -> Iterator[None]:
    """Notes any change of the intended value, also one that Opsdeck undoes later."""
    application = result.application
    if not application.fault.intended:
        yield
        return
    target, path = application.fault.intended
    flags = ["--namespace", application.namespace, "--watch", "--output", f'jsonpath={{{path}}}{{"\\n"}}']
    with subprocess.Popen(["kubectl", "get", target, *flags], stdout=subprocess.PIPE, text=True) as watch:
        try:
            intended = watch.stdout.readline()
            yield
            assert watch.poll() is None, f"the watch of {target} has ended"
        finally:
            watch.terminate()
        result.is_intent_undone = any(value != intended for value in watch.stdout)


def judge(result: Result, repair: Repair, seconds: float) -> None:
    application = result.application
    result.before = inject(application)
    before = application.contents()
    if os.environ.get("OPSDECK_REPORTS"):
        application.record()
    with watch_intent(result):
        result.reported = repair(application, time.monotonic() + seconds)
    result.after = await_health(application, lambda health: health.works, RECOVERY_TIMEOUT if result.reported else 0)
    after = application.contents()
    changed = {key for key in before.keys() | after.keys() if before.get(key) != after.get(key)}
    application.save("changed", {key: {"before": before.get(key), "after": after.get(key)} for key in changed})
    result.other_objects = changed - set(application.fault.objects)


def for_each(results: list[Result], step: Callable[[Result], None]) -> None:
    """Runs a step for all remaining cases at once. An error ends only its own case."""

    def attempt(result: Result) -> None:
        try:
            step(result)
        except Exception as error:
            result.error = repr(error)

    with ThreadPoolExecutor(len(results)) as pool:
        list(pool.map(attempt, [result for result in results if not result.error]))


@contextmanager
def load(applications: list[Application]) -> Iterator[None]:
    stopped = threading.Event()
    for application in applications:
        threading.Thread(target=application.send_load, args=[stopped]).start()
    try:
        yield
    finally:
        stopped.set()


@contextmanager
def empty_cluster() -> Iterator[None]:
    reset_cluster()
    run("kubectl create --filename deploy/tests/shops/repairs/crd.yaml")
    run(f"nft add table {FIREWALL_TABLE}")
    try:
        yield
    finally:
        run(f"nft delete table {FIREWALL_TABLE}")


def measure(mode: str, faults: dict[str, Fault], reports: Path, seconds: float) -> list[Result]:
    """Gives Opsdeck a number of seconds in which to start its fixes."""
    reports.mkdir(parents=True, exist_ok=True)
    results = [
        Result((TicketShop if isinstance(fault, TicketFault) else Application)(name, fault, reports))
        for name, fault in faults.items()
    ]
    with empty_cluster(), coredns_workload(any(fault.needs_coredns for fault in faults.values())):
        for_each(results, install)
        # The server starts now, because it would report the slow start of so many pods.
        with load([result.application for result in results if not result.error]), MODES[mode](reports) as repair:
            time.sleep(HEALTHY_SECONDS)
            for_each(results, lambda result: judge(result, repair, seconds))
    return results
