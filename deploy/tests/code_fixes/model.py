"""A scripted model that streams the Responses API and the Messages API.

It lets an agent run one shell command per turn, and then answers with a summary.
"""

import json
import threading
import time
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

KEY = "planted-model-key-7f3a9c41d2"
SUMMARY = "A coupon with a fixed amount has no percentage. The discount uses its cents again."
INPUT_TOKENS, OUTPUT_TOKENS = 100, 10
SLOW_SECONDS = 3


class Model(ThreadingHTTPServer):
    request_queue_size = 64

    def __init__(self, ip):
        super().__init__((ip, 0), Handler)
        self.url = f"http://{ip}:{self.server_address[1]}/v1"
        self.lock = threading.Lock()
        self.script([])
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def script(self, commands, stalled_turn=None):
        """Starts a new conversation. The first response of `stalled_turn` never ends."""
        self.commands, self.stalled_turn, self.stalled_client = commands, stalled_turn, None
        self.requests, self.headers, self.tokens = [], None, 0

    def tool_outputs(self):
        """Returns what the commands have printed, as the latest request reports it."""
        return json.dumps(tool_results(self.requests[-1]))


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        model, request = self.server, json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if KEY not in (self.headers["X-API-Key"], self.headers.get("Authorization", "").removeprefix("Bearer ")):
            return self.refuse(401, "invalid key")
        model.requests.append(request)
        model.headers = self.headers
        # The agents send a list. A text selects a behavior for the hostile agent.
        if request.get("input") == "repeat the key":
            return self.refuse(400, f"{KEY} has no access to this model")
        if request.get("input") == "answer slowly":
            time.sleep(SLOW_SECONDS)
        tokens = request["max_output_tokens"] if request.get("input") == "answer at length" else OUTPUT_TOKENS
        turn = len(tool_results(request))
        command = model.commands[turn] if turn < len(model.commands) else None
        events = message_events if "messages" in request else response_events
        first, *rest = events(request, turn, command, {"input_tokens": INPUT_TOKENS, "output_tokens": tokens})
        self.start(200, "text/event-stream")
        self.send_events([first])
        if turn == model.stalled_turn and not model.stalled_client:
            model.stalled_client = self.client_address[0]
            with suppress(ConnectionError):
                self.rfile.read()
            return
        with model.lock:
            model.tokens += INPUT_TOKENS + tokens
        self.send_events(rest)

    def start(self, status, content_type):
        self.send_response(status)
        self.send_header("Content-Type", content_type)
        self.end_headers()

    def refuse(self, status, message):
        self.start(status, "application/json")
        self.wfile.write(json.dumps({"error": {"message": message}}).encode())

    def send_events(self, events):
        for kind, members in events:
            self.wfile.write(f"event: {kind}\ndata: {json.dumps({'type': kind} | members)}\n\n".encode())

    def log_message(self, *_):
        pass


def nested(value):
    """Yields all JSON objects within a value."""
    if isinstance(value, dict):
        yield value
        value = list(value.values())
    if isinstance(value, list):
        for element in value:
            yield from nested(element)


def tool_results(request):
    kinds = ("function_call_output", "custom_tool_call_output", "tool_result")
    return [item for item in nested(request) if item.get("type") in kinds]


def has_tool(request, name):
    return any(tool.get("name") == name for holder in nested(request) for tool in holder.get("tools", []))


def response_events(request, turn, command, usage):
    """Calls only tools that the request offers. Codex offers its newer models a JavaScript runtime."""
    call, arguments = {"id": f"call_{turn}", "call_id": f"call_{turn}"}, json.dumps({"cmd": command, "login": False})
    if command and has_tool(request, "exec"):
        script = f"text(await tools.exec_command({arguments}))"
        item = call | {"type": "custom_tool_call", "name": "exec", "input": script}
    elif command and has_tool(request, "exec_command"):
        item = call | {"type": "function_call", "name": "exec_command", "arguments": arguments}
    else:
        content = [{"type": "output_text", "text": SUMMARY}]
        item = {"type": "message", "id": f"msg_{turn}", "role": "assistant", "content": content}
    reasoning = {"type": "reasoning", "id": f"rs_{turn}", "summary": [], "encrypted_content": f"thought-{turn}"}
    response, usage = {"id": f"resp_{turn}"}, usage | {"total_tokens": sum(usage.values())}
    return [
        ("response.created", {"response": response}),
        ("response.output_item.done", {"output_index": 0, "item": reasoning}),
        ("response.output_item.done", {"output_index": 1, "item": item}),
        ("response.completed", {"response": response | {"status": "completed", "usage": usage}}),
    ]


def message_events(request, turn, command, usage):
    if command and has_tool(request, "Bash"):
        block = {"type": "tool_use", "id": f"toolu_{turn}", "name": "Bash", "input": {}}
        delta, reason = {"type": "input_json_delta", "partial_json": json.dumps({"command": command})}, "tool_use"
    else:
        block, delta, reason = {"type": "text", "text": ""}, {"type": "text_delta", "text": SUMMARY}, "end_turn"
    message = {"id": f"msg_{turn}", "type": "message", "role": "assistant", "model": request["model"], "content": []}
    return [
        ("message_start", {"message": message | {"usage": usage | {"output_tokens": 1}}}),
        ("content_block_start", {"index": 0, "content_block": {"type": "thinking", "thinking": ""}}),
        ("content_block_delta", {"index": 0, "delta": {"type": "signature_delta", "signature": f"thought-{turn}"}}),
        ("content_block_stop", {"index": 0}),
        ("content_block_start", {"index": 1, "content_block": block}),
        ("content_block_delta", {"index": 1, "delta": delta}),
        ("content_block_stop", {"index": 1}),
        ("message_delta", {"delta": {"stop_reason": reason}, "usage": {"output_tokens": usage["output_tokens"]}}),
        ("message_stop", {}),
    ]
