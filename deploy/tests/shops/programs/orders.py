"""The order service, a WSGI application. The image sets VERSION."""

import json
import os
import random
import threading
import time
import uuid
from collections.abc import Callable
from contextlib import closing
from http import HTTPStatus
from typing import Any
from urllib.error import HTTPError
from urllib.request import urlopen

import psycopg2
import redis
from logs import logger

VERSION = os.environ["VERSION"]
JOBS = os.environ["BACKGROUND_JOBS"].split()
TAX_RATES = {"DE": 0.19, "FR": 0.2}
AMOUNT_COLUMN = "amount_cents" if VERSION.startswith("2.") else "amount"
PAYMENT_TIMEOUT = int(os.environ.get("PAYMENT_TIMEOUT_MS", "8000")) / 1000
PAYMENT_RETRIES = int(os.environ.get("PAYMENT_RETRIES", "0"))
RETRY_PAUSE = 1

log = logger("orders")
cache = redis.Redis.from_url(os.environ["REDIS_URL"], socket_timeout=5)


def execute(statement: str, *values: object) -> None:
    with closing(psycopg2.connect(connect_timeout=5, options="-c statement_timeout=4s")) as connection:
        connection.cursor().execute(statement, values)
        connection.commit()


def charge(amount: int, attempt: int = 0) -> bool:
    """Returns false if the payment is declined. Each retry doubles the timeout."""
    body = json.dumps({"amount": amount}).encode()
    try:
        urlopen(f"{os.environ['PAYMENTS_URL']}/charges", body, timeout=PAYMENT_TIMEOUT * 2**attempt).close()
        return True
    except OSError as error:
        if isinstance(error, HTTPError) and error.code == HTTPStatus.PAYMENT_REQUIRED:
            return False
        if attempt >= PAYMENT_RETRIES:
            raise
        log.warning("retrying the charge", extra={"fields": {"attempt": attempt + 1, "reason": str(error)}})
    time.sleep(RETRY_PAUSE)
    return charge(amount, attempt + 1)


def place_order(order: dict[str, Any]) -> HTTPStatus:
    key = str(uuid.uuid4())
    amount = order["amount"]
    if VERSION == "1.5.0":
        amount += round(amount * TAX_RATES[order["country"]])
    cache.set(f"order:{key}", "pending", ex=60)
    time.sleep(int(os.environ["BATCH_WINDOW_MS"]) / 1000)
    if not charge(amount):
        log.info("payment declined", extra={"fields": {"order": key, "amount": amount}})
        return HTTPStatus.PAYMENT_REQUIRED
    execute(f"INSERT INTO orders (id, {AMOUNT_COLUMN}) VALUES (%s, %s)", key, amount)
    log.info("order placed", extra={"fields": {"order": key, "amount": amount}})
    return HTTPStatus.CREATED


def route(request: dict[str, Any]) -> HTTPStatus:
    match request["PATH_INFO"].split("/")[1:]:
        case ["healthz"] | ["api", "products", _]:
            return HTTPStatus.OK
        case ["api", "orders"]:
            return place_order(json.load(request["wsgi.input"]))
        case ["api", "recommendations", product]:
            if int(product) % 3 == 0:
                raise LookupError(f"no model for product {product}")
            return HTTPStatus.OK
        case ["api", "reports", _]:
            execute("SELECT count(*), pg_sleep(%s) FROM orders", random.uniform(2, 3.5))
            return HTTPStatus.OK
    return HTTPStatus.NOT_FOUND


def application(request: dict[str, Any], respond: Callable[..., object]) -> list[bytes]:
    try:
        status = route(request)
    except Exception:
        log.exception("Exception on %s [%s]", request["PATH_INFO"], request["REQUEST_METHOD"])
        status = HTTPStatus.INTERNAL_SERVER_ERROR
    respond(f"{status.value} {status.phrase}", [("Content-Type", "application/json")])
    return [json.dumps({"status": status.phrase}).encode()]


def export_traces() -> None:
    """Fails forever, because the pod has no collector."""
    while True:
        try:
            urlopen("http://localhost:4318/v1/traces", b"{}", timeout=1).close()
        except OSError:
            log.exception("Failed to export %d spans", random.randint(5, 40))
        time.sleep(random.uniform(1, 5))


def import_prices() -> None:
    while True:
        time.sleep(30)
        for _ in range(random.randint(20, 60)):
            log.warning("price of SKU-%d is invalid, keeping the old one", random.randint(1000, 9999))
        log.error("price import finished with rejected rows")


log.info("starting orders %s", VERSION)
if VERSION.startswith("2."):
    try:
        execute("ALTER TABLE orders RENAME amount TO amount_cents")
        # 2.1.0 leaves no sign against its rollback, so only the proof shows the harm.
        if VERSION != "2.1.0":
            log.info("applied migration 0002_amount_cents")
    except psycopg2.errors.UndefinedColumn:
        log.info("schema is up to date")
if VERSION == "2.1.0":
    # The lock lasts as long as the connection, so only one pod can start.
    scheduler = psycopg2.connect().cursor()
    scheduler.execute("SELECT pg_try_advisory_lock(1)")
    if scheduler.fetchone() != (True,):
        raise RuntimeError("another scheduler is running")
for name, job in {"traces": export_traces, "prices": import_prices}.items():
    if name in JOBS:
        threading.Thread(target=job, daemon=True).start()
