//! The fixes of incidents: proposals and the undo.

use crate::rest::{Error, json::Json, request::ApiRequest};
use axum::{extract::Path, response::Response};
use opsdeck_api::{
    Single,
    fix::{Fix, IncidentFixes, ProposalBody},
};
use opsdeck_domain::{
    fixes::{FixSubject, Plan, Proposed},
    questions,
    shares::AnyIncident,
};
use opsdeck_resources::{Action, Issue, RemediationPlan, Typed as _};

/// List the fixes of an incident
#[utoipa::path(
    get,
    path = "/incidents/{name}/fixes",
    params(("lang" = Option<String>, Query, description = "`pt-BR` translates the sentences.")),
    responses((status = 200, body = Single<IncidentFixes>)),
)]
pub(crate) async fn list_fixes(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    request.require_synced::<Issue>()?;
    let snapshot = request.snapshot();
    let mut fixes = match request.find_incident(&snapshot, &name)?.incident() {
        AnyIncident::Stored(issue) => request.fixes().list(issue).await,
        AnyIncident::Share(share) => request.fixes().list_of_share(share).await,
    };
    request.translate_fixes(&mut fixes);
    request.json(&Single::<_, ()>::report("IncidentFixes", fixes))
}

/// Propose a fix
///
/// The response comes after the dry run. The proposal replaces the one that waits, unless it is
/// refused.
#[utoipa::path(post, path = "/incidents/{name}/fixes", responses((status = 200, body = Single<Fix>)))]
pub(crate) async fn propose_fix(
    Path(name): Path<String>,
    request: ApiRequest,
    Json(mut body): Json<ProposalBody>,
) -> Result<Response, Error> {
    let issue = request.find_for_write::<Issue>(&name)?;
    body.reason = Some(request.masked_reason(body.reason.as_deref(), issue.namespace())?);
    let (fixes, is_agent) = (request.fixes(), request.caller.is_agent_in(issue.namespace()));
    let subject = FixSubject::Incident(&issue);
    let authorize = |proposal: &Proposed| {
        request.require_role_for_proposal(proposal)?;
        request.confirm_proposal(&subject, &proposal.actions)
    };
    request.fix_response(&fixes.propose(&subject, body, is_agent, authorize).await?)
}

/// Get the fix of a remediation plan
///
/// Only the plans that Opsdeck runs have one.
#[utoipa::path(
    get,
    path = "/remediations/{name}/fix",
    params(("lang" = Option<String>, Query, description = "`pt-BR` translates the sentences.")),
    responses((status = 200, body = Single<Fix>)),
)]
pub(crate) async fn get_fix(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    let plan = request.find_fix(&name).await?;
    request.fix_response(&plan)
}

/// Request the undo of a fix
///
/// The response is a new fix with its own diff, which waits for approval.
#[utoipa::path(post, path = "/remediations/{name}/undo", responses((status = 200, body = Single<Fix>)))]
pub(crate) async fn undo_fix(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    let plan = request.find_fix(&name).await?;
    request.require_role_for_fix(&plan)?;
    request.fix_response(&request.fixes().undo(&plan).await?)
}

impl ApiRequest {
    /// Returns the plan with this name, if it has a valid record.
    pub(super) async fn find_fix(&self, name: &str) -> Result<Plan, Error> {
        self.require_synced::<Issue>()?;
        self.app.fixes.load_key().await;
        Ok(self
            .fixes()
            .of_plan(&self.find::<RemediationPlan>(&self.snapshot(), name)?.object)?)
    }

    /// Asks about sizes without a unit, and about the fixes that a proposal withdraws.
    pub(super) fn confirm_proposal(&self, subject: &FixSubject<'_>, actions: &[Action]) -> Result<(), Error> {
        self.confirmation.require(|| {
            let replaced = self.fixes().replaced_by(subject, actions);
            let mut all = questions::missing_units(actions);
            all.extend(replaced.iter().map(questions::replaced_fix));
            all
        })
    }

    pub(super) fn fix_response(&self, plan: &Plan) -> Result<Response, Error> {
        let mut fix = self.fixes().show(plan);
        self.translate_fix(&mut fix);
        self.json(&Single::<_, ()>::report("Fix", fix))
    }
}
