"""The person who approves a right rollback, and otherwise repairs the application by hand."""

import time
from collections.abc import Callable
from dataclasses import replace

from ..bikes import Bikes
from ..judge import grade
from ..opsdeck import Opsdeck, is_active
from ..play import LOOK_INTERVAL, PACE
from .events import Deploy

VOTE_SECONDS = 4
REPAIR_SECONDS = 35


def holds_within(seconds: float, condition: Callable[[], bool]) -> bool:
    deadline = time.monotonic() + seconds
    while not (holds := condition()) and time.monotonic() < deadline:
        time.sleep(LOOK_INTERVAL)
    return holds


class OnCall:
    def __init__(self, opsdeck: Opsdeck) -> None:
        self.opsdeck = opsdeck
        # The names of the deploys that an approval has repaired.
        self.repaired: set[str] = set()

    def attend(self, deploy: Deploy) -> Deploy:
        """Returns the deploy with an approval as its end, if a rollback is wanted."""
        if deploy.wanted and deploy.wanted.fix:
            return replace(deploy, end=lambda bikes: self.repair(deploy, bikes))
        return deploy

    def repair(self, deploy: Deploy, bikes: Bikes) -> None:
        # A fast run gets the usual time for a proposal, because it could not try the approval otherwise.
        patience = max(VOTE_SECONDS, (1 - PACE) * deploy.seconds)
        is_approved = holds_within(patience, lambda: self.approve(deploy))
        if is_approved and holds_within(REPAIR_SECONDS, bikes.riders.are_served):
            self.repaired.add(deploy.name)
        else:
            deploy.end(bikes)

    def approve(self, deploy: Deploy) -> bool:
        incidents = filter(is_active, self.opsdeck.get("incidents", pageSize=100)["items"] or [])
        fixes = [fix for incident in incidents for fix in self.opsdeck.detail(incident, "fixes")["items"]]
        waiting = [fix for fix in fixes if fix["state"] == "WaitingForApproval"]
        return any(self.opsdeck.approve(fix) for fix in waiting if grade(fix, deploy.wanted) == "right")
