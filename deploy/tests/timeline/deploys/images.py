"""Adds versions of the programs to the node. Each needs a digest of its own, which a mere tag would lack."""

import hashlib
import json
from pathlib import Path
from tempfile import TemporaryDirectory

from helpers import run

from ..opsdeck import Object

CTR = "ctr --namespace k8s.io"
# It has the files of all programs.
BASE = "localhost/rentals:3.2.0"


def read_blob(digest: str) -> Object:
    return json.loads(run(f"{CTR} content get {digest}"))


def write_blob(folder: str, content: Object) -> Object:
    data = json.dumps(content).encode()
    digest = hashlib.sha256(data).hexdigest()
    path = Path(folder, "blobs/sha256", digest)
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(data)
    return {"digest": f"sha256:{digest}", "size": len(data)}


def ensure_image(program: str, version: str) -> None:
    name = f"localhost/{program}:{version}"
    rows = [line.split() for line in run(f"{CTR} images list").splitlines()]
    digests = {row[0]: row[2] for row in rows}
    if name in digests:
        return
    manifest = read_blob(digests[BASE])
    image = read_blob(manifest["config"]["digest"])
    variables = [it for it in image["config"]["Env"] if not it.startswith("VERSION=")]
    image["config"] |= {"Env": [*variables, f"VERSION={version}"], "Labels": {"name": f"{program}:{version}"}}
    # The archive needs no layer, because the node has it.
    with TemporaryDirectory() as folder:
        manifest["config"] |= write_blob(folder, image)
        entry = {"mediaType": manifest["mediaType"], "annotations": {"io.containerd.image.name": name}}
        index = {"schemaVersion": 2, "manifests": [entry | write_blob(folder, manifest)]}
        Path(folder, "index.json").write_text(json.dumps(index))
        Path(folder, "oci-layout").write_text('{"imageLayoutVersion": "1.0.0"}')
        run(f"tar --create --directory {folder} oci-layout index.json blobs | {CTR} images import -")
