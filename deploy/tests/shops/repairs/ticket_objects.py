"""The objects of a ticket shop: gateway (HAProxy) → tickets → one backend."""

from dataclasses import dataclass, field

from .application import Object

HAPROXY_CONFIG = """global
  log stdout format raw local0
  maxconn 500
  nbthread 1
defaults
  mode http
  log global
  option httplog
  option dontlognull
  option abortonclose
  option http-server-close
  retries 1
  timeout connect 1s
  timeout client 10m
  timeout server 10m
frontend web
  bind :80
  default_backend tickets
backend tickets
  server tickets tickets:8000
"""
MOSQUITTO_CONFIG = "listener 1883\nuser nobody\nallow_anonymous true\n"
# lighttpd buffers an access log in a file, but not one in a pipe.
LIGHTTPD_CONFIG = """server.modules = ("mod_accesslog")
server.document-root = "/config"
server.upload-dirs = ("/tmp")
accesslog.filename = "|exec cat >&2"
"""
TOKEN = "example-token-1"


def named(version: str, kind: str, name: str, **fields: object) -> Object:
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name}, **fields}


@dataclass(frozen=True)
class Workload:
    name: str
    image: str
    command: str
    port: int | None = None
    env: dict[str, str] = field(default_factory=dict)
    # The contents of a ConfigMap, which is mounted as /config.
    files: dict[str, str] = field(default_factory=dict)

    def pod_spec(self) -> Object:
        program, *arguments = self.command.split()
        container = {
            "name": self.name,
            "image": f"localhost/{self.image}",
            "command": [program],
            "args": arguments,
            "env": [{"name": name, "value": value} for name, value in self.env.items()],
            "resources": {"requests": {"cpu": "10m", "memory": "32Mi"}},
        }
        spec = {"terminationGracePeriodSeconds": 1, "containers": [container]}
        if self.port:
            container["ports"] = [{"containerPort": self.port}]
            container["readinessProbe"] = {"tcpSocket": {"port": self.port}, "periodSeconds": 4, "timeoutSeconds": 10}
        if self.files:
            container["volumeMounts"] = [{"name": "config", "mountPath": "/config"}]
            spec["volumes"] = [{"name": "config", "configMap": {"name": self.name}}]
        return spec

    def service(self) -> Object:
        return named("v1", "Service", self.name, spec={"selector": {"app": self.name}, "ports": [{"port": self.port}]})

    def job(self) -> Object:
        template = {"spec": self.pod_spec() | {"restartPolicy": "Never"}}
        return named("batch/v1", "Job", self.name, spec={"template": template})

    def objects(self) -> list[Object]:
        labels = {"app": self.name}
        template = {"metadata": {"labels": labels}, "spec": self.pod_spec()}
        return [
            *([self.service()] if self.port else []),
            *([named("v1", "ConfigMap", self.name, data=self.files)] if self.files else []),
            named("apps/v1", "Deployment", self.name, spec={"selector": {"matchLabels": labels}, "template": template}),
        ]


def tickets(url: str, log_format: str, **env: str) -> Workload:
    env |= {"BACKEND_URL": url, "LOG_FORMAT": log_format}
    return Workload("tickets", "tickets:3.0.0", "python3 tickets.py", 8000, env)


def worker(name: str, **env: str) -> Workload:
    env |= {"MEMCACHED_SERVERS": "memcached:11211", "LOG_FORMAT": "logfmt"}
    return Workload(name, "worker:stable", "python3 worker.py", env=env)


GATEWAY = Workload(
    "gateway", "haproxy:stable", "haproxy -db -f /config/haproxy.cfg", 80, files={"haproxy.cfg": HAPROXY_CONFIG}
)
MOSQUITTO = (
    Workload(
        "mosquitto",
        "mosquitto:stable",
        "mosquitto -c /config/mosquitto.conf",
        1883,
        files={"mosquitto.conf": MOSQUITTO_CONFIG},
    ),
    tickets("mqtt://mosquitto:1883", "text"),
)
NATS = (
    Workload("nats", "nats:stable", f"nats-server --auth {TOKEN}", 4222),
    tickets("nats://nats:4222", "json", NATS_TOKEN=TOKEN),
)
QUEUE = Workload("beanstalkd", "beanstalkd:stable", "beanstalkd -z 65535", 11300)
BEANSTALKD = (QUEUE, tickets("beanstalk://beanstalkd:11300", "logfmt"))
BEANSTALKD_KEEP_ALIVE = (QUEUE, tickets("beanstalk://beanstalkd:11300", "text", KEEP_ALIVE="true"))
MEMCACHED = (
    Workload("memcached", "memcached:stable", "memcached -u nobody -t 1 -c 64 -v", 11211),
    tickets("memcached://memcached:11211", "text"),
)
LIGHTTPD = (
    Workload(
        "prices",
        "lighttpd:stable",
        "lighttpd -D -f /config/lighttpd.conf",
        80,
        files={"lighttpd.conf": LIGHTTPD_CONFIG, "prices.json": "[4900]"},
    ),
    tickets("http://prices:80", "json"),
)
