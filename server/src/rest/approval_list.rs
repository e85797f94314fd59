//! The list of approval requests. Its order and its groups depend on the incident that the caller
//! sees for a fix, so the catalog cannot keep them.

use super::{Error, request::ApiRequest, shown::members_of};
use axum::response::Response;
use bytes::Bytes;
use opsdeck_api::{
    Role,
    approval::{ApprovalGroup, ApprovalItem, LineChange, Vote},
    incident::{IncidentItem, PART_PREFIX},
    member::common_image,
};
use opsdeck_domain::{
    approvals::approver,
    fixes::{Plan, approval::plan_of},
    shares::AnyIncident,
    storage::object::is_managed,
};
use opsdeck_resources::{ApprovalRequest, ApprovalState, Issue, Severity, Typed as _};
use opsdeck_store::{
    catalog::{Page, Row, RowKey, Selection, Snapshot, Sort},
    json,
};
use serde::Deserialize;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

type Request = Arc<Row<ApprovalRequest>>;
/// The requests of each group, by the request that stands for them.
type Groups = BTreeMap<RowKey, Vec<Request>>;

/// The members of an item that tell who can approve it.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Ballot {
    requires_sign_in: bool,
    votes: Vec<Vote>,
}

impl ApiRequest {
    pub(super) async fn list_approvals(self) -> Result<Response, Error> {
        // A strict query may only have the parameters that were read before its check.
        let _ = (self.is_grouped(), self.params.flag("approvable"));
        let (request, selection) = self.with_selection::<ApprovalRequest>().await?;
        request
            .run_list::<ApprovalRequest>(selection, Self::approvals_selected)
            .await
    }

    fn is_grouped(&self) -> bool {
        self.params.one_of("group", ["none", "incident"]) == Some("incident") && !self.is_export()
    }

    fn approvals_selected(&self, snapshot: &Snapshot, selection: &Selection) -> Result<Response, Error> {
        let plans = self.app.fixes.plans(snapshot);
        let is_approvable = self.params.flag("approvable");
        let mut waiting: Vec<&Request> = Vec::new();
        if is_approvable.is_some() || self.is_grouped() || selection.sort == Sort::Urgency {
            let selection = selection.clone().filter("waiting", ["true"]);
            waiting.extend(snapshot.table::<ApprovalRequest>().matching(&selection));
        }
        let mut approvable: BTreeSet<&RowKey> = BTreeSet::new();
        if is_approvable.is_some() {
            approvable.extend(waiting.iter().filter(|row| self.can_approve(row)).map(|row| row.key()));
        }
        let waiting_count = waiting.len();
        waiting.retain(|row| is_approvable.is_none_or(|it| it == approvable.contains(row.key())));
        let mut incidents: BTreeMap<&RowKey, Option<AnyIncident<'_>>> = BTreeMap::new();
        if self.is_grouped() || selection.sort == Sort::Urgency {
            incidents.extend(
                waiting
                    .iter()
                    .map(|row| (row.key(), self.listed_incident(snapshot, row, &plans))),
            );
        }
        let groups = if self.is_grouped() {
            groups(&waiting, &incidents)
        } else {
            Groups::new()
        };
        let followers = groups.values().flat_map(|rows| rows.iter().skip(1));
        let followers = BTreeSet::from_iter(followers.map(|row| row.key().clone()));
        let render = move |request: &Self, snapshot: &Snapshot, row: &Row<ApprovalRequest>| match groups.get(row.key())
        {
            Some(rows) => request.group_item(snapshot, rows, &plans),
            None => request.approval_item(snapshot, row, &plans),
        };
        // Only waiting requests are left out or moved, so no later row can get onto the page.
        let (page, size) = self.wanted_page();
        let first_rows = (1, page.saturating_mul(size).saturating_add(waiting_count));
        let selection = (selection.clone()).filter("waiting", (is_approvable == Some(true)).then_some("true"));
        let Page { total, mut rows } = self.sorted_page::<ApprovalRequest>(
            snapshot,
            &selection,
            first_rows,
            &|row| self.has_sorted_item(row) || can_have_fix_or_group(&row.object),
            &|row| render(self, snapshot, row),
        )?;
        let total = total - (waiting_count - waiting.len()) - followers.len();
        rows.retain(|row| {
            !followers.contains(row.key()) && is_approvable.is_none_or(|it| it == approvable.contains(row.key()))
        });
        if selection.sort == Sort::Urgency {
            rows.sort_by_cached_key(|row| incidents.get(row.key()).map_or(usize::MAX, |issue| rank(*issue)));
        }
        self.respond_with_rows(snapshot, (total, &rows), render)
    }

    fn can_approve(&self, row: &Request) -> bool {
        let caller = &self.caller;
        if caller.is_agent || caller.grants.role_in(row.namespace()) < Some(Role::Operator) {
            return false;
        }
        let ballot: Ballot = serde_json::from_slice(&row.item).unwrap_or_default();
        let own = approver::of_principal(&caller.principal);
        let has_voted = (ballot.votes.iter()).any(|vote| !vote.ignored && approver::is_same_seat(&vote.approver, &own));
        !has_voted && (caller.principal.person.is_some() || !ballot.requires_sign_in)
    }

    fn listed_incident<'a>(&self, snapshot: &'a Snapshot, row: &Request, plans: &[Plan]) -> Option<AnyIncident<'a>> {
        let name = &row.object.spec.issue_ref.name;
        if name.starts_with(PART_PREFIX) {
            let plan = plan_of(&row.object, plans)?;
            return self.shared_incident(snapshot, plan.object.namespace(), &plan.record.incident);
        }
        snapshot.get::<Issue>(row.namespace(), name).map(AnyIncident::Stored)
    }

    fn approval_item(&self, snapshot: &Snapshot, row: &Row<ApprovalRequest>, plans: &[Plan]) -> Bytes {
        let item = self.listed_item(snapshot, row);
        self.item_with_fix(&row.object, &item, plans).map_or(item, Into::into)
    }

    /// Returns the item of the first request, with the summary of all.
    fn group_item(&self, snapshot: &Snapshot, rows: &[Request], plans: &[Plan]) -> Bytes {
        let read = |row: &Request| serde_json::from_slice(&self.approval_item(snapshot, row, plans)).ok();
        let items: Vec<ApprovalItem> = rows.iter().filter_map(read).collect();
        let group = Some(summary(snapshot, &items));
        let first = items.into_iter().next().unwrap_or_default();
        json::to_masked_bytes(&ApprovalItem { group, ..first }).into()
    }
}

fn can_have_fix_or_group(request: &ApprovalRequest) -> bool {
    is_managed(request) || request.current_state() == ApprovalState::Pending
}

/// Returns the position of an incident's severity, from the most severe.
fn rank(incident: Option<AnyIncident<'_>>) -> usize {
    let position =
        |incident: AnyIncident<'_>| (Severity::KNOWN.iter()).position(|known| *known == incident.severity().as_str());
    incident.and_then(position).unwrap_or(Severity::KNOWN.len())
}

/// `waiting` starts with the newest request, and each group with its oldest one.
fn groups(waiting: &[&Request], incidents: &BTreeMap<&RowKey, Option<AnyIncident<'_>>>) -> Groups {
    let (mut groups, mut oldest) = (Groups::new(), BTreeMap::new());
    for row in waiting.iter().rev() {
        let first = match incidents.get(row.key()).copied().flatten() {
            Some(incident) => *oldest
                .entry((incident.namespace(), incident.name()))
                .or_insert(row.key()),
            None => row.key(),
        };
        groups.entry(first.clone()).or_default().push(Arc::clone(row));
    }
    groups
}

fn summary(snapshot: &Snapshot, items: &[ApprovalItem]) -> ApprovalGroup {
    let targets = items.iter().filter_map(|item| item.actions.first()?.target.as_ref());
    let targets = BTreeSet::from_iter(targets.map(|it| (it.name.as_str(), it.namespace.as_str())));
    let namespaces = BTreeSet::from_iter(items.iter().map(|item| item.namespace.clone()));
    let mut owners: BTreeSet<String> = BTreeSet::new();
    let incident = items.first().and_then(|item| item.issue.as_ref());
    if let Some(row) = incident.and_then(|it| snapshot.incidents().get(&it.namespace, &it.name)) {
        for member in members_of(snapshot, row.incident()) {
            if targets.contains(&(member.resource.name.as_str(), member.resource.namespace.as_str())) {
                owners.extend(member.owner);
            }
        }
        if owners.is_empty() {
            owners.extend(
                serde_json::from_slice::<IncidentItem>(row.item())
                    .unwrap_or_default()
                    .owner,
            );
        }
    }
    ApprovalGroup {
        count: items.len(),
        targets: targets.iter().map(|(name, _)| (*name).to_owned()).collect(),
        namespaces: namespaces.into_iter().collect(),
        owners: owners.into_iter().collect(),
        image: common_image(items.iter().map(|item| (".image", restored_image(item)))),
        missing: items.iter().map(|item| item.missing).max().unwrap_or_default(),
        has_remarks: items.iter().any(ApprovalItem::has_remarks),
        loses_data: items.iter().any(ApprovalItem::loses_data),
    }
}

/// Returns the image that a rollback sets, if it changes nothing else.
fn restored_image(item: &ApprovalItem) -> Option<&str> {
    let kind = &item.actions.first()?.kind;
    let mut added = item.diff.iter().filter(|line| line.change == LineChange::Added);
    let image = added
        .next()?
        .text
        .trim_start_matches([' ', '-'])
        .strip_prefix("image: ")?;
    let is_rollback = kind.starts_with("Rollback") || kind == "RevertField";
    (is_rollback && added.next().is_none()).then_some(image)
}
