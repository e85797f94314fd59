"""The real requests, which tell when the application fails."""

import itertools
import random
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

import requests

# Sent in turn, so that each fault hits a known share.
MIX = [("rentals", "electric"), ("stations", ""), ("rentals", "city"), ("rentals", "electric"), ("quotes", "city")]
USUAL_RATE = 1
PATIENCE_SECONDS = 10


@dataclass(frozen=True)
class Request:
    time: float
    has_failed: bool


class Riders:
    """Send `rate` requests a second from outside of the cluster, however slow the responses are."""

    def __init__(self, url: str) -> None:
        self.url = url
        self.rate = USUAL_RATE
        self.requests: list[Request] = []
        self.stopped = threading.Event()
        self.thread = threading.Thread(target=self.send_all)

    def __enter__(self) -> "Riders":
        self.thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.stopped.set()
        self.thread.join()

    def send_all(self) -> None:
        with ThreadPoolExecutor(32) as pool:
            for path, bike in itertools.cycle(MIX):
                if self.stopped.wait(random.uniform(0.5, 1.5) / self.rate):
                    return
                pool.submit(self.send, path, bike)

    def send(self, path: str, bike: str) -> None:
        start, station = time.time(), random.randint(1, 80)
        options = {"headers": {"User-Agent": "Bikes/5.12 (Android 15)"}, "timeout": PATIENCE_SECONDS}
        try:
            if bike:
                ride = {"rider": random.randint(1, 2000), "station": station, "type": bike}
                has_failed = not requests.post(f"{self.url}/v1/{path}", json=ride, **options).ok
            else:
                has_failed = not requests.get(f"{self.url}/v1/{path}/{station}", **options).ok
        except requests.RequestException:
            has_failed = True
        self.requests.append(Request(start, has_failed))

    def since(self, start: float) -> list[Request]:
        return sorted((request for request in self.requests if request.time >= start), key=lambda it: it.time)

    def are_served(self) -> bool:
        """Returns true if the latest request of each kind has succeeded."""
        return [request.has_failed for request in self.requests[-len(MIX) :]] == [False] * len(MIX)
