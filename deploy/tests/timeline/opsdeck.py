"""Opsdeck from its chart, as its REST API shows it."""

import time
from dataclasses import dataclass, field
from typing import Any

import requests
from helpers import IMAGE, REQUEST_TIMEOUT, Release, create_namespace, run

from .stand_ins import Pager

Object = dict[str, Any]

VALUES = [
    f"image.repository={IMAGE}",
    "replicas=1",
    "remediation.mode=approve",
    "permissions.remediation=all",
    "permissions.configMaps=true",
    "notifications.secrets={pager}",
]
POLICY = """
apiVersion: platform.chatcli.io/v1alpha1
kind: NotificationPolicy
metadata: {name: on-call}
spec:
  enabled: true
  channels: [{name: pager, type: pagerduty, config: {}, secretRef: {name: pager}}]
  rules: [{name: outages, channels: [pager], severities: [critical]}]
"""
ENDED_STAGES = {"Recovering", "Resolved", "Closed"}


@dataclass
class Sighting:
    """An incident at one moment."""

    time: float
    incident: Object
    # The incident was new, or had begun anew, since the previous look.
    is_news: bool
    diagnosis: Object = field(default_factory=dict)
    fixes: list[Object] = field(default_factory=list)
    new_fixes: list[Object] = field(default_factory=list)


def is_active(incident: Object) -> bool:
    return incident["status"]["stage"] not in ENDED_STAGES


def latest_start(incident: Object) -> str:
    return incident["status"].get("relapsedAt") or incident["status"]["beganAt"]


def fix_key(fix: Object) -> tuple[str, str]:
    return fix["name"], fix.get("proposedAt") or ""


def is_news(before: Object | None, now: Object) -> bool:
    if before is None:
        return True
    has_relapsed = before["status"].get("relapsedAt") != now["status"].get("relapsedAt")
    return has_relapsed or (is_active(now) and not is_active(before))


class Opsdeck:
    def __init__(self, pager: Pager, *more_values: str) -> None:
        create_namespace("opsdeck")
        entries = f"--from-literal routing_key={'0' * 32} --from-literal base_url={pager.url}"
        run(f"kubectl --namespace opsdeck create secret generic pager {entries}")
        values = ",".join([*VALUES, *more_values, f"notifications.allowedNetworks[0]={pager.ip}"])
        self.release = Release("opsdeck", f"helm install opsdeck deploy/chart -n opsdeck --wait --set '{values}'")
        self.release.kubectl(f"apply --filename - <<END{POLICY}END")
        # The latest state of each incident, and the fixes that earlier looks have returned.
        self.incidents: dict[str, Object] = {}
        self.known_fixes: set[tuple[str, str]] = set()

    def get(self, path: str, **parameters: object) -> Object:
        options = {"headers": {"X-API-Key": self.release.key}, "params": parameters, "timeout": REQUEST_TIMEOUT}
        response = requests.get(f"{self.release.url}/api/v1/{path}", **options)
        response.raise_for_status()
        return response.json()

    def detail(self, incident: Object, part: str) -> Object:
        return self.get(f"incidents/{incident['name']}/{part}", namespace=incident["namespace"])["spec"]

    def approve(self, fix: Object) -> bool:
        """Returns false if the vote is refused, as it is when the fix has changed since it was read."""
        approval = fix["approval"]
        url = f"{self.release.url}/api/v1/approvals/{approval['name']}/approve?namespace={fix['namespace']}"
        options = {"headers": {"X-API-Key": self.release.key}, "timeout": REQUEST_TIMEOUT}
        return requests.post(url, json={"planHash": approval["planHash"]}, **options).ok

    def look(self) -> list[Sighting]:
        """Returns the incidents that are active or news."""
        now = time.time()
        try:
            items = self.get("incidents", pageSize=100)["items"] or []
            sightings = [Sighting(now, item, is_news(self.incidents.get(item["name"]), item)) for item in items]
            sightings = [it for it in sightings if it.is_news or is_active(it.incident)]
            for it in sightings:
                it.diagnosis = self.detail(it.incident, "diagnosis")
                it.fixes = self.detail(it.incident, "fixes")["items"]
        except requests.RequestException as error:
            print(f"The API has failed: {error}")
            return []
        self.incidents |= {item["name"]: item for item in items}
        for it in sightings:
            it.new_fixes = [fix for fix in it.fixes if self.is_new_proposal(fix)]
        return sightings

    def is_new_proposal(self, fix: Object) -> bool:
        key = fix_key(fix)
        if fix["state"] in ("Preparing", "Refused") or key in self.known_fixes:
            return False
        self.known_fixes.add(key)
        return True

    def mean_seconds(self, figure: str) -> tuple[float, int]:
        """Returns `mttd` or `mttr` over all days, and its number of incidents."""
        days = self.get(f"analytics/{figure}")["items"] or []
        count = sum(day["count"] for day in days)
        return sum(day["value"] * day["count"] for day in days) / max(count, 1), count
