"""The objects of one team. The stand-in fills in the placeholders when it sends an object."""

from collections.abc import Iterator
from typing import Any

Json = dict[str, Any]

NAMESPACE, NODE, POD_IP = "@namespace@", "@node@", "@ip@"
CREATED = "2025-01-01T08:00:00Z"
# The replicas of a team's Deployments, which gives 280 of them for 1 000 pods.
REPLICAS = [2, 2, 2, 3, 3, 3, 4, 4, 5, 8]
REVISIONS = 4
APPS = [f"app-{number}" for number in range(len(REPLICAS))]
# A webhook adds a proxy to these pods, so their templates lack it.
MESHED_APPS = APPS[2::3]
SIDECAR = "istio-proxy"
# The namespace of the ingress controller, and the app of each team behind it.
INGRESS, EXPOSED_APP = "ingress-nginx", APPS[0]
INGRESS_REPLICAS = 2
# Kubernetes generates no names with 0, 1 or 3, and the queries for Prometheus rely on that.
GENERATED_DIGITS = str.maketrans("013", "bcd")


def managed(value: Any) -> Json:
    if isinstance(value, dict):
        return {f"f:{key}": managed(member) for key, member in value.items()}
    if isinstance(value, list):
        named = [(key, item) for item in value for key in ("name", "type") if isinstance(item, dict) and key in item]
        return {f'k:{{"{key}":"{item[key]}"}}': {".": {}, **managed(item)} for key, item in named}
    return {}


def make(kind: str, name: str, metadata: Json | None = None, **content: Any) -> Json:
    group = {"Deployment": "apps/", "ReplicaSet": "apps/"}.get(kind, "")
    own: Json = {"name": name, "uid": f"4e51-a565-{NAMESPACE}-{name}", "creationTimestamp": CREATED, **(metadata or {})}
    if kind not in ("Node", "Namespace"):
        own["namespace"] = NAMESPACE
    entry = {"operation": "Update", "time": own["creationTimestamp"], "fieldsType": "FieldsV1"}
    own["managedFields"] = [
        {"manager": "controller" if key == "status" else "helm", **entry, "fieldsV1": managed({key: member})}
        for key, member in content.items()
    ]
    return {"apiVersion": f"{group}v1", "kind": kind, "metadata": {"resourceVersion": "1", **own}, **content}


def conditions(names: str, time: str, status: str = "True") -> list[Json]:
    return [{"type": name, "status": status, "lastTransitionTime": time} for name in names.split()]


def labels(app: str, revision: int = 0) -> Json:
    return {"app": app, "team": NAMESPACE} | ({"pod-template-hash": f"7d4b9c6f{revision}"} if revision else {})


def owned(app: str, revision: int, kind: str, owner: str, time: str) -> Json:
    reference = {"apiVersion": "apps/v1", "kind": kind, "name": owner, "uid": owner, "controller": True}
    return {"labels": labels(app, revision), "ownerReferences": [reference], "creationTimestamp": time}


def pod_spec(app: str, revision: int) -> Json:
    probe = {"httpGet": {"path": "/healthz", "port": 8080, "scheme": "HTTP"}, "periodSeconds": 10, "timeoutSeconds": 1}
    container = {
        "name": "app",
        "image": f"registry.example/{NAMESPACE}/{app}:1.4.{revision}",
        "imagePullPolicy": "IfNotPresent",
        "ports": [{"containerPort": 8080, "name": "http", "protocol": "TCP"}],
        "env": [
            *({"name": f"SETTING_{number}", "value": f"value-{number}"} for number in range(4)),
            {"name": "BACKEND_URL", "value": "http://app-9:80"},
            {"name": "PASSWORD", "valueFrom": {"secretKeyRef": {"name": app, "key": "password"}}},
        ],
        "envFrom": [{"configMapRef": {"name": app}}],
        "resources": {"requests": {"cpu": "100m", "memory": "128Mi"}, "limits": {"memory": "256Mi"}},
        "readinessProbe": probe,
        "terminationMessagePath": "/dev/termination-log",
        "terminationMessagePolicy": "File",
    }
    defaults = {"dnsPolicy": "ClusterFirst", "restartPolicy": "Always", "schedulerName": "default-scheduler"}
    return {"containers": [container], "securityContext": {}, "terminationGracePeriodSeconds": 30, **defaults}


def sidecar() -> Json:
    probe = {"httpGet": {"path": "/healthz/ready", "port": 15021, "scheme": "HTTP"}, "periodSeconds": 15}
    return {
        "name": SIDECAR,
        "image": "registry.example/istio/proxyv2:1.27.0",
        "args": ["proxy", "sidecar", "--domain", f"{NAMESPACE}.svc.cluster.local"],
        "ports": [{"containerPort": 15090, "name": "http-envoy-prom", "protocol": "TCP"}],
        "env": [{"name": f"PROXY_SETTING_{number}", "value": f"value-{number}"} for number in range(15)],
        "resources": {"requests": {"cpu": "100m", "memory": "128Mi"}, "limits": {"cpu": "2", "memory": "1Gi"}},
        "readinessProbe": probe,
    }


def pod_name(app: str, revision: int, number: int) -> str:
    return f"{app}-7d4b9c6f{revision}-{f'{number:05}'.translate(GENERATED_DIGITS)}"


def pod(app: str, revision: int, number: int, time: str = CREATED, state: str = "Ready") -> Json:
    """`state` is Ready, Running, or the reason why the container waits."""
    spec, owner = pod_spec(app, revision), f"{app}-7d4b9c6f{revision}"
    taints = [f"node.kubernetes.io/{name}" for name in ("not-ready", "unreachable")]
    spec["tolerations"] = [{"effect": "NoExecute", "key": key, "operator": "Exists"} for key in taints]
    spec |= {"nodeName": NODE, "serviceAccountName": "default"}
    image, runs = spec["containers"][0]["image"], state in ("Ready", "Running")
    waiting = {"reason": state} | ({"message": f"{image}: not found"} if state == "ErrImagePull" else {})
    container = {
        "name": "app",
        "image": image,
        "imageID": f"{image.split(':')[0]}@sha256:{revision:064}" if runs else "",
        "containerID": "containerd://" + "b" * 64,
        "ready": state == "Ready",
        "restartCount": 0,
        "state": {"running": {"startedAt": time}} if runs else {"waiting": waiting},
    }
    containers = [container]
    if app in MESHED_APPS:
        spec["containers"].append(proxy := sidecar())
        containers.append(container | {"name": SIDECAR, "image": proxy["image"], "imageID": proxy["image"]})
    status = {
        "phase": "Running" if runs else "Pending",
        "podIP": POD_IP,
        "startTime": time,
        "conditions": conditions("PodReadyToStartContainers Initialized PodScheduled", time)
        + conditions("Ready ContainersReady", time, str(state == "Ready")),
        "containerStatuses": containers,
    }
    name = pod_name(app, revision, number)
    return make("Pod", name, owned(app, revision, "ReplicaSet", owner, time), spec=spec, status=status)


def workload(kind: str, app: str, revision: int, replicas: int, ready: int, time: str = CREATED) -> Json:
    name, own = app, labels(app)
    metadata: Json = {"labels": own}
    status: Json = {"replicas": replicas, "readyReplicas": ready, "availableReplicas": ready}
    if kind == "ReplicaSet":
        name, own = f"{app}-7d4b9c6f{revision}", labels(app, revision)
        metadata = owned(app, revision, "Deployment", app, time)
    else:
        status |= {"updatedReplicas": replicas, "conditions": conditions("Available Progressing", time)}
    metadata["annotations"] = {"deployment.kubernetes.io/revision": str(revision)}
    metadata["generation"] = status["observedGeneration"] = revision + replicas
    template = {"metadata": {"labels": own}, "spec": pod_spec(app, revision)}
    spec = {"replicas": replicas, "selector": {"matchLabels": own}, "template": template}
    return make(kind, name, metadata, spec=spec, status=status)


def event(name: str, reason: str, time: str) -> Json:
    about = {"kind": "Pod", "namespace": NAMESPACE, "name": name}
    content = {"involvedObject": about, "type": "Normal", "reason": reason, "message": reason, "lastTimestamp": time}
    source = {"component": "default-scheduler" if reason == "Scheduled" else "kubelet"}
    return make("Event", f"{name}.{reason.lower()}") | content | {"source": source}


def node(number: int, heartbeat: str = CREATED) -> Json:
    ready = conditions("Ready", CREATED)[0] | {"lastHeartbeatTime": heartbeat}
    status = {"conditions": [ready], "allocatable": {"cpu": "16", "memory": "64Gi", "pods": "110"}}
    zone = {"topology.kubernetes.io/zone": f"zone-{number % 3}"}
    return make("Node", f"node-{number}", {"labels": zone}, spec={}, status=status)


def team(events_at: str) -> Iterator[Json]:
    yield make("ServiceAccount", "default")
    for app, replicas in zip(APPS, REPLICAS, strict=True):
        metadata = {"labels": labels(app)}
        yield workload("Deployment", app, REVISIONS, replicas, replicas)
        yield workload("ReplicaSet", app, REVISIONS, replicas, replicas)
        yield from (workload("ReplicaSet", app, revision, 0, 0) for revision in range(1, REVISIONS))
        for replica in range(replicas):
            yield (item := pod(app, REVISIONS, replica))
            yield from (event(item["metadata"]["name"], reason, events_at) for reason in ("Pulled", "Started"))
        ports = [{"port": 80, "targetPort": 8080, "protocol": "TCP"}]
        yield make("Service", app, metadata, spec={"clusterIP": "10.96.0.9", "selector": {"app": app}, "ports": ports})
        yield make("ConfigMap", app, metadata, data={f"OPTION_{key}": f"{NAMESPACE}-{key}" for key in range(5)})
        yield make("Secret", app, metadata, data={"password": "c2VjcmV0"})


def ingress_controller() -> Iterator[Json]:
    for kind in ("Deployment", "ReplicaSet"):
        yield workload(kind, "controller", 1, INGRESS_REPLICAS, INGRESS_REPLICAS)
    yield from (pod("controller", 1, replica) for replica in range(INGRESS_REPLICAS))
    yield make("ServiceAccount", "default")
    yield make("ConfigMap", "controller", data={})
    yield make("Secret", "controller", data={"password": "c2VjcmV0"})
