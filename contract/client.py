"""Lists incidents and approves a request with the client generated from the OpenAPI document.

Usage: client.py ADDRESS KEY. The generated package opsdeck_client must be importable.
"""

import sys

from opsdeck_client import AuthenticatedClient
from opsdeck_client.api.approvals import approve_approval, list_approvals
from opsdeck_client.api.incidents import list_incidents
from opsdeck_client.api.postmortems import list_postmortems
from opsdeck_client.models import ErrorBody, ListApprovalItem, ListIncidentItem, SingleApprovalItem, VoteBody
from opsdeck_client.models.list_approvals_state_item import ListApprovalsStateItem
from opsdeck_client.models.list_incidents_severity_item import ListIncidentsSeverityItem

ADDRESS, KEY = sys.argv[1:]


def connect(key: str) -> AuthenticatedClient:
    return AuthenticatedClient(base_url=f"{ADDRESS}/api/v1", token=key, prefix="", auth_header_name="X-API-Key")


client = connect(KEY)

incidents = list_incidents.sync(client=client, severity=[ListIncidentsSeverityItem.CRITICAL], page_size=5)
assert isinstance(incidents, ListIncidentItem), incidents
assert incidents.metadata.total_count > 0 and incidents.items
assert all(item.severity == "critical" for item in incidents.items), incidents.items
assert incidents.items[0].creation_timestamp.tzinfo is not None

postmortems = list_postmortems.sync(client=client)
assert postmortems is not None and not isinstance(postmortems, ErrorBody) and postmortems.items, postmortems

pending = list_approvals.sync(client=client, state=[ListApprovalsStateItem.PENDING], expired=False)
assert isinstance(pending, ListApprovalItem) and pending.items, pending
request = pending.items[0]
vote = VoteBody(approver="Ana", reason="Plan reviewed", plan_hash=request.plan_hash)
target = dict(client=client, name=request.name, namespace=request.namespace)
approved = approve_approval.sync(**target, body=vote)
assert isinstance(approved, SingleApprovalItem), approved
votes = approved.status.votes
assert any(vote.approver.startswith("Ana ") and vote.decision == "approved" for vote in votes), votes

repeated = approve_approval.sync(**target, body=vote)
assert isinstance(repeated, ErrorBody) and repeated.code == 409 and repeated.reason in ("already_voted", "already_decided"), repeated

unauthorized = list_incidents.sync(client=connect("no-such-key"))
assert isinstance(unauthorized, ErrorBody) and unauthorized.code == 401, unauthorized
print(f"the generated client read {incidents.metadata.total_count} critical incidents and approved {request.name}")
