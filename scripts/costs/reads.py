"""Lists all reads of a server: the GETs of its OpenAPI document, its pages and its commands."""

import html
import json
import re
import subprocess
import time
from collections.abc import Iterator
from dataclasses import dataclass
from http.client import HTTPConnection
from pathlib import Path
from urllib.parse import parse_qsl, urlencode, urlsplit

from inventory import Json

ROOT = Path(__file__).parents[2]
API = "/api/v1"
ADMIN_KEY, VIEWER_KEY = "preview", "preview-viewer"
OBJECT = "/:namespace/:name"
# Each of these parameters makes a request of its own, because it takes another way through the code.
PARAMETERS = {"q": ["orders", "no-such-word"], "sort": ["name"], "namespace": ["shop"], "days": ["90"]}
# The links of a page to itself are followed once for each parameter, and for each value of these.
DISTINCT_VALUES = {"sort", "tab", "days"}
# The lists of the API whose pages have another path.
COLLECTIONS = {"/insights": "/aiinsights", "/policies": "/policies/notification"}
PREFERENCES = {"lang", "theme"}
COMMAND_GROUP = "Be on call, through a server"


@dataclass
class Answer:
    # The HTTP status, or the exit code of a command.
    status: int
    body: bytes
    seconds: float

    def is_success(self) -> bool:
        return self.status in (0, 200)


# A path, or the arguments of a command.
Target = str | list[str]


class Server:
    def __init__(self, binary: str, address: str) -> None:
        self.binary, self.address = binary, address
        self.incident = self.first("/incidents", "&open=true")
        self.changes = 0

    def send(self, method: str, path: str, body: Json | None = None) -> Answer:
        connection = HTTPConnection(self.address, timeout=600)
        connection.connect()
        headers = {"X-API-Key": ADMIN_KEY, "Content-Type": "application/json"}
        started = time.perf_counter()
        connection.request(method, path, json.dumps(body) if body else None, headers)
        response = connection.getresponse()
        is_endless = "event-stream" in response.headers.get("Content-Type", "")
        answer = Answer(response.status, b"" if is_endless else response.read(), time.perf_counter() - started)
        connection.close()
        return answer

    def read(self, target: Target) -> Answer:
        """Commands get the key of a viewer, so those that would write fail."""
        if isinstance(target, str):
            return self.send("GET", target)
        variables = {"OPSDECK_SERVER": f"http://{self.address}", "OPSDECK_API_KEY": VIEWER_KEY}
        started = time.perf_counter()
        ended = subprocess.run([self.binary, *target], env=variables, stdin=subprocess.DEVNULL, capture_output=True)
        return Answer(ended.returncode, ended.stdout, time.perf_counter() - started)

    def change_incident(self) -> None:
        """Outdates whatever the server has kept of an earlier read."""
        self.changes += 1
        path = f"{API}/incidents/{self.incident['name']}/assign?namespace={self.incident['namespace']}"
        answer = self.send("POST", path, {"assignee": f"engineer-{self.changes}"})
        if not answer.is_success():
            raise RuntimeError(f"cannot change an incident: {answer.body!r}")

    def first(self, collection: str, query: str = "") -> Json:
        answer = self.send("GET", f"{API}{collection}?pageSize=1{query}")
        items = json.loads(answer.body).get("items") if answer.is_success() else None
        return dict(items[0]) if items else {}

    def all_reads(self) -> dict[str, Target]:
        """The names of the reads are equal for servers with different objects."""
        return dict([*self.operations(), *self.pages(), *self.commands()])

    def operations(self) -> Iterator[tuple[str, Target]]:
        for route, methods in json.loads(self.read(f"{API}/openapi.json").body)["paths"].items():
            if "get" not in methods:
                continue
            path, own = route.replace("{kind}", "notification"), {}
            if "/{" in path:
                item = self.first(path.partition("/{")[0])
                path = re.sub(r"\{\w+}", str(item.get("name") or item.get("id") or "missing"), path)
                own = {"namespace": item["namespace"]} if item.get("namespace") else {}
            yield f"GET {route}", f"{API}{path}?{urlencode(own)}"
            for name in {parameter.get("name") for parameter in methods["get"].get("parameters", [])} - own.keys():
                for value in PARAMETERS.get(name, []):
                    yield f"GET {route}?{name}={value}", f"{API}{path}?{urlencode(own | {name: value})}"

    def links(self, path: str) -> list[str]:
        text = self.send("GET", path).body.decode()
        return [html.unescape(link) for link in re.findall(r'href="([/?][^"#]*)', text)]

    def pages(self) -> Iterator[tuple[str, Target]]:
        routes = re.findall(r'path!\("([^"]+)"\)', (ROOT / "app/src/routes.rs").read_text())
        kinds = "".join(file.read_text() for file in sorted((ROOT / "crates/api/src").glob("*.rs")))
        lists = re.findall(r'\bpage: "(/\w+)"', kinds)
        for route in dict.fromkeys(route.replace("/:list", name) for route in routes for name in lists):
            start = self.page_of(route)
            yield f"page {route}", start
            variants: dict[str, str] = {}
            for link in map(urlsplit, self.links(start)):
                if link.path in ("", urlsplit(start).path):
                    for name, value in parse_qsl(link.query):
                        if name in PREFERENCES:
                            continue
                        label = f"{name}={value.removeprefix('-')}" if name in DISTINCT_VALUES else name
                        variants.setdefault(f"page {route}?{label}", f"{urlsplit(start).path}?{link.query}")
            yield from variants.items()
        yield from ((f"page /search?q={word}", f"/search?q={word}") for word in PARAMETERS["q"])

    def page_of(self, route: str) -> str:
        if route == "/nodes/:name":
            return next((link for link in self.links("/") if link.startswith("/nodes/")), route)
        collection, has_object, rest = route.partition(OBJECT)
        if not has_object:
            return route
        item = self.first(COLLECTIONS.get(collection, collection))
        return f"{collection}/{item.get('namespace', 'missing')}/{item.get('name', 'missing')}{rest}"

    def commands(self) -> Iterator[tuple[str, Target]]:
        text = self.read(["--help"]).body.decode()
        group = text.partition(COMMAND_GROUP)[2].partition("\n\n")[0]
        incident = [self.incident["name"], "--namespace", self.incident["namespace"]]
        for name in re.findall(r"^  ([a-z][a-z-]*) ", group, re.MULTILINE):
            yield f"opsdeck {name}", [name] if self.read([name]).is_success() else [name, *incident]
