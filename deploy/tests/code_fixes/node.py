"""What only the node can do: filter packets, kill a container, and read its memory."""

import re
from contextlib import contextmanager
from pathlib import Path

from helpers import objects, run, wait_for

WORK_NAMESPACE = "opsdeck-work"
RULES = """
table ip isolation {{
  set agents {{ type ipv4_addr; }}
  set avoided {{ type ipv4_addr; }}
  chain egress {{
    type filter hook prerouting priority filter
    ip saddr @agents ip daddr != @avoided tcp dport {port} accept
    ip saddr @agents drop
  }}
}}
"""


class Policy:
    """Imitates a network plugin, which applies the chart's NetworkPolicy soon after a pod has started."""

    def __init__(self):
        [policy] = objects(f"networkpolicies --namespace {WORK_NAMESPACE}")
        [[port]] = [rule["ports"] for rule in policy["spec"]["egress"]]
        run(f"nft --file - <<END{RULES.format(port=port['port'])}END")

    def remove(self):
        run("nft delete table ip isolation")

    def confine(self, pod):
        run(f"nft add element ip isolation agents '{{ {pod['status']['podIP']} }}'")

    @contextmanager
    def avoiding(self, pod):
        """Lets only the other replica get the connections of agents."""
        run(f"nft add element ip isolation avoided '{{ {pod['status']['podIP']} }}'")
        try:
            yield
        finally:
            run("nft flush set ip isolation avoided")


def agent_pods():
    pods = objects(f"pods --namespace {WORK_NAMESPACE}")
    return {pod["metadata"]["name"]: pod for pod in pods if pod["status"].get("podIP")}


def replicas():
    """Returns the pods of Opsdeck, the leader first."""
    wait_for(lambda: bool(leader()), True)
    holder, pods = leader(), objects("pods --namespace opsdeck --selector app.kubernetes.io/name=opsdeck")
    return sorted(pods, key=lambda pod: not holder.startswith(pod["metadata"]["name"]))


def leader():
    return run("kubectl --namespace opsdeck get lease opsdeck-diagnosis --output jsonpath={.spec.holderIdentity}")


def container_id(pod):
    [status] = pod["status"]["containerStatuses"]
    return status["containerID"].removeprefix("containerd://")


def kill(pod):
    """Gives the process no time to end its responses, or to release its Lease."""
    run(f"ctr --namespace k8s.io tasks kill --signal SIGKILL {container_id(pod)}")
    run(f"kubectl --namespace opsdeck delete pod {pod['metadata']['name']} --now --wait=false")


class Memory:
    """The resident memory of a container's process in MiB: now, and the most from now on."""

    def __init__(self, pod):
        pid = re.search(rf"{container_id(pod)}\s+(\d+)", run("ctr --namespace k8s.io tasks list"))[1]
        self.process = Path("/proc", pid)
        # Resets the peak: see proc_pid_clear_refs(5).
        (self.process / "clear_refs").write_text("5")
        self.before = self.peak()

    def peak(self):
        return int(re.search(r"VmHWM:\s+(\d+)", (self.process / "status").read_text())[1]) >> 10
