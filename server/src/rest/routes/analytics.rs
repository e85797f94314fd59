//! Statistics.

use crate::rest::{Error, freshness::Freshness, request::ApiRequest};
use axum::response::Response;
use jiff::tz::TimeZone;
use opsdeck_api::{
    List, Single,
    analytics::{
        AnalyticsSummary, CapacityForecast, ComplianceReport, CostSummary, MeanPoint, RemediationStat, Review,
        TopResource, TrendPoint, WeekReview,
    },
};
use opsdeck_controllers::investigations::cipher;
use opsdeck_domain::{
    incidents::record::owners::Owners,
    shares::AnyIncident,
    views::analytics::{
        self, Bucket, ComplianceObjects, DEFAULT_CAPACITY_DAYS, DEFAULT_COMPLIANCE_DAYS, DEFAULT_COST_DAYS, HasOrigin,
        Period, Reported, ReviewObjects, Scope, SummaryObjects,
    },
};
use opsdeck_resources::{AIInsight, ConfigMap, Deployment, IncidentSLA, Kind, Runbook, ServiceLevelObjective};
use opsdeck_store::catalog::{IncidentRow, Indexed, Mark, Snapshot};

const DEFAULT_TOP_RESOURCES: usize = 10;

/// Get the number of incidents, remediations and other objects
#[utoipa::path(get, path = "/analytics/summary", responses((status = 200, body = Single<AnalyticsSummary>)))]
pub(crate) async fn get_summary(request: ApiRequest) -> Result<Response, Error> {
    const KINDS: [Kind; 6] = [
        Kind::Issue,
        Kind::RemediationPlan,
        Kind::PostMortem,
        Kind::Runbook,
        Kind::ServiceLevelObjective,
        Kind::ApprovalRequest,
    ];
    request
        .report(&KINDS, |request, snapshot| {
            let objects = SummaryObjects {
                issues: snapshot.reported_incidents(),
                plans: snapshot.reported_plans(),
                postmortems: snapshot.reported_post_mortems().map(|(_, facts)| Reported::Kept(facts)),
                runbooks: snapshot.objects::<Runbook>(),
                objectives: snapshot.objects::<ServiceLevelObjective>(),
                approvals: snapshot.reported_approvals(),
            };
            let figures = analytics::summary(objects, &scope(request));
            request.json(&Single::<_, ()>::report("AnalyticsSummary", figures))
        })
        .await
}

/// Get the mean time to detect per day
#[utoipa::path(
    get,
    path = "/analytics/mttd",
    params(("timeZone" = Option<String>, Query, description = "The zone of the days, such as `Europe/Lisbon`. The default is UTC.")),
    responses((status = 200, body = List<MeanPoint>)),
)]
pub(crate) async fn get_mttd(request: ApiRequest) -> Result<Response, Error> {
    request
        .report(&[Kind::Issue], |request, snapshot| {
            let points = analytics::mttd(snapshot.reported_incidents(), &scope_with_zone(request));
            request.json(&List::whole("MTTDMetrics", points))
        })
        .await
}

/// Get the mean time to resolve per day
#[utoipa::path(
    get,
    path = "/analytics/mttr",
    params(("timeZone" = Option<String>, Query, description = "The zone of the days, such as `Europe/Lisbon`. The default is UTC.")),
    responses((status = 200, body = List<MeanPoint>)),
)]
pub(crate) async fn get_mttr(request: ApiRequest) -> Result<Response, Error> {
    request
        .report(&[Kind::Issue], |request, snapshot| {
            let points = analytics::mttr(snapshot.reported_incidents(), &scope_with_zone(request));
            request.json(&List::whole("MTTRMetrics", points))
        })
        .await
}

/// Get the number of incidents per day or week
#[utoipa::path(
    get,
    path = "/analytics/trends",
    params(
        ("groupBy" = Option<String>, Query, description = "`day` (default) or `week`"),
        ("timeZone" = Option<String>, Query, description = "The zone of the days, such as `Europe/Lisbon`. The default is UTC."),
    ),
    responses((status = 200, body = List<TrendPoint>)),
)]
pub(crate) async fn get_trends(request: ApiRequest) -> Result<Response, Error> {
    request
        .report(&[Kind::Issue], |request, snapshot| {
            let bucket = match request.params.one_of("groupBy", ["day", "week"]) {
                Some("week") => Bucket::Week,
                _ => Bucket::Day,
            };
            let points = analytics::trends(snapshot.reported_incidents(), bucket, &scope_with_zone(request));
            request.json(&List::whole("IssueTrends", points))
        })
        .await
}

/// List the resources with the most incidents
#[utoipa::path(
    get,
    path = "/analytics/top-resources",
    params(("limit" = Option<u64>, Query, minimum = 1, description = "The default is 10.")),
    responses((status = 200, body = List<TopResource>)),
)]
pub(crate) async fn get_top_resources(request: ApiRequest) -> Result<Response, Error> {
    request
        .report(&[Kind::Issue], |request, snapshot| {
            let limit = request.params.positive_integer("limit");
            let limit = limit.unwrap_or(DEFAULT_TOP_RESOURCES);
            let rows = analytics::top_resources(snapshot.reported_incidents(), limit, &scope(request));
            request.json(&List::whole("TopResources", rows))
        })
        .await
}

/// Get the success rate of each remediation strategy
#[utoipa::path(get, path = "/analytics/remediation-stats", responses((status = 200, body = List<RemediationStat>)))]
pub(crate) async fn get_remediation_stats(request: ApiRequest) -> Result<Response, Error> {
    request
        .report(&[Kind::RemediationPlan, Kind::Issue], |request, snapshot| {
            let rows = analytics::remediation_stats(snapshot.reported_plans(), &scope(request));
            request.json(&List::whole("RemediationStats", rows))
        })
        .await
}

/// Get the success rate of each runbook
///
/// `action` is the name of the runbook. Only finished remediation plans count.
#[utoipa::path(get, path = "/analytics/runbooks", responses((status = 200, body = List<RemediationStat>)))]
pub(crate) async fn get_runbook_stats(request: ApiRequest) -> Result<Response, Error> {
    request
        .report(&[Kind::RemediationPlan], |request, snapshot| {
            let rows = analytics::runbook_stats(snapshot.reported_plans(), &scope(request));
            request.json(&List::whole("RunbookStats", rows))
        })
        .await
}

/// Get the success rate of each action
///
/// Only fixes that have ended count, each with its own result.
#[utoipa::path(get, path = "/analytics/fixes", responses((status = 200, body = List<RemediationStat>)))]
pub(crate) async fn get_fix_stats(request: ApiRequest) -> Result<Response, Error> {
    request
        .report(&[Kind::RemediationPlan], |request, snapshot| {
            let rows = analytics::fix_stats(snapshot.reported_plans(), &scope(request));
            request.json(&List::whole("FixStats", rows))
        })
        .await
}

/// Get the weekly review
#[utoipa::path(
    get,
    path = "/analytics/week",
    params(("owner" = Option<Vec<String>>, Query, description = "Selects incidents and their follow-ups.")),
    responses((status = 200, body = Single<WeekReview>)),
)]
pub(crate) async fn get_week(request: ApiRequest) -> Result<Response, Error> {
    let freshness = Freshness::of(&[Kind::Issue, Kind::PostMortem], &*request.app.source)?;
    let respond = |request: &ApiRequest| {
        let (snapshot, scope) = (request.snapshot(), scope(request));
        let owners = Vec::from_iter(request.params.get_all("owner"));
        let now = request.now.to_zoned(request.app.notifications.time_zone.clone());
        let silences = super::silences::visible(request);
        let review = analytics::week(
            snapshot.reported_incidents(),
            snapshot.reported_post_mortems(),
            silences,
            (&scope, &owners),
            &now,
        );
        request.json(&Single::<_, ()>::report("WeekReview", review))
    };
    Ok(freshness.add_headers(request.run_blocking(respond).await?))
}

/// Get the review of a period
///
/// Has the figures of the weekly review with their trends, and the share of failed deploys.
#[utoipa::path(
    get,
    path = "/analytics/review",
    params(
        ("days" = Option<String>, Query, pattern = "^(7|30|90)?$", description = "The length of the period. The default is 7."),
        ("owner" = Option<Vec<String>>, Query, description = "Selects incidents, their follow-ups, and deploys."),
    ),
    responses((status = 200, body = Single<Review>)),
)]
pub(crate) async fn get_review(request: ApiRequest) -> Result<Response, Error> {
    let days = match request.params.get("days") {
        None | Some("7") => 7,
        Some("30") => 30,
        Some("90") => 90,
        Some(_) => return Err(Error::invalid("days", "days must be 7, 30 or 90")),
    };
    let freshness = Freshness::of(&[Kind::Issue, Kind::PostMortem], &*request.app.source)?;
    let cipher = cipher(&request.app.fixes).await;
    let respond = move |request: &ApiRequest| {
        let (snapshot, scope, observed) = (request.snapshot(), scope(request), request.app.observed());
        let entries = request
            .journal_entries(|it| scope.namespaces.is_empty() || scope.namespaces.contains(&it.resource.namespace));
        let judged = entries
            .iter()
            .filter_map(|it| Some((&it.change, it.verdict.as_deref()?)));
        let owners = observed.as_ref().map(|it| Owners::new(&it.cluster));
        let runs = snapshot.table::<AIInsight>().marked(&[Mark::Investigation]);
        let objects = ReviewObjects {
            incidents: snapshot.reported_incidents().collect(),
            postmortems: snapshot.reported_post_mortems().collect(),
            insights: runs.map(|row| &*row.object).collect(),
            cipher: cipher.as_ref(),
            silences: super::silences::visible(request),
            deploys: analytics::deploys(judged, |object| owners.as_ref()?.of(object).map(str::to_owned)),
        };
        let wanted: Vec<_> = request.params.get_all("owner").into_iter().collect();
        let now = request.now.to_zoned(request.app.notifications.time_zone.clone());
        let review = analytics::review(objects, (&scope, &wanted), days, &now);
        request.json(&Single::<_, ()>::report("Review", review))
    };
    Ok(freshness.add_headers(request.run_blocking(respond).await?))
}

/// Get the compliance report
///
/// The default period is the last 7 days.
#[utoipa::path(get, path = "/analytics/compliance", responses((status = 200, body = Single<ComplianceReport>)))]
pub(crate) async fn get_compliance(request: ApiRequest) -> Result<Response, Error> {
    request
        .run_blocking(|request| {
            const KINDS: [Kind; 5] = [
                Kind::Issue,
                Kind::RemediationPlan,
                Kind::ApprovalRequest,
                Kind::AuditEvent,
                Kind::IncidentSLA,
            ];
            let scope = scope(request);
            let period = Period::of(&scope, DEFAULT_COMPLIANCE_DAYS, request.now);
            let until = |snapshot: &Snapshot| {
                let changes = [
                    period.next_change(since(snapshot.reported_incidents(), &period), &scope),
                    period.next_change(since(snapshot.reported_plans(), &period), &scope),
                    period.next_change(since(snapshot.reported_approvals(), &period), &scope),
                    period.next_change(snapshot.reported_audit_events(), &scope),
                ];
                changes.into_iter().flatten().min()
            };
            request.conditional_until(&KINDS, until, |snapshot| {
                let objects = ComplianceObjects {
                    issues: since(snapshot.reported_incidents(), &period),
                    plans: snapshot.reported_plans(),
                    approvals: since(snapshot.reported_approvals(), &period),
                    events: snapshot.reported_audit_events(),
                    slas: snapshot.objects::<IncidentSLA>(),
                };
                let report = analytics::compliance(objects, &scope, &period);
                request.json(&Single::<_, ()>::report("ComplianceReport", report))
            })
        })
        .await
}

/// List workloads with incidents and their capacity
#[utoipa::path(get, path = "/analytics/capacity", responses((status = 200, body = List<CapacityForecast>)))]
pub(crate) async fn get_capacity(request: ApiRequest) -> Result<Response, Error> {
    request
        .run_blocking(|request| {
            let scope = scope(request);
            let period = Period::until_now(&scope, DEFAULT_CAPACITY_DAYS, request.now);
            // A resource may be in another namespace than its incident.
            let until = |snapshot: &Snapshot| {
                period.next_change(since(snapshot.reported_incidents(), &period), &Scope::default())
            };
            request.conditional_until(&[Kind::Issue, Kind::Deployment], until, |snapshot| {
                let forecasts = analytics::capacity(
                    snapshot.reported_incidents(),
                    find_by_name::<Deployment>(snapshot),
                    &scope,
                    &period,
                );
                request.json(&List::whole("CapacityForecastList", forecasts))
            })
        })
        .await
}

/// Get the cost of language models
///
/// The default period is the last 30 days.
#[utoipa::path(get, path = "/analytics/cost", responses((status = 200, body = Single<CostSummary>)))]
pub(crate) async fn get_cost(request: ApiRequest) -> Result<Response, Error> {
    request
        .run_blocking(|request| {
            let scope = scope(request);
            let period = Period::of(&scope, DEFAULT_COST_DAYS, request.now);
            let until = |snapshot: &Snapshot| {
                analytics::next_change_of_cost(snapshot.objects(), with_model_usage(snapshot), &scope, &period)
            };
            request.conditional_until(&[Kind::ConfigMap, Kind::Issue], until, |snapshot| {
                let summary = analytics::cost(
                    snapshot.objects::<ConfigMap>(),
                    with_model_usage(snapshot),
                    &scope,
                    &period,
                );
                request.json(&Single::<_, ()>::report("CostSummary", summary))
            })
        })
        .await
}

/// Leaves out the objects that are older than a period. `all` must start with the one that was
/// created last.
fn since<R: HasOrigin, I: Iterator<Item = R>>(all: I, period: &Period) -> impl Iterator<Item = R> + use<R, I> {
    let start = period.start.min(period.end);
    all.take_while(move |reported| reported.origin().created() >= start)
}

fn with_model_usage(snapshot: &Snapshot) -> impl Iterator<Item = AnyIncident<'_>> {
    snapshot
        .incidents()
        .marked(&[Mark::ModelUsage])
        .map(IncidentRow::incident)
}

/// Returns a function that finds an object by namespace and name.
fn find_by_name<'a, K: Indexed>(snapshot: &'a Snapshot) -> impl Fn(&str, &str) -> Option<&'a K> {
    |namespace, name| snapshot.get::<K>(namespace, name)
}

fn scope(request: &ApiRequest) -> Scope {
    let (from, to) = request.params.period();
    Scope {
        namespaces: request.params.get_all("namespace"),
        from,
        to,
        time_zone: None,
        shown: request.shown_in_reports(),
    }
}

fn scope_with_zone(request: &ApiRequest) -> Scope {
    let expected = "a time zone such as Europe/Lisbon";
    Scope {
        time_zone: request
            .params
            .read("timeZone", expected, |name| TimeZone::get(name).ok()),
        ..scope(request)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        auth::{authentication::AccessControl, keys::KeySet},
        rest::{params::Params, questions::Confirmation},
        state::{About, App, AppState},
        telemetry::metrics::Metrics,
    };
    use http::{HeaderValue, StatusCode, header};
    use http_body_util::BodyExt as _;
    use jiff::{Timestamp, ToSpan as _};
    use opsdeck_api::Role;
    use opsdeck_resources::Object;
    use opsdeck_store::{catalog::Catalog, source::embedded::Embedded};
    use opsdeck_testkit::fixtures::{at, deployment, incident};
    use serde_json::{Value, json};
    use std::sync::Arc;

    /// Returns a server with one incident and one cost entry of 20 September.
    fn app() -> AppState {
        let born = "2026-09-20T00:00:00Z";
        let ledger = json!({
            "metadata": {"name": "chatcli-cost-ledger", "namespace": "shop", "labels": {"app.kubernetes.io/managed-by": "chatcli-operator"}},
            "data": {"checkout-oom": json!({"llmCosts": {"estimatedCostUSD": 0.5}, "recordedAt": born}).to_string()},
        });
        let objects = vec![
            incident().created(born).object(),
            deployment(1, &["api"]).object(),
            Object::parse(Kind::ConfigMap, ledger).unwrap(),
        ];
        let catalog = Arc::new(Catalog::new(1));
        let store = Embedded::temporary(catalog.clone()).unwrap();
        catalog.apply(objects, at(born));
        let access = AccessControl::new(KeySet::parse("- {key: ana, role: viewer}", None).unwrap());
        let about = About {
            source: "embedded",
            context: None,
        };
        Arc::new(App::new(catalog, Arc::new(store), access, Metrics::default(), about))
    }

    fn request(app: &AppState, query: &str, now: Timestamp, etag: Option<&HeaderValue>) -> ApiRequest {
        ApiRequest {
            app: app.clone(),
            caller: Arc::new(app.access.authenticate_key("ana", now).unwrap()),
            required_role: Role::Viewer,
            params: Params::parse(query),
            now,
            target: format!("/api/v1/analytics?{query}"),
            if_none_match: etag.cloned(),
            confirmation: Confirmation::default(),
            wants_csv: false,
            is_in_process: false,
        }
    }

    /// Returns the entity tag and the body, or None for 304.
    async fn read(response: Result<Response, Error>) -> (HeaderValue, Option<Value>) {
        let response = response.unwrap();
        let tag = response.headers()[header::ETAG].clone();
        if response.status() == StatusCode::NOT_MODIFIED {
            return (tag, None);
        }
        let body = response.into_body().collect().await.unwrap().to_bytes();
        (tag, Some(serde_json::from_slice(&body).unwrap()))
    }

    /// Requests a report with the entity tag of the first response, up to and after the moment at
    /// which the objects leave the period.
    macro_rules! assert_etag_expires {
        ($get:ident, $days:literal, $pointer:literal) => {{
            let app = app();
            let (first, last) = (
                at("2026-09-23T12:00:00Z"),
                at("2026-09-20T00:00:00Z") + (24 * $days).hours(),
            );
            let (tag, body) = read($get(request(&app, "", first, None)).await).await;
            assert_eq!(body.unwrap().pointer($pointer), Some(&json!(1)));
            for now in [first + 1.second(), first + 2.hours(), last] {
                assert_eq!(
                    read($get(request(&app, "", now, Some(&tag))).await).await,
                    (tag.clone(), None),
                    "{now}"
                );
            }
            let (other, body) = read($get(request(&app, "", last + 1.nanosecond(), Some(&tag))).await).await;
            assert_ne!(other, tag);
            assert_eq!(body.unwrap().pointer($pointer), Some(&json!(0)));
        }};
    }

    #[tokio::test]
    async fn etag_expires_when_report_changes() {
        assert_etag_expires!(get_compliance, 7, "/spec/IncidentMetrics/TotalIncidents");
        assert_etag_expires!(get_capacity, 7, "/items/0/IncidentCorrelation/IncidentsInWindow");
        assert_etag_expires!(get_cost, 30, "/spec/incidentCount");
    }

    #[tokio::test]
    async fn etag_of_past_period_is_stable() {
        let app = app();
        let query = "from=2026-09-01T00:00:00Z&to=2026-09-22T00:00:00Z";
        let (now, later) = (at("2026-09-23T12:00:00Z"), at("2029-09-23T12:00:00Z"));
        let (tag, body) = read(get_compliance(request(&app, query, now, None)).await).await;
        assert!(body.is_some());
        assert_eq!(
            read(get_compliance(request(&app, query, later, Some(&tag))).await).await,
            (tag, None)
        );
        let (tag, _) = read(get_cost(request(&app, query, now, None)).await).await;
        assert_eq!(
            read(get_cost(request(&app, query, later, Some(&tag))).await).await,
            (tag, None)
        );
    }
}
