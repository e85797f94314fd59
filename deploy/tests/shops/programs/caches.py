"""An operator that keeps the Deployment `redis` as the Cache `redis` describes it."""

import json
import ssl
import time
from pathlib import Path
from typing import Any
from urllib.request import Request, urlopen

from logs import logger

ACCOUNT = Path("/var/run/secrets/kubernetes.io/serviceaccount")
NAMESPACE = (ACCOUNT / "namespace").read_text()
CACHE = f"shop.example.com/v1/namespaces/{NAMESPACE}/caches/redis"
DEPLOYMENT = f"apps/v1/namespaces/{NAMESPACE}/deployments/redis"
TLS = ssl.create_default_context(cafile=ACCOUNT / "ca.crt")

log = logger("operator")


def call(path: str, patch: object = None, patch_type: str = "merge") -> dict[str, Any]:
    headers = {
        "Authorization": f"Bearer {(ACCOUNT / 'token').read_text()}",
        "Content-Type": f"application/{patch_type}-patch+json",
        "User-Agent": "cache-operator",
    }
    method, body = ("PATCH", json.dumps(patch).encode()) if patch else ("GET", None)
    request = Request(f"https://kubernetes.default.svc/apis/{path}", body, headers, method=method)
    with urlopen(request, context=TLS, timeout=10) as response:
        return json.load(response)


def reconcile() -> None:
    cache = call(CACHE)
    spec, metadata = cache["spec"], cache["metadata"]
    owner = {"apiVersion": cache["apiVersion"], "kind": "Cache", "name": "redis", "uid": metadata["uid"]}
    container = {
        "name": "redis",
        "args": ["--maxmemory-policy", spec["evictionPolicy"]],
        "resources": {"requests": {"memory": spec["memory"]}},
    }
    patch = {
        "metadata": {"ownerReferences": [owner | {"controller": True}]},
        "spec": {"template": {"spec": {"containers": [container]}}},
    }
    is_ready = "readyReplicas" in call(DEPLOYMENT, patch, "strategic-merge")["status"]
    condition = {"type": "Ready", "status": str(is_ready), "reason": "Available" if is_ready else "Unavailable"}
    call(f"{CACHE}/status", {"status": {"observedGeneration": metadata["generation"], "conditions": [condition]}})


while True:
    try:
        reconcile()
    except OSError:
        log.exception("reconciliation failed")
    time.sleep(3)
