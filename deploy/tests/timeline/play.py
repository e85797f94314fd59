"""Lets an event happen, and records what the riders, the API and the pager see."""

import json
import os
import time
from dataclasses import asdict, dataclass, field
from pathlib import Path

from helpers import TIMEOUT

from .bikes import Bikes, pod_logs
from .events import Event
from .opsdeck import Object, Opsdeck, Sighting
from .riders import Request
from .stand_ins import Pager

# A factor for all times. Below 1, a run only shows that the events work.
PACE = float(os.environ.get("OPSDECK_PACE", "1"))
LOOK_INTERVAL = 2
MAX_HARMLESS_SECONDS = 30


@dataclass
class Record:
    """Everything from the start of one event to the start of the next."""

    event: Event
    start: float
    repaired: float = 0
    requests: list[Request] = field(default_factory=list)
    sightings: list[Sighting] = field(default_factory=list)
    pages: list[Object] = field(default_factory=list)

    @property
    def failures(self) -> list[float]:
        return [request.time for request in self.requests if request.has_failed]

    @property
    def outage_seconds(self) -> float:
        return self.failures[-1] - self.failures[0] if self.failures else 0

    @property
    def has_happened_as_planned(self) -> bool:
        if self.event.wanted:
            return self.outage_seconds >= PACE * self.event.seconds / 2
        return self.outage_seconds <= MAX_HARMLESS_SECONDS


def save(name: str, content: object) -> None:
    if folder := os.environ.get("OPSDECK_REPORTS"):
        path = Path(folder, name)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(content if isinstance(content, str) else json.dumps(content, indent=1))


def save_logs(folder: str) -> None:
    if os.environ.get("OPSDECK_REPORTS"):
        for pod, log in pod_logs().items():
            save(f"{folder}/logs/{pod}.log", log)


def play(number: int, event: Event, bikes: Bikes, opsdeck: Opsdeck, pager: Pager) -> Record:
    record, folder = Record(event, time.time()), f"{number:02}-{event.name}"

    def watch_until(end: float) -> None:
        while time.time() < end:
            record.sightings += opsdeck.look()
            time.sleep(max(0, min(LOOK_INTERVAL, end - time.time())))

    event.begin(bikes)
    watch_until(record.start + PACE * event.seconds)
    # The repair can remove the pods that have failed.
    save_logs(folder)
    record.repaired = time.time()
    event.end(bikes)
    watch_until(record.start + PACE * (event.seconds + event.pause))
    while not bikes.riders.are_served():
        assert time.time() < record.repaired + TIMEOUT, f"requests still fail after {event.name}"
        watch_until(time.time() + LOOK_INTERVAL)
    save_logs(folder)

    messages = pager.messages_since(record.start)
    record.pages = [message for message in messages if message["is_page"]]
    record.requests = bikes.riders.since(record.start)
    save(f"{folder}/truth.json", {"start": record.start, "repaired": record.repaired, "failures": record.failures})
    save(f"{folder}/incidents.json", list(opsdeck.incidents.values()))
    save(f"{folder}/diagnoses.json", [asdict(sighting) for sighting in record.sightings])
    save(f"{folder}/pager.json", messages)
    return record
