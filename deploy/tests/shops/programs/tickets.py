"""The ticket service, which uses one backend for each request. The image sets VERSION."""

import functools
import importlib
import json
import os
import socket
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import urlsplit
from urllib.request import urlopen

from logs import logger

VERSION = os.environ["VERSION"]
BACKEND = urlsplit(os.environ["BACKEND_URL"])
ADDRESS = (BACKEND.hostname, BACKEND.port)
TICKET = json.dumps({"event": "Winter concert", "seat": "14C", "price": 4900, "currency": "EUR"}).encode()
TIMEOUT = 3
WARM_UP_SECONDS = 80
EXPORT_INTERVAL = 5

log = logger("tickets")
slots = threading.Semaphore(int(os.environ.get("MAX_IN_FLIGHT", "16")))
queue_lock = threading.Lock()


def connect() -> socket.socket:
    return socket.create_connection(ADDRESS, TIMEOUT)


shared_connection = functools.cache(connect)


def publish_mqtt() -> None:
    # Each pod imports only the library of its own backend, to start sooner.
    from paho.mqtt import publish

    publish.single("tickets/sold", TICKET, qos=1, hostname=BACKEND.hostname, port=BACKEND.port)


def publish_nats() -> None:
    options = json.dumps({"verbose": False, "auth_token": os.environ["NATS_TOKEN"]}).encode()
    with connect() as connection, connection.makefile() as replies:
        replies.readline()
        connection.sendall(b"CONNECT %b\r\nPUB tickets.sold %d\r\n%b\r\nPING\r\n" % (options, len(TICKET), TICKET))
        if (reply := replies.readline().strip()) != "PONG":
            raise RuntimeError(f"nats: {reply.removeprefix('-ERR ')}")


def enqueue() -> None:
    with queue_lock:
        connection = shared_connection() if "KEEP_ALIVE" in os.environ else connect()
        connection.sendall(b"put 0 0 60 %d\r\n%b\r\n" % (len(TICKET), TICKET))
        if not (reply := connection.recv(256).decode().strip()).startswith("INSERTED"):
            raise RuntimeError(f"put failed: {reply}")


def reserve() -> None:
    from pymemcache import Client

    client = Client(ADDRESS, connect_timeout=TIMEOUT, timeout=TIMEOUT, default_noreply=False)
    if client.get("lock:seats"):
        raise TimeoutError("could not acquire lock:seats")
    client.set("seat:14C", TICKET)
    client.close()


def fetch_prices() -> None:
    with urlopen(f"{BACKEND.geturl()}/prices.json", timeout=TIMEOUT) as response:
        json.load(response)


def sell() -> None:
    if VERSION == "3.1.0":
        importlib.import_module("qrcode")
    calls = {"mqtt": publish_mqtt, "nats": publish_nats, "beanstalk": enqueue, "memcached": reserve}
    with slots:
        calls.get(BACKEND.scheme, fetch_prices)()


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        try:
            sell()
            log.info("ticket sold")
            status, body = 201, TICKET
        except Exception:
            log.exception("cannot sell the ticket")
            status, body = 500, b"{}"
        self.send_response_only(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


def export_usage() -> None:
    while True:
        try:
            os.stat("/var/spool/usage")
        except OSError:
            log.exception("cannot export usage statistics")
        time.sleep(EXPORT_INTERVAL)


if VERSION == "3.2.0":
    log.info("loading the seat maps")
    time.sleep(WARM_UP_SECONDS)
if VERSION == "3.3.0":
    threading.Thread(target=export_usage).start()
server = ThreadingHTTPServer(("", 8000), Handler)
log.info("tickets %s listening on :8000", VERSION)
server.serve_forever()
