"""Instances with the stand-in for the ChatCLI server, and their certificates."""

import json
import secrets
import ssl

from helpers import REQUEST_TIMEOUT, objects, run

NAMESPACE = "ai"
NEW_KEY = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc"


class Instance:
    def __init__(self, name, folder):
        self.name = name
        self.folder = folder / name
        self.folder.mkdir()
        run(f"openssl req -x509 {NEW_KEY} -keyout {self.folder}/ca.key -out {self.folder}/ca.crt -subj /CN=ca")

    def issue_certificate(self, host=None):
        """Stores a new certificate in the TLS Secret."""
        host = host or f"{self.name}.{NAMESPACE}.svc.cluster.local"
        ca, tls = self.folder / "ca", self.folder / "tls"
        run(
            f"openssl req -x509 {NEW_KEY} -keyout {tls}.key -out {tls}.crt -subj /CN=server"
            f" -CA {ca}.crt -CAkey {ca}.key -addext subjectAltName=DNS:{host} -addext basicConstraints=CA:FALSE"
        )
        files = f"--from-file {ca}.crt --from-file {tls}.crt --from-file {tls}.key"
        secret = f"kubectl create secret generic {self.name}-tls {files} --dry-run=client --output json"
        run(f"{secret} | kubectl -n {NAMESPACE} apply --filename -")

    def create_secrets(self, host=None):
        self.issue_certificate(host)
        run(
            f"kubectl -n {NAMESPACE} create secret generic {self.name}-token --from-literal token={secrets.token_hex()}"
        )

    def create(self, env=None, annotations=None, **fields):
        spec = {
            "provider": "OPENAI",
            "image": {"repository": "localhost/chatcli", "tag": "stand-in"},
            "server": {
                "tls": {"enabled": True, "secretName": f"{self.name}-tls"},
                "token": {"name": f"{self.name}-token", "key": "token"},
            },
            "extraEnv": [{"name": name, "value": value} for name, value in (env or {}).items()],
        }
        instance = {
            "apiVersion": "platform.chatcli.io/v1alpha1",
            "kind": "Instance",
            "metadata": {"name": self.name, "namespace": NAMESPACE, "annotations": annotations or {}},
            "spec": spec | fields,
        }
        manifest = self.folder / "instance.json"
        manifest.write_text(json.dumps(instance))
        run(f"kubectl create --filename {manifest}")

    def status(self):
        [instance] = objects(f"instances -n {NAMESPACE} --field-selector metadata.name={self.name}")
        return instance.get("status", {})

    def conditions(self, member="status"):
        """Leaves out the conditions in which Opsdeck stores data, such as opsdeck.io/Phrases."""
        conditions = self.status().get("conditions", [])
        return {it["type"]: it[member] for it in conditions if not it["type"].startswith("opsdeck.io/")}

    def pods(self):
        return set(run(f"kubectl -n {NAMESPACE} get pods -l app.kubernetes.io/instance={self.name} -o name").split())

    def serves_current_certificate(self):
        address = run(f"kubectl -n {NAMESPACE} get service {self.name} --output jsonpath={{.spec.clusterIP}}")
        served = ssl.get_server_certificate((address, 50051), timeout=REQUEST_TIMEOUT)
        return served == (self.folder / "tls.crt").read_text()

    def may_list_pods(self, namespace):
        account = f"system:serviceaccount:{NAMESPACE}:{self.name}"
        return run(f"kubectl auth can-i list pods --namespace {namespace} --as {account} || true").strip() == "yes"
