"""Serves a price. The variables stand for the differences between its releases."""

import json
import logging
import os
import random
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

RATES = {"EUR": 1.0, "USD": 1.1}
setting = os.environ.get
logging.basicConfig(level=setting("LOG_LEVEL", "INFO"), format="%(asctime)s %(levelname)s %(message)s")


def price() -> float:
    discount = int(Path("/etc/api/discount").read_text())
    return 100 * RATES[setting("CURRENCY")] / int(setting("PACK_SIZE", "1")) - discount


class Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        status, body = 200, {"version": setting("VERSION")}
        if self.path == setting("ROUTE", "/price"):
            try:
                body[setting("FIELD", "price")] = price()
            except Exception:
                logging.exception("cannot compute the price")
                status = 500
        elif self.path != "/healthz":
            status = 404
        self.send_response_only(status)
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())
        if self.path != "/healthz" and setting("ACCESS_LOG"):
            logging.info('"GET %s HTTP/1.1" %d 42', self.path, status)


def sync_stock() -> None:
    while True:
        time.sleep(random.uniform(0.3, 1.5))
        logging.error("stock of SKU-%d is invalid, keeping the old one", random.randint(1000, 9999))


def crash() -> None:
    logging.critical("the index of the cache is corrupt")
    os._exit(1)


if setting("NOISE"):
    threading.Thread(target=sync_stock, daemon=True).start()
if setting("CRASH_AFTER"):
    threading.Timer(int(setting("CRASH_AFTER")), crash).start()
time.sleep(int(setting("START_SECONDS", "0")))
logging.info("listening on :8080")
ThreadingHTTPServer(("", 8080), Handler).serve_forever()
