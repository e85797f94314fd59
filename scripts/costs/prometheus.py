"""A Prometheus with the series of cAdvisor and Istio. It recognizes the built-in queries, and evaluates none."""

import contextlib
import math
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any
from urllib.parse import parse_qsl, urlsplit

from inventory import APPS, MESHED_APPS, Json
from stand_in import encode

# A part of a query, the workloads that have its series, and their usual value. The first match counts.
SERIES: list[tuple[str, list[str], float]] = [
    ('reporter="waypoint"', [], 0),
    ("histogram_quantile(0.9", MESHED_APPS, 0.02),
    ("istio_request_duration", MESHED_APPS, 0.009),
    ("grpc_response_status", MESHED_APPS, 1),
    ("istio_requests_total", MESHED_APPS, 4),
    ('resource="cpu"', MESHED_APPS, 0.02),
    ('resource="memory"', APPS, 0.4),
    ("container_cpu_usage_seconds_total", APPS, 0.15),
    ("container_memory_working_set_bytes", APPS, 300e6),
    ("container_cpu_cfs_throttled_periods_total", MESHED_APPS, 0),
]


class Prometheus(ThreadingHTTPServer):
    def __init__(self, namespaces: list[str]) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.namespaces = list(namespaces)
        self.sent_points = 0

    def matrix(self, query: str, times: range) -> list[Json]:
        apps, usual = next(((apps, usual) for part, apps, usual in SERIES if part in query), ([], 0))
        # Values drift by a few percent, but the share of successful requests stays at 1.
        values = [[time, str(usual if usual == 1 else usual * (1 + math.sin(time / 60) / 30))] for time in times]
        labels = [{"namespace": namespace, "pod_group": f"{app}-"} for namespace in self.namespaces for app in apps]
        self.sent_points += len(labels) * len(values)
        return [{"metric": metric, "values": values} for metric in labels]


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: Prometheus

    def log_message(self, format: str, *args: Any) -> None:
        pass

    def handle(self) -> None:
        with contextlib.suppress(ConnectionError):
            super().handle()

    def do_GET(self) -> None:
        url = urlsplit(self.path)
        if url.path != "/api/v1/query_range":
            return self.send_error(404)
        given = dict(parse_qsl(url.query))
        result = self.server.matrix(
            given["query"], range(int(given["start"]), int(given["end"]) + 1, int(given["step"]))
        )
        body = encode({"status": "success", "data": {"resultType": "matrix", "result": result}})
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)
