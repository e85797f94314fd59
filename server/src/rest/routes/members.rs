//! The workloads of a shared incident.

use crate::rest::{Error, request::ApiRequest, translation::translate};
use axum::{extract::Path, response::Response};
use http::StatusCode;
use jiff::SignedDuration;
use opsdeck_api::{
    Phrase, Single,
    clue::{Check, IncidentCheck},
    diagnosis::ReplicaCount,
    fix::Fix,
    member::{IncidentMember, IncidentMembers},
    phrase,
};
use opsdeck_domain::{
    formats::duration::later,
    incidents::evidence::{members, redaction},
    shares::AnyIncident,
    storage::wire,
};
use opsdeck_resources::Issue;
use std::collections::BTreeSet;

/// List the workloads of a shared incident
///
/// Each has its owner, its state and its fix. `POST /approvals/bulk` approves several of these
/// fixes. The list is empty if the problem stays in the namespace of one object.
#[utoipa::path(
    get,
    path = "/incidents/{name}/members",
    params(
        ("page" = Option<u32>, Query, minimum = 1, description = "Starts at 1."),
        ("pageSize" = Option<u32>, Query, minimum = 1, description = "The default is 20."),
        ("lang" = Option<String>, Query, description = "`pt-BR` translates the sentences."),
    ),
    responses((status = 200, body = Single<IncidentMembers>)),
)]
pub(crate) async fn list_members(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    request.require_synced::<Issue>()?;
    let snapshot = request.snapshot();
    let incident = match request.find_incident(&snapshot, &name) {
        // Only released routes have to call an incident an issue.
        Err(error) if error.status() == StatusCode::NOT_FOUND => {
            return Err(Error::not_found(phrase!("incident not found: {name}")));
        }
        found => found?.incident(),
    };
    let mut all = redaction::members(
        incident.members(snapshot.unredacted_insight_of(incident)),
        &request.scope(),
    );
    if let Some(issue) = incident.source_issue() {
        all = members::of(issue, all);
    }
    request.fixes().add_fixes(&mut all, incident.closed_at()).await;
    all.sort_by_key(|it| {
        (
            it.recovered_at.is_some(),
            waiting(it).is_none(),
            !waiting(it).is_some_and(Fix::is_plain),
        )
    });
    let counts = IncidentMembers {
        down: all.iter().filter(|it| it.recovered_at.is_none()).count(),
        waiting: all.iter().filter_map(waiting).count(),
        owners: BTreeSet::from_iter(all.iter().filter_map(|it| it.owner.as_ref())).len(),
        ..IncidentMembers::default()
    };
    let (metadata, mut items) = request.params.page_of(all)?;
    items
        .iter_mut()
        .flat_map(|it| &mut it.fix)
        .for_each(|fix| request.translate_fix(fix));
    let is_open = incident.is_open();
    request
        .run_blocking(move |request| {
            if is_open {
                add_replicas(request, &mut items);
            }
            request.json(&Single::<_, ()>::report(
                "IncidentMembers",
                IncidentMembers {
                    metadata,
                    items,
                    ..counts
                },
            ))
        })
        .await
}

/// Returns what the present data of a team rule out, while a cause elsewhere affects its workloads.
pub(super) fn own_checks(request: &ApiRequest, share: AnyIncident<'_>) -> Vec<IncidentCheck> {
    let (mut members, namespace) = (share.members(None), share.namespace());
    let is_outside = share.is_open() && members.iter().all(|member| member.change.is_none());
    if !is_outside || members.is_empty() || request.app.observed().is_none() {
        return Vec::new();
    }
    add_replicas(request, &mut members);
    let counts: Option<Vec<_>> = members.iter().map(|member| member.replicas).collect();
    let counts = counts.unwrap_or_default();
    let pods: i32 = counts.iter().map(|count| count.ready).sum();
    let mut results = Vec::new();
    if pods > 0 && counts.iter().all(|count| count.ready >= count.desired) {
        results.push((Check::Pods, phrase!("{pods}/{pods} ready")));
    }
    let since = later(request.now, SignedDuration::from_hours(-24));
    let changes =
        request.journal_entries(|change| change.resource.namespace == namespace && change.time >= Some(since));
    if changes.is_empty() {
        results.push((
            Check::Deploy,
            phrase!("No change seen in {namespace} in the last 24 hours"),
        ));
    }
    let check = |(check, text): (Check, Phrase)| IncidentCheck {
        check,
        text: translate(&text, request.language()),
        object: wire::resource(share.subject()),
    };
    results.into_iter().map(check).collect()
}

fn waiting(member: &IncidentMember) -> Option<&Fix> {
    member.fix.as_ref().filter(|fix| fix.waiting_approval().is_some())
}

fn add_replicas(request: &ApiRequest, members: &mut [IncidentMember]) {
    let Some(observed) = request.app.observed().filter(|_| !members.is_empty()) else {
        return;
    };
    let workloads = &observed.census().workloads;
    for member in members {
        let own = &member.resource;
        let found = workloads.binary_search_by_key(&[&*own.namespace, &own.name, &own.kind], |it| it.order());
        if let Ok(position) = found {
            let workload = &workloads[position];
            member.replicas = workload
                .replicas
                .map(|(ready, desired)| ReplicaCount { ready, desired });
            member.owner = member.owner.take().or(workload.owner.clone());
        }
    }
}
