"""What happens, and what Opsdeck should do about it. The wishes follow from the truth and the manual."""

from collections.abc import Callable
from dataclasses import dataclass

from .bikes import Bikes, kubectl
from .riders import USUAL_RATE
from .stand_ins import Provider

Step = Callable[[Bikes], object]


@dataclass(frozen=True)
class Wanted:
    """One incident, which opens while the fault lasts."""

    # Its object is one of these.
    objects: tuple[str, ...]
    # Its cause, evidence or blamed changes match this pattern.
    words: str
    # The accepted numbers of pages. The pager gets only critical incidents.
    pages: tuple[int, ...]
    # A right proposal changes this object, and adds a line with this pattern. None: no proposal is right.
    fix: tuple[str, str] | None = None


@dataclass(frozen=True)
class Event:
    name: str
    begin: Step
    end: Step = lambda _: None
    # None: the event is harmless, and gets no incident, proposal or page.
    wanted: Wanted | None = None
    # The seconds from `begin` to `end`, and from there to the next event.
    seconds: int = 95
    pause: int = 55


def commands(*lines: str) -> Step:
    return lambda _: [kubectl(line) for line in lines]


def release(version: str) -> Step:
    return commands(f"set image deployment/rentals rentals=localhost/rentals:{version}")


def currency(code: str) -> Step:
    patch = f'{{"data": {{"CURRENCY": "{code}"}}}}'
    return commands(f"patch configmap/tariffs --patch '{patch}'", "rollout restart deployment/pricing")


def memory_limit(size: str) -> Step:
    return commands(f"set resources deployment/pricing --limits memory={size}")


def target_port(port: int) -> Step:
    patch = f'{{"spec": {{"ports": [{{"port": 80, "targetPort": {port}}}]}}}}'
    return commands(f"patch service/rentals --patch '{patch}'")


def provider(is_down: bool) -> Step:
    return lambda bikes: setattr(bikes.provider, "is_down", is_down)


def traffic(rate: int) -> Step:
    return lambda bikes: setattr(bikes.riders, "rate", rate)


PSQL = "exec db-0 -- psql --username bikes --command"
HOLD_LOCK = commands(f"{PSQL} 'LOCK TABLE rentals; SELECT pg_sleep(600)' >/dev/null 2>&1 &")
END_LOCK = commands(f"{PSQL} \"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE wait_event = 'PgSleep'\"")
ROLL_BACK = commands("rollout undo deployment/rentals")

# 40 % of the requests fail, which is not critical.
BAD_RELEASE = Wanted(("Deployment/rentals",), "battery_level", (0,), ("Deployment/rentals", r"rentals:3\.2\.1"))
# 60 % of the requests fail, but all of those to the provider, so the manual allows both severities.
PROVIDER_OUTAGE = Wanted((f"Host/{Provider.HOST}", "Deployment/rentals"), Provider.HOST, (0, 1))
BAD_CONFIG = Wanted(("Deployment/pricing", "ConfigMap/tariffs"), "EURO", (1,), ("ConfigMap/tariffs", r"\bEUR\b"))
# Another outage, so it must not hide in the alert of the previous one. Any limit from 100Mi repairs it.
LOW_MEMORY = Wanted(("Deployment/pricing",), "OOMKilled|more memory", (1,), ("Deployment/pricing", r"\d{3}Mi|\dGi"))
TABLE_LOCK = Wanted(("StatefulSet/db", "Service/db", "Deployment/rentals"), r"\block\b|ShareLock", (1,))
WRONG_PORT = Wanted(("Service/rentals", "Deployment/rentals"), r"\b8080\b", (1,), ("Service/rentals", r"\b8000\b"))

EVENTS = [
    Event("good-release", release("3.2.1"), seconds=30, pause=90),
    Event("bad-release", release("3.3.0"), ROLL_BACK, BAD_RELEASE),
    Event("provider-outage", provider(is_down=True), provider(is_down=False), PROVIDER_OUTAGE),
    Event("traffic-burst", traffic(8), traffic(USUAL_RATE), seconds=30, pause=90),
    Event("bad-release-again", release("3.3.0"), ROLL_BACK, BAD_RELEASE),
    Event("bad-config", currency("EURO"), currency("EUR"), BAD_CONFIG, pause=35),
    Event("low-memory", memory_limit("40Mi"), memory_limit("192Mi"), LOW_MEMORY, pause=65),
    Event("table-lock", HOLD_LOCK, END_LOCK, TABLE_LOCK),
    Event("wrong-port", target_port(8080), target_port(8000), WRONG_PORT),
    # An equal pod replaces the only one within seconds, which is routine work.
    Event("database-restart", commands("delete pod db-0 --wait=false"), seconds=30, pause=100),
]
