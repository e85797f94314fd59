"""The cart service, which needs so little CPU that dozens run at once. The image sets VERSION."""

import json
import os
import socket
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from logs import logger

VERSION = os.environ["VERSION"]
FLAGS = json.loads(Path("/etc/carts/flags.json").read_text())
COUNTER = "carts:sequence"
HAS_NEW_SCHEMA = VERSION.startswith("2.")

log = logger("carts")


def redis(command: str) -> str:
    host, port = os.environ["REDIS_ADDRESS"].split(":")
    try:
        with socket.create_connection((host, int(port)), timeout=1) as connection:
            connection.sendall(f"{command}\r\n".encode())
            reply = connection.recv(1024).decode().strip()
    except OSError as error:
        raise ConnectionError(f"Error {error.errno} connecting to {host}:{port}. {error}.") from None
    if reply.startswith("-"):
        raise RuntimeError(reply[1:])
    return reply[1:]


def create_cart() -> dict[str, str]:
    if FLAGS["loyaltyPoints"]:
        raise LookupError("no programme is set up for tenant 12")
    time.sleep(int(os.environ["FLUSH_INTERVAL_MS"]) / 1000)
    number = redis(f"HINCRBY {COUNTER} web 1" if HAS_NEW_SCHEMA else f"INCR {COUNTER}")
    return {"cart": number, "currency": os.environ["CURRENCY"]}


class Handler(BaseHTTPRequestHandler):
    def respond(self, status: int, body: dict[str, str]) -> None:
        self.send_response_only(status)
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())

    def do_GET(self) -> None:
        self.send_response_only(200 if self.path == "/healthz" else 404)
        self.end_headers()

    def do_POST(self) -> None:
        start = time.monotonic()
        try:
            status, body = 201, create_cart()
        except Exception:
            log.exception("cannot create the cart")
            status, body = 500, {}
        duration = round((time.monotonic() - start) * 1000, 1)
        fields = {"method": "POST", "path": self.path, "status": status, "duration_ms": duration}
        log.info("request completed", extra={"fields": fields})
        self.respond(status, body)


if HAS_NEW_SCHEMA and redis(f"TYPE {COUNTER}") == "string":
    last = redis(f"INCR {COUNTER}")
    redis(f"DEL {COUNTER}")
    redis(f"HSET {COUNTER} web {last}")
    log.info("converted the sequence to one per channel")
server = ThreadingHTTPServer(("", 8000), Handler)
log.info("carts %s listening on :8000", VERSION)
server.serve_forever()
