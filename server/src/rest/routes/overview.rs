//! The cluster at a glance.

use crate::{
    auth::key_changes::is_within,
    rest::{Error, request::ApiRequest},
};
use axum::response::Response;
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    ResourceRef, Role, Single,
    diagnosis::Blame,
    incident::{IncidentEnding, UNRESOLVED},
    overview::{Activity, Expiry, IncidentBrief, Overview},
};
use opsdeck_domain::{
    storage::{object::resource, wire},
    views::changes::{Change, marks},
};
use opsdeck_instances::certificate_expiry;
use opsdeck_resources::{Instance, Typed as _, moment};
use opsdeck_store::catalog::{IncidentRow, Selection, Sort};

const MAX_INCIDENTS: usize = 8;
/// Bounds the search for ended incidents, whose rows are in the order of their start.
const MAX_SEARCHED: usize = 200;
/// The number of marks that fit on the axis.
const MAX_MARKS: i32 = 16;
const MAX_EXPIRIES: usize = 3;
const EXPIRY_NOTICE: SignedDuration = SignedDuration::from_hours(14 * 24);

/// Get the overview
///
/// Returns the health by namespace and zone, and the recent incidents and changes. It covers only
/// the caller's namespaces.
#[utoipa::path(
    get,
    path = "/overview",
    params(("since" = Option<String>, Query, pattern = "^(1h|24h|7d)?$", description = "The period of `activity`. The default is `1h` during an incident, and else `24h`.")),
    responses((status = 200, body = Single<Overview>)),
)]
pub(crate) async fn get_overview(request: ApiRequest) -> Result<Response, Error> {
    request
        .run_blocking(|request| request.json(&Single::<_, ()>::report("Overview", overview(request)?)))
        .await
}

fn overview(request: &ApiRequest) -> Result<Overview, Error> {
    let snapshot = request.snapshot();
    let open = (Selection::default().filter("state", UNRESOLVED)).filter("silenced", ["false"]);
    let (_, open) = request.incident_page(&snapshot, &open.sorted(Sort::parse("need")), (1, MAX_INCIDENTS + 1))?;
    let period = SignedDuration::from_hours(match request.params.get("since") {
        None if open.is_empty() => 24,
        None | Some("1h") => 1,
        Some("24h") => 24,
        Some("7d") => 7 * 24,
        Some(_) => return Err(Error::invalid("since", "since must be 1h, 24h or 7d")),
    });
    let from = Some(request.now - period);
    let end = |row: &IncidentRow<'_>| -> Option<Timestamp> { row.incident().outage().ended_at };
    let mut closed: Vec<_> = snapshot.incidents().iter().take(MAX_SEARCHED).collect();
    closed.retain(|row| !row.incident().is_open() && row.incident().ending() != Some(IncidentEnding::Dismissed));
    let mut shown = open.iter().chain(closed.iter().filter(|row| end(row) >= from));
    let entries = request.journal_entries(|change| change.time >= from);
    Ok(Overview {
        activity: Activity {
            seconds: period.as_secs(),
            incidents: Vec::from_iter(shown.by_ref().take(MAX_INCIDENTS).filter_map(|row| request.brief(*row))),
            has_more_incidents: shown.next().is_some(),
            changes: marks(entries.iter().rev().map(|entry| &entry.change), period / MAX_MARKS),
        },
        expiring: expiring(request),
        last_ended: closed
            .iter()
            .filter(|row| row.incident().ending() != Some(IncidentEnding::Superseded))
            .max_by_key(|row| end(row))
            .and_then(|row| request.brief(*row)),
        ..request.with_workloads(|view| view.map()).unwrap_or_default()
    })
}

fn expiring(request: &ApiRequest) -> Vec<Expiry> {
    let (snapshot, observed, scope) = (request.snapshot(), request.app.observed(), request.scope());
    let certificates = observed.iter().flat_map(|it| &it.census().expiries);
    let mut all = Vec::from_iter(certificates.map(|(time, it)| (*time, resource(&it.kind, &it.namespace, &it.name))));
    all.retain(|(_, it)| scope.contains(&it.namespace));
    for it in snapshot.objects::<Instance>() {
        all.extend(certificate_expiry(it).map(|time| (time, resource("Instance", it.namespace(), it.name()))));
    }
    let (keys, managed) = (request.app.access.keys.load(), request.caller.grants.scope(Role::Admin));
    let is_admin = request.caller.grants.highest_role() == Some(Role::Admin);
    let own = (keys.iter()).filter(|it| is_admin && is_within(&it.grants, &managed));
    all.extend(own.filter_map(|it| Some((it.expires_at?, resource("APIKey", "", &it.identity)))));
    all.retain(|(time, _)| (request.now..request.now + EXPIRY_NOTICE).contains(time));
    all.sort_by_key(|(time, _)| *time);
    Vec::from_iter(all.iter().take(MAX_EXPIRIES).map(|(time, object)| Expiry {
        resource: wire::resource(object),
        time: moment::format(*time),
    }))
}

impl ApiRequest {
    pub(super) fn brief(&self, row: IncidentRow<'_>) -> Option<IncidentBrief> {
        let is_blamed =
            |it: &&Change| it.blame == Some(Blame::Evidence) && self.scope().contains(&it.resource.namespace);
        let incident = row.incident();
        let stored = incident.changes();
        Some(IncidentBrief {
            title: ResourceRef::is_group_kind(&incident.subject().kind).then(|| incident.description().clone()),
            change: marks(stored.first().into_iter().filter(is_blamed), SignedDuration::ZERO).pop(),
            ..serde_json::from_slice(row.item()).ok()?
        })
    }
}
