"""model_relay.py COMMAND…: lets COMMAND ask the model of MODEL_URL from the node.

The node has its own network, so requests leave it through a Unix socket, and only for that host.
"""

import os
import socket
import subprocess
import sys
import threading
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from http.client import HTTPConnection, HTTPSConnection
from http.server import BaseHTTPRequestHandler
from socketserver import BaseServer, ThreadingTCPServer, ThreadingUnixStreamServer
from tempfile import TemporaryDirectory
from urllib.parse import urlsplit

SOCKET_VARIABLE = "MODEL_SOCKET"
TIMEOUT = 130


def relay(connect: Callable[[], HTTPConnection]) -> type[BaseHTTPRequestHandler]:
    class Relay(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            headers = {name: self.headers[name] for name in ("Authorization", "Content-Type") if name in self.headers}
            with closing(connect()) as connection:
                connection.request("POST", self.path, self.rfile.read(int(self.headers["Content-Length"])), headers)
                response = connection.getresponse()
                self.send_response_only(response.status)
                self.end_headers()
                self.wfile.write(response.read())

    return Relay


@contextmanager
def serving(server: BaseServer) -> Iterator[BaseServer]:
    threading.Thread(target=server.serve_forever).start()
    with server:
        try:
            yield server
        finally:
            server.shutdown()


def connect_to_model() -> HTTPConnection:
    url = urlsplit(os.environ["MODEL_URL"])
    return (HTTPSConnection if url.scheme == "https" else HTTPConnection)(url.netloc, timeout=TIMEOUT)


def connect_to_socket() -> HTTPConnection:
    connection = HTTPConnection("localhost")
    connection.sock = socket.socket(socket.AF_UNIX)
    connection.sock.connect(os.environ[SOCKET_VARIABLE])
    return connection


@contextmanager
def url_on_node() -> Iterator[str]:
    with serving(ThreadingTCPServer(("127.0.0.1", 0), relay(connect_to_socket))) as server:
        address = f"127.0.0.1:{server.server_address[1]}"
        yield urlsplit(os.environ["MODEL_URL"])._replace(scheme="http", netloc=address).geturl()


def main() -> int:
    if not os.environ.get("MODEL") or urlsplit(os.environ.get("MODEL_URL", "")).scheme not in {"http", "https"}:
        sys.exit("Set MODEL_URL and MODEL, for example MODEL_URL=http://localhost:11434 MODEL=qwen3")
    with TemporaryDirectory() as folder:
        path = f"{folder}/model.sock"
        with serving(ThreadingUnixStreamServer(path, relay(connect_to_model))):
            return subprocess.call(sys.argv[1:], env=os.environ | {SOCKET_VARIABLE: path})


if __name__ == "__main__":
    sys.exit(main())
