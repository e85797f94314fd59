//! The state of the diagnosis, and its result for an incident.

use super::{fleet::with_members, members::own_checks};
use crate::{
    rest::{Error, request::ApiRequest},
    state::DIAGNOSIS_STALE_AFTER,
};
use axum::{extract::Path, response::Response};
use opsdeck_api::{
    Single,
    access::Scope,
    clue::Check,
    diagnosis::{DiagnosisStatus, IncidentDiagnosis, Origin, RelatedIncident},
    incident::IncidentEnding,
};
use opsdeck_controllers::investigations::{cipher, runs};
use opsdeck_domain::{
    fixes::earlier::{certainty_after, proven_restart},
    fleet::Summary,
    incidents::{
        evidence::{errors, redaction, related},
        record::{correction, ending, imports},
    },
    shares::AnyIncident,
    storage::wire,
    views,
};
use opsdeck_resources::{AIInsight, AuditEvent, Issue, Typed as _, moment};
use opsdeck_store::{
    catalog::{IncidentRow, Selection, Snapshot},
    fixes::commands::add_context,
};

/// Get the state of the diagnosis
///
/// Tells which cluster or recording was checked, when, and with what result. For a caller
/// that is limited to namespaces, the numbers are those of these namespaces.
#[utoipa::path(
    get,
    path = "/diagnosis",
    params(("inNamespace" = Option<String>, Query, description = "Limits the numbers to this namespace.")),
    responses((status = 200, body = Single<DiagnosisStatus>)),
)]
pub(crate) async fn get_diagnosis(request: ApiRequest) -> Result<Response, Error> {
    let scope = match request.params.get("inNamespace") {
        // A pattern could match namespaces outside the caller's scope.
        Some(name) if name.contains('*') || !request.scope().contains(name) => Scope::Namespaces(Vec::new()),
        Some(name) => Scope::Namespaces(vec![name.to_owned()]),
        None => request.scope(),
    };
    let status = redaction::diagnosis_status(current_status(&request), &scope);
    request.json(&Single::<_, ()>::report("DiagnosisStatus", status))
}

/// Get the cause of an incident with its evidence
///
/// Contains impact, cause, changes, fix, pods, events and the first errors with their stack traces.
/// All members are empty for an incident of the ChatCLI operator.
#[utoipa::path(
    get,
    path = "/incidents/{name}/diagnosis",
    params(("lang" = Option<String>, Query, description = "`pt-BR` translates the sentences.")),
    responses((status = 200, body = Single<IncidentDiagnosis>)),
)]
pub(crate) async fn get_incident_diagnosis(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    let cipher = cipher(&request.app.fixes).await;
    with_members(&request, &[Issue::KIND, AIInsight::KIND], |snapshot, fleet| {
        let incident = request.find_incident(snapshot, &name)?.incident();
        let insight = snapshot.unredacted_insight_of(incident);
        let mut report = incident.report_with_logs(insight, &request.scope(), &request.scope_of_logs());
        errors::mask_stored(&mut report, |namespace| request.app.credentials(namespace));
        errors::read_traces(&mut report);
        if let Some(observed) = request.app.observed() {
            errors::mark_deleted_pods(&mut report, &observed.cluster);
        }
        let error = report.main_error(&wire::resource(incident.subject()));
        report.has_code = error.is_some_and(|log| request.has_code(log));
        request.translate_report(&mut report, || incident.phrases(insight));
        if let (Some(access), Some(fix)) = (&request.app.fixes.read_only_access, &mut report.fix) {
            add_context(access, fix, incident.command_facts(insight).unwrap_or_default());
        }
        let same_object = Selection::default()
            .filter("namespace", [incident.namespace()])
            .filter("resource", [incident.subject().name.as_str()]);
        let others = || snapshot.incidents().matching(&same_object).map(IncidentRow::incident);
        report.earlier = views::related::earlier(incident, others());
        if let Some(issue) = incident.source_issue() {
            report.earlier_correction = correction::earlier(issue, others().filter_map(AnyIncident::source_issue));
            report.probably_part_of = known_cause(&request, snapshot, issue);
            report.links = request.incident_links(issue, &report);
        }
        if report.probably_part_of.is_some() {
            // The check covers only the callees of the same namespace.
            report.inconclusive.retain(|it| it.check != Check::Calls);
        }
        match incident {
            AnyIncident::Share(_) => report.ruled_out.extend(own_checks(&request, incident)),
            AnyIncident::Stored(issue) => {
                add_results_of_fixes(&mut report, &request, snapshot, issue);
                if let Some(cipher) = &cipher {
                    let newest = runs(issue, snapshot, cipher).into_iter().find_map(|it| it.run.finding);
                    report.has_model_finding =
                        newest.is_some_and(|it| it.verdict.is_none_or(|verdict| verdict.correct));
                }
                report.failed_elsewhere =
                    fleet.map_or(Vec::new(), |fleet| fleet.failed_in_members(&Summary::of(issue)));
            }
        }
        request.json(&Single::<_, ()>::report("IncidentDiagnosis", report))
    })
}

fn add_results_of_fixes(report: &mut IncidentDiagnosis, request: &ApiRequest, snapshot: &Snapshot, issue: &Issue) {
    if let Some(last) = report.earlier.first() {
        let plans = request.app.fixes.plans(snapshot);
        let own = plans.iter().filter(|plan| plan.object.namespace() == issue.namespace());
        report.proven_restart = proven_restart(issue, last, own.map(|plan| &*plan.record));
    }
    if ending::of(issue) == Some(IncidentEnding::Fixed) {
        let plans = request.app.fixes.plans(snapshot);
        let last = plans.iter().rfind(|plan| {
            let is_own = plan.object.namespace() == issue.namespace() && plan.record.incident.name == issue.name();
            is_own && plan.record.is_attempt()
        });
        report.certainty = certainty_after(last.map(|plan| &*plan.record), report.certainty);
    }
}

/// Returns the incident behind an alert or a declaration, if the caller may see it.
fn known_cause(request: &ApiRequest, snapshot: &Snapshot, issue: &Issue) -> Option<RelatedIncident> {
    let observed = request.app.observed()?;
    related::findings(issue, &observed.diagnosis.findings).find_map(|finding| {
        let selection = Selection::default().filter("resource", [finding.resource.name.as_str()]);
        views::related::of_finding(finding, snapshot.believed(snapshot.incidents().matching(&selection)))
    })
}

/// Returns the latest result for the cluster. Without a cluster, returns that of the last imported
/// recording.
pub(super) fn current_status(request: &ApiRequest) -> DiagnosisStatus {
    let (app, now) = (&request.app, request.now);
    let mut status = app.diagnosis.borrow().clone();
    let checked_at = status.checked_at.as_deref().and_then(moment::parse);
    let has_started = checked_at.is_some() || !status.notice.is_empty();
    if app.about.source == "preview" {
        status.origin = Origin::Sample;
    } else if app.about.source == "kubernetes" || app.about.context.is_some() || has_started {
        status.origin = Origin::Cluster;
        status.name.clone_from(&app.about.context);
        status.stale = checked_at.is_some_and(|checked_at| now.duration_since(checked_at) > DIAGNOSIS_STALE_AFTER);
    } else if let Some(imported) = last_import(request) {
        status = imported;
    }
    status
}

fn last_import(request: &ApiRequest) -> Option<DiagnosisStatus> {
    // Every caller must learn that the data are not live.
    let snapshot = request.unrestricted_catalog().snapshot();
    let selection = Selection::default().filter("type", [imports::EVENT_TYPE]);
    let newest = snapshot.table::<AuditEvent>().matching(&selection).next()?;
    imports::status(&newest.object, snapshot.objects())
}
