"""An OpenAI-compatible endpoint that calls the tools of a script, and then concludes."""

import json
import threading
from http.server import BaseHTTPRequestHandler
from socketserver import TCPServer
from typing import Any

from helpers import node_address


class ScriptedModel(TCPServer):
    def __init__(self) -> None:
        ip = node_address()
        super().__init__((ip, 0), Handler)
        self.url = f"http://{ip}:{self.server_address[1]}/v1"
        self.script: list[tuple[str, dict[str, Any]]] = []
        # The results of the tools in the last request.
        self.results: list[str] = []
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def reply(self, messages: list[dict[str, Any]]) -> dict[str, Any]:
        self.results = [message["content"] for message in messages if message["role"] == "tool"]
        if len(self.results) >= len(self.script):
            return {"content": "The script has ended."}
        name, arguments = self.script[len(self.results)]
        function = {"name": name, "arguments": json.dumps(arguments)}
        return {"content": None, "tool_calls": [{"id": "call", "type": "function", "function": function}]}


class Handler(BaseHTTPRequestHandler):
    server: ScriptedModel

    def do_POST(self) -> None:
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        body = json.dumps({"choices": [{"message": self.server.reply(request["messages"])}]}).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)
