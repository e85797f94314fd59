"""The service that computes fares. It logs plain text, and needs about 60 MiB. The image sets VERSION."""

import json
import os
import signal
import sys
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from logs import logger

VERSION = os.environ["VERSION"]
FARES_PATH = "/v2/fares" if VERSION >= "2" else "/fares"
CENTS = {"city": 100, "electric": 250}
EXCHANGE_RATES = {"EUR": 1.0, "CHF": 0.94, "DKK": 7.46}
ZONE_MAP_BYTES = 48 << 20

log = logger("pricing")


def fare(ride: dict[str, object]) -> dict[str, object]:
    currency = os.environ["CURRENCY"]
    if currency not in EXCHANGE_RATES:
        raise ValueError(f"unsupported currency {currency!r}")
    discount = 0.9 if ride["rides"] else 1
    if VERSION == "1.9.0":
        discount -= ride.get("loyalty_points") / 1000
    if VERSION == "2.0.0" and ride["type"] == "electric":
        discount *= ride["minutes"] / 30
    return {"cents": round(CENTS[ride["type"]] * discount * EXCHANGE_RATES[currency]), "currency": currency}


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        if self.path != FARES_PATH:
            self.send_error(HTTPStatus.NOT_FOUND)
            return
        try:
            status, body = HTTPStatus.OK, fare(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
        except Exception:
            log.exception("Cannot compute the fare")
            status, body = HTTPStatus.INTERNAL_SERVER_ERROR, {}
        self.send_response(status)
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())

    def log_message(self, template: str, *values: object) -> None:
        log.info("%s %s", self.client_address[0], template % values)


signal.signal(signal.SIGTERM, lambda *_: sys.exit())
log.info("Loading the zone map")
zone_map = b"z" * ZONE_MAP_BYTES
log.info("Listening on port 9000")
ThreadingHTTPServer(("", 9000), Handler).serve_forever()
