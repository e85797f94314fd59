"""An API server in memory. A real one with 150 000 pods would need more than the measured server."""

import contextlib
import json
import math
import re
import threading
import time
import uuid
import zlib
from collections import defaultdict
from datetime import datetime
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from queue import Empty, SimpleQueue
from typing import Any
from urllib.parse import parse_qsl, urlsplit

from inventory import (
    EXPOSED_APP,
    INGRESS,
    INGRESS_REPLICAS,
    NAMESPACE,
    NODE,
    POD_IP,
    REVISIONS,
    SIDECAR,
    Json,
    pod_name,
)

Key = tuple[str, str]

CRDS = 110
OWN_GROUP = "platform.chatcli.io/v1alpha1"
PATH = re.compile(r"/(?:api|apis/[^/]+)/[^/]+(?:/namespaces/([^/]+))?/([^/]+)(?:/([^/]+))?(?:/([^/]+))?")
REASONS = {404: "NotFound", 409: "Conflict"}
REQUESTS_PER_BACKGROUND_ERROR = 200
SUCCESS = 'level=info msg="request" status=200'
BACKGROUND_ERROR = 'level=error msg="the coupon has an unknown format" status=500'
FAILURE = 'level=error msg="cannot price the order" status=500'


def timestamp(seconds: float | None = None) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(seconds))


def address(key: Key) -> str:
    return "10.{}.{}.{}".format(*zlib.crc32("/".join(key).encode()).to_bytes(4)[1:])


def encode(value: Json) -> bytes:
    return json.dumps(value, separators=(",", ":")).encode()


def merge(old: Any, patch: Any) -> Any:
    if not isinstance(patch, dict):
        return patch
    old = old if isinstance(old, dict) else {}
    merged = old | {key: merge(old.get(key), value) for key, value in patch.items()}
    return {key: value for key, value in merged.items() if value is not None}


def custom_group(number: int) -> Json:
    verbs = ["list", "watch", "deletecollection"]
    kind = {"resource": f"kind{number}s", "responseKind": {"kind": f"Kind{number}"}, "scope": "Namespaced"}
    version = {"version": "v1", "resources": [kind | {"verbs": verbs}]}
    return {"metadata": {"name": f"group{number}.example.com"}, "versions": [version]}


class StandIn(ThreadingHTTPServer):
    request_queue_size = 512

    def __init__(self, nodes: int) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.nodes = nodes
        self.lock = threading.RLock()
        self.objects: dict[str, dict[Key, bytes]] = defaultdict(dict)
        self.history: dict[str, list[tuple[int, Key, bytes]]] = defaultdict(list)
        self.watches: dict[str, list[SimpleQueue[tuple[Key, bytes]]]] = defaultdict(list)
        self.version = 1
        # etcd stores the whole object for each write.
        self.written_bytes = 0
        # The workload of a namespace that fails most requests, and since when.
        self.failing: dict[str, tuple[str, float]] = {}
        # The namespaces whose pods have always failed a few requests.
        self.noisy: set[str] = set()
        # The namespaces behind the ingress controller.
        self.exposed: list[str] = []
        self.requests = 0
        self.first_incidents: dict[str, float] = {}
        self.pages: dict[str, tuple[int, list[Key]]] = {}

    def render(self, key: Key, text: bytes) -> bytes:
        node = b"node-%d" % (zlib.crc32("".join(key).encode()) % self.nodes)
        text = text.replace(NAMESPACE.encode(), key[0].encode()).replace(NODE.encode(), node)
        return text.replace(POD_IP.encode(), address(key).encode())

    def write(self, namespace: str, item: Json, plural: str = "", delete: bool = False) -> bytes:
        plural, key = plural or item["kind"].lower() + "s", (namespace, item["metadata"]["name"])
        with self.lock:
            self.version += 1
            item["metadata"]["resourceVersion"] = str(self.version)
            change = b"DELETED" if delete else b"MODIFIED" if key in self.objects[plural] else b"ADDED"
            text = self.objects[plural][key] = self.render(key, encode(item))
            if delete:
                del self.objects[plural][key]
            line = b'{"type":"%s","object":%s}\n' % (change, text)
            self.history[plural].append((self.version, key, line))
            for queue in self.watches[plural]:
                queue.put((key, line))
        return text


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: StandIn

    def log_message(self, format: str, *args: Any) -> None:
        pass

    def handle(self) -> None:
        with contextlib.suppress(ConnectionError):
            super().handle()

    def reply(self, body: bytes, code: int = 200) -> None:
        head = b"HTTP/1.1 %d -\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n" % (code, len(body))
        self.wfile.write(head + body)

    def refuse(self, code: int) -> None:
        reason = "AlreadyExists" if self.command == "POST" else REASONS[code]
        self.reply(encode({"kind": "Status", "status": "Failure", "code": code, "reason": reason}), code)

    def do_GET(self) -> None:
        with self.server.lock:
            self.server.requests += 1
        url = urlsplit(self.path)
        self.query = dict(parse_qsl(url.query))
        body = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "{}")
        if url.path == "/readyz":
            return self.reply(b"ok")
        if url.path == "/apis":
            return self.reply(encode({"items": [custom_group(number) for number in range(CRDS)]}))
        if url.path == f"/apis/{OWN_GROUP}":
            return self.reply(encode({"groupVersion": OWN_GROUP, "resources": []}))
        if not (parts := PATH.fullmatch(url.path)) or "metrics.k8s.io" in url.path:
            return self.refuse(404)
        self.namespace, self.plural, self.name, self.part = parts.groups("")
        if self.plural.endswith("reviews"):
            return self.reply(encode(body | {"status": {"allowed": True}}))
        if self.command != "GET":
            with self.server.lock:
                return self.change(body)
        if self.part == "log":
            return self.send_log()
        if not self.name:
            return self.watch() if "watch" in self.query else self.send_page()
        text = self.server.objects[self.plural].get(key := (self.namespace, self.name))
        return self.reply(self.server.render(key, text)) if text else self.refuse(404)

    do_POST = do_PUT = do_PATCH = do_DELETE = do_GET

    def selects(self, key: Key, text: bytes) -> bool:
        name = self.query.get("fieldSelector", "").partition("metadata.name=")[2]
        label = self.query.get("labelSelector", "").partition("=")[0]
        return self.namespace in ("", key[0]) and name in ("", key[1]) and label.encode() in text

    def send_page(self) -> None:
        server, objects = self.server, self.server.objects[self.plural]
        with server.lock:
            rest = server.pages.pop(self.query.get("continue", ""), None)
            version, keys = rest or (server.version, sorted(key for key in objects if self.selects(key, objects[key])))
            limit, metadata = int(self.query.get("limit", len(keys))), {"resourceVersion": str(version)}
            if len(keys) > limit:
                metadata["continue"] = uuid.uuid4().hex
                server.pages[metadata["continue"]] = (version, keys[limit:])
            items = b",".join(server.render(key, objects[key]) for key in keys[:limit] if key in objects)
        self.reply(b'{"metadata":%s,"items":[%s]}' % (encode(metadata), items))

    def watch(self) -> None:
        queue: SimpleQueue[tuple[Key, bytes]] = SimpleQueue()
        end = time.monotonic() + int(self.query.get("timeoutSeconds", 300))
        with self.server.lock:
            for version, key, line in self.server.history[self.plural]:
                if version > int(self.query.get("resourceVersion", 0)):
                    queue.put((key, line))
            self.server.watches[self.plural].append(queue)
        self.wfile.write(b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n")
        while (left := end - time.monotonic()) > 0:
            try:
                key, line = queue.get(timeout=min(left, 60))
                if not self.selects(key, line):
                    continue
            except Empty:
                with self.server.lock:
                    if not queue.empty():
                        continue
                    mark = {"apiVersion": "v1", "kind": "", "metadata": {"resourceVersion": str(self.server.version)}}
                line = encode({"type": "BOOKMARK", "object": mark}) + b"\n"
            self.wfile.write(b"%x\r\n%s\r\n" % (len(line), line))
        with self.server.lock:
            self.server.watches[self.plural].remove(queue)
        self.wfile.write(b"0\r\n\r\n")

    def change(self, body: Json) -> None:
        given = body.get("metadata", {})
        name = self.name or given.get("name") or given["generateName"] + uuid.uuid4().hex[:5]
        text = self.server.objects[self.plural].get((self.namespace, name))
        if not text and self.command != "POST" and "apply" not in self.headers.get("Content-Type", ""):
            return self.refuse(404)
        created = {
            "name": name,
            "namespace": self.namespace,
            "uid": str(uuid.uuid4()),
            "creationTimestamp": timestamp(),
        }
        old = json.loads(text) if text else {"metadata": created}
        is_outdated = given.get("resourceVersion") not in (None, old["metadata"].get("resourceVersion"))
        if text and (self.command == "POST" or is_outdated):
            return self.refuse(409)
        kept = {"metadata": {key: old["metadata"].get(key) for key in created}, "status": old.get("status")}
        new = merge(kept if self.command == "PUT" else old, body)
        new["metadata"]["generation"] = old["metadata"].get("generation", 0) + (new.get("spec") != old.get("spec"))
        if "dryRun" in self.query:
            return self.reply(self.server.render((self.namespace, name), encode(new)))
        stored = self.server.write(self.namespace, new, self.plural, delete=self.command == "DELETE")
        # etcd has these values without Base64.
        binary = new.get("data" if self.plural == "secrets" else "binaryData", {})
        self.server.written_bytes += len(stored) - sum(map(len, binary.values())) // 4
        if self.plural == "issues":
            self.server.first_incidents.setdefault(self.namespace, time.time())
        return self.reply(stored)

    def send_log(self) -> None:
        """Each pod logs one request a second. Sidecars log nothing."""
        if self.query.get("container") == SIDECAR:
            return self.reply(b"")
        now = int(time.time())
        start = now - min(int(self.query.get("sinceSeconds", 3600)), int(self.query.get("tailLines", 3600)))
        if "sinceTime" in self.query:
            start = max(start, int(datetime.fromisoformat(self.query["sinceTime"]).timestamp()))
        if self.namespace == INGRESS:
            return self.send_ingress_log(range(start, now))
        app, since = self.server.failing.get(self.namespace, ("", math.inf))
        failing = since if self.name.startswith(f"{app}-") else math.inf
        is_noisy, offset = self.namespace in self.server.noisy, zlib.crc32(f"{self.namespace}/{self.name}".encode())

        def result(second: int) -> str:
            if second > failing and second % 5 > 0:
                return FAILURE
            return BACKGROUND_ERROR if is_noisy and (second + offset) % REQUESTS_PER_BACKGROUND_ERROR == 0 else SUCCESS

        lines = (f"{timestamp(at)} {result(at)} method=GET path=/orders duration=9ms\n" for at in range(start, now))
        self.reply("".join(lines).encode()[: int(self.query.get("limitBytes", 1 << 30))])

    def send_ingress_log(self, seconds: range) -> None:
        """The replicas take turns to pass one request a second to each team."""
        replica, limit = self.name != pod_name("controller", 1, 0), int(self.query.get("tailLines", 3000))
        backend, lines = pod_name(EXPOSED_APP, REVISIONS, 0), list[str]()
        for second in reversed(seconds):
            for team in self.server.exposed[(second + replica) % INGRESS_REPLICAS :: INGRESS_REPLICAS]:
                app, since = self.server.failing.get(team, ("", math.inf))
                status = 500 if app == EXPOSED_APP and second > since and second % 5 > 0 else 200
                request = f'192.0.2.7 - - [01/Jan/2026:00:00:00 +0000] "GET /orders HTTP/1.1" {status} 612 "-" "curl"'
                upstream = f"[{team}-{EXPOSED_APP}-80] [] {address((team, backend))}:8080 612 0.009 {status}"
                lines.append(f"{timestamp(second)} {request} 80 0.009 {upstream} {second:032x}\n")
            if len(lines) >= limit:
                break
        self.reply("".join(reversed(lines[:limit])).encode()[: int(self.query.get("limitBytes", 1 << 30))])
