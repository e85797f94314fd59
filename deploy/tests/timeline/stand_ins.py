"""The servers outside of the cluster. Both listen in the node's own network namespace."""

import json
import threading
import time
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

from helpers import node_address, run


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        status, answer = self.server.answer(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
        body = json.dumps(answer).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        pass


class StandIn(ThreadingHTTPServer):
    def __init__(self, ip: str, port: int) -> None:
        super().__init__((ip, port), Handler)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()


class Provider(StandIn):
    """Releases bikes from their docks. Its address is reserved for documentation, and is no node's."""

    HOST = "api.dockworks.example"
    IP = "203.0.113.10"

    def __init__(self) -> None:
        self.is_down = False
        run(f"ip address replace {self.IP}/32 dev lo")
        super().__init__(self.IP, 80)

    def answer(self, _request: dict[str, Any]) -> tuple[HTTPStatus, dict[str, Any]]:
        return HTTPStatus.SERVICE_UNAVAILABLE if self.is_down else HTTPStatus.OK, {}


class Pager(StandIn):
    """Accepts PagerDuty's events. A page is a trigger whose alert is not open."""

    def __init__(self) -> None:
        self.messages: list[dict[str, Any]] = []
        self.open_alerts: set[str] = set()
        self.ip = node_address()
        super().__init__(self.ip, 0)
        self.url = f"http://{self.ip}:{self.server_address[1]}"

    def answer(self, request: dict[str, Any]) -> tuple[HTTPStatus, dict[str, Any]]:
        key, action = request["dedup_key"], request["event_action"]
        is_page = action == "trigger" and key not in self.open_alerts
        self.messages.append(request | {"time": time.time(), "is_page": is_page})
        if action == "trigger":
            self.open_alerts.add(key)
        elif action == "resolve":
            self.open_alerts.discard(key)
        return HTTPStatus.ACCEPTED, {"status": "success", "message": "Event processed", "dedup_key": key}

    def ringing(self) -> set[str]:
        """Returns the open alerts that are not acknowledged."""
        return self.open_alerts - {it["dedup_key"] for it in self.messages if it["event_action"] == "acknowledge"}

    def messages_since(self, start: float) -> list[dict[str, Any]]:
        return [message for message in self.messages if message["time"] >= start]
