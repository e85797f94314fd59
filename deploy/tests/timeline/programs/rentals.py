"""The service that rents out bikes, a WSGI application. The image sets VERSION."""

import json
import os
import time
import uuid
from collections.abc import Callable
from contextlib import closing
from http import HTTPStatus
from typing import Any
from urllib.request import urlopen

import psycopg2
from logs import logger

VERSION = os.environ["VERSION"]
CALL_TIMEOUT = 4
# manage.py renames the column for 3.5, so that earlier versions no longer work.
RIDER = "rider_id" if VERSION >= "3.5" else "rider"
# Only pricing 2 has the new path, and it lacks the old one.
FARES_PATH = "/v2/fares" if VERSION >= "4" else "/fares"

log = logger("rentals")


def query(statement: str, *values: object) -> Any:
    with closing(psycopg2.connect(connect_timeout=3, options="-c lock_timeout=2s")) as connection:
        cursor = connection.cursor()
        cursor.execute(statement, values)
        connection.commit()
        return cursor.fetchone()[0]


def post(url: str, body: dict[str, Any]) -> dict[str, Any]:
    try:
        with urlopen(url, json.dumps(body).encode(), timeout=CALL_TIMEOUT) as response:
            return json.load(response)
    except OSError as error:
        raise RuntimeError(f"POST {url}: {error}") from error


def quote(ride: dict[str, Any]) -> dict[str, Any]:
    rides = query(f"SELECT count(*) FROM rentals WHERE {RIDER} = %s", ride["rider"])
    if VERSION == "3.5.0" and ride["type"] == "city":
        rides += ride["free_rides"]
    return post(os.environ["PRICING_URL"] + FARES_PATH, {"type": ride["type"], "rides": rides})


def rent(ride: dict[str, Any]) -> dict[str, Any]:
    fare = quote(ride)
    if VERSION == "3.3.0" and ride["type"] == "electric":
        fare["range_km"] = ride["battery_level"] * 0.6
    post(f"{os.environ['DOCKS_URL']}/v2/releases", {"station": ride["station"]})
    statement = f"INSERT INTO rentals ({RIDER}, station, cents) VALUES (%s, %s, %s) RETURNING id"
    return fare | {"rental": query(statement, ride["rider"], ride["station"], fare["cents"])}


def route(request: dict[str, Any]) -> tuple[HTTPStatus, dict[str, Any]]:
    match request["PATH_INFO"].split("/")[1:]:
        case ["healthz"]:
            return HTTPStatus.OK, {}
        case ["v1", "stations", station]:
            return HTTPStatus.OK, {"rentals": query("SELECT count(*) FROM rentals WHERE station = %s", station)}
        case ["v1", "quotes"]:
            return HTTPStatus.OK, quote(json.load(request["wsgi.input"]))
        case ["v1", "rentals"]:
            return HTTPStatus.CREATED, rent(json.load(request["wsgi.input"]))
    return HTTPStatus.NOT_FOUND, {}


def application(request: dict[str, Any], respond: Callable[..., object]) -> list[bytes]:
    start = time.monotonic()
    fields = {"request_id": uuid.uuid4().hex[:16], "method": request["REQUEST_METHOD"], "path": request["PATH_INFO"]}
    try:
        status, body = route(request)
    except Exception as error:
        reason = f"{type(error).__name__}: {str(error).strip()}"
        log.error("unhandled exception", extra={"fields": fields | {"error": reason}})
        status, body = HTTPStatus.INTERNAL_SERVER_ERROR, {}
    if fields["path"] != "/healthz":
        fields |= {"status": status.value, "duration_ms": round(1000 * (time.monotonic() - start))}
        log.info("request completed", extra={"fields": fields})
    respond(f"{status.value} {status.phrase}", [("Content-Type", "application/json")])
    return [json.dumps(body).encode()]


log.info("rentals started", extra={"fields": {"version": VERSION}})
