"""Plays Slack for its app: the methods chat.* and Socket Mode, at an address that pods can reach."""

import base64
import hashlib
import json
import struct
import threading
import time
from http.server import BaseHTTPRequestHandler
from socketserver import ThreadingTCPServer
from typing import Any

from helpers import node_address, wait_for

Json = dict[str, Any]
# RFC 6455: the constant of the handshake, and the first bytes of frames.
WEBSOCKET_GUID = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"
TEXT, PING, PONG = 0x81, 0x89, 0x8A


class SlackApp(ThreadingTCPServer):
    daemon_threads = True

    def __init__(self) -> None:
        self.ip = node_address()
        super().__init__((self.ip, 0), Handler)
        self.address = f"{self.ip}:{self.server_address[1]}"
        self.messages: dict[str, Json] = {}
        self.private_answers: list[str] = []
        self.sockets: list[Handler] = []
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def with_button(self, channel: str, label: str) -> list[Json]:
        return [it for it in list(self.messages.values()) if it["channel"] == channel and label in buttons(it)]

    def click(self, message: Json, label: str) -> str:
        """Clicks as the user U1 of the workspace T1, and returns the answer that only they see."""
        payload = {
            "type": "block_actions",
            "user": {"id": "U1", "team_id": "T1"},
            "channel": {"id": message["channel"]},
            "message": message,
            "actions": [buttons(message)[label] | {"action_ts": str(time.time())}],
        }
        wait_for(lambda: bool(self.sockets), True)
        self.sockets[-1].send_json({"type": "interactive", "envelope_id": "1", "payload": payload})
        wait_for(lambda: len(self.private_answers), 1)
        return self.private_answers.pop()


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: SlackApp

    def do_POST(self) -> None:
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        response: Json = {"ok": True}
        if self.path == "/apps.connections.open":
            response["url"] = f"ws://{self.server.address}/link"
        elif self.path == "/chat.postEphemeral":
            self.server.private_answers.append(body["text"])
        else:
            self.server.messages[body.setdefault("ts", str(time.time()))] = body
            response |= {"channel": body["channel"], "ts": body["ts"]}
        content = json.dumps(response).encode()
        self.send_response_only(200)
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)

    def do_GET(self) -> None:
        digest = hashlib.sha1((self.headers["Sec-WebSocket-Key"] + WEBSOCKET_GUID).encode()).digest()
        self.send_response_only(101)
        self.send_header("Connection", "Upgrade")
        self.send_header("Upgrade", "websocket")
        self.send_header("Sec-WebSocket-Accept", base64.b64encode(digest).decode())
        self.end_headers()
        self.send_json({"type": "hello"})
        self.server.sockets.append(self)
        try:
            # The app sends only short frames: the type, the length, a mask of four bytes, the data.
            while head := self.rfile.read(6):
                self.rfile.read(head[1] & 0x7F)
                if head[0] == PING:
                    self.wfile.write(bytes([PONG, 0]))
        finally:
            self.server.sockets.remove(self)

    def send_json(self, frame: Json) -> None:
        # With the padding, each length takes the form with 16 bits.
        data = json.dumps(frame).encode().ljust(126)
        self.wfile.write(struct.pack("!BBH", TEXT, 126, len(data)) + data)


def buttons(message: Json) -> dict[str, Json]:
    actions = [block for block in message.get("blocks", []) if block["type"] == "actions"]
    return {button["text"]["text"]: button for block in actions for button in block["elements"]}
