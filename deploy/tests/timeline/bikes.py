"""A bike rental on the node."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from helpers import TIMEOUT, create_namespace, run, wait_for

from .riders import Riders
from .stand_ins import Provider

NAMESPACE = "bikes"
WORKLOADS = ["statefulset/db", "deployment/pricing", "deployment/rentals", "deployment/edge"]


def kubectl(arguments: str) -> str:
    return run(f"kubectl --namespace {NAMESPACE} {arguments}")


def pod_logs() -> dict[str, str]:
    pods = kubectl("get pods --output jsonpath={.items[*].metadata.name}").split()
    # A pod can end meanwhile.
    return {pod: log for pod in pods if (log := kubectl(f"logs --timestamps {pod} || true"))}


def apply(file: str, **words: str) -> None:
    manifest = Path(__file__).with_name(file).read_text()
    for key, value in words.items():
        manifest = manifest.replace(f"@{key}@", value)
    kubectl(f"apply --filename - <<'MANIFEST'\n{manifest}MANIFEST")


def apply_workloads() -> None:
    apply("workloads.yaml", PROVIDER_IP=Provider.IP, PROVIDER_HOST=Provider.HOST)


@dataclass
class Bikes:
    riders: Riders
    provider: Provider


@contextmanager
def running_bikes(data: Path, install_workloads: Callable[[], None] = apply_workloads) -> Iterator[Bikes]:
    """Installs the application, and sends requests to it. The database keeps its files in `data`."""
    data.chmod(0o777)
    create_namespace(NAMESPACE)
    apply("bikes.yaml", DATA=str(data))
    install_workloads()
    for workload in WORKLOADS:
        kubectl(f"rollout status {workload} --timeout {TIMEOUT}s")
    url = f"http://{kubectl('get service/edge --output jsonpath={.spec.clusterIP}')}"
    with Provider() as provider, Riders(url) as riders:
        wait_for(riders.are_served, True)
        yield Bikes(riders, provider)
