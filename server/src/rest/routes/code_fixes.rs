//! The runs of a team's coding agent, and the decisions of people on their diffs.

pub(super) mod start;

use crate::rest::{Error, json::Json, request::ApiRequest};
use axum::{extract::Path, response::Response};
use opsdeck_api::{
    Role, Single,
    code_fix::{CodeFix, CodeFixDecision, IncidentCodeFixes},
};
use opsdeck_code_fixes::{
    queue::NO_AGENT,
    record::{self, StoredRun},
    run::{Event, State, Unexpected},
    view,
};
use opsdeck_controllers::code_fixes::{cipher, freeze, runs};
use opsdeck_domain::{access::audit::AuditAction, storage::cipher::Cipher};
use opsdeck_resources::{AIInsight, Issue, Typed as _};
use opsdeck_store::catalog::IncidentRow;
use std::sync::Arc;

const NO_KEY: &str =
    "The key that signs fixes cannot be read: check that the server's namespace exists, and see its log.";
const NO_DIFF: &str = "No run of this incident has a diff with this hash. Read the diff again.";
const SIMULATED: &str = "This run is simulated. The preview has no Git server, so it opens no pull request.";

/// List the code fixes of an incident
///
/// Only operators get the task, the summary, the log and the diff.
#[utoipa::path(get, path = "/incidents/{name}/code-fixes", responses((status = 200, body = Single<IncidentCodeFixes>)))]
pub(crate) async fn list_code_fixes(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    request.require_synced::<Issue>()?;
    request.require_synced::<AIInsight>()?;
    let snapshot = request.snapshot();
    let IncidentRow::Stored(row) = request.find_incident(&snapshot, &name)? else {
        let list = IncidentCodeFixes {
            notice: Some(request.why_no_agent_for_share()),
            ..IncidentCodeFixes::default()
        };
        return request.json(&Single::<_, ()>::report("IncidentCodeFixes", list));
    };
    let (issue, cipher) = (row.stored(), cipher(&request.app.fixes).await);
    let runs = cipher.map_or(Vec::new(), |cipher| runs(issue, &snapshot, &cipher));
    let mut list = IncidentCodeFixes {
        items: runs.iter().map(|stored| request.show_code_fix(stored)).collect(),
        ..IncidentCodeFixes::default()
    };
    match request.coding_agent(issue) {
        Ok((runner, agent)) => {
            list.agent = Some(request.describe_agent(runner, agent, issue));
            list.notice = request.place_of_code_fix(issue).err();
            list.accepts_requests = list.notice.is_none() && !runs.iter().any(|it| it.run.needs_pod());
        }
        Err(notice) => list.notice = Some(notice),
    }
    request.json(&Single::<_, ()>::report("IncidentCodeFixes", list))
}

/// Stop the code fix of an incident
///
/// Ends the run that is queued or working. Nothing of its work is kept.
#[utoipa::path(post, path = "/incidents/{name}/code-fixes/stop", responses((status = 200, body = Single<CodeFix>)))]
pub(crate) async fn stop_code_fix(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    let (runs, cipher) = request.code_fixes_for_write(&name).await?;
    let newest = runs.first().filter(|it| matches!(it.run.state, State::Stopped { .. }));
    let stored = runs.iter().find(|it| it.run.needs_pod()).or(newest);
    let stored = stored.ok_or_else(|| Error::not_possible("No code fix of this incident is queued or working."))?;
    let by = request.caller.principal.name.clone();
    (request.decide(stored, cipher, AuditAction::CodeFixStopped, Event::Stopped { by })).await
}

/// Open the pull request of a code fix
///
/// Pushes a branch, which runs the repository's CI. The response comes at once, and the run is
/// `Opened` a moment later. A repeated request opens no second pull request.
#[utoipa::path(post, path = "/incidents/{name}/code-fixes/publish", responses((status = 200, body = Single<CodeFix>)))]
pub(crate) async fn publish_code_fix(
    Path(name): Path<String>,
    request: ApiRequest,
    Json(body): Json<CodeFixDecision>,
) -> Result<Response, Error> {
    let (runs, cipher) = request.code_fixes_for_write(&name).await?;
    let stored = with_hash(&runs, &body)?;
    if stored.run.is_simulated {
        return Err(Error::not_possible(SIMULATED));
    }
    request.code_fix_runner().map_err(Error::not_possible)?;
    request.app.fixes.try_refresh().await;
    if let Some(freeze) = freeze(&request.app.fixes, stored.object.namespace()) {
        return Err(Error::not_possible(freeze));
    }
    let by = request.caller.principal.name.clone();
    (request.decide(stored, cipher, AuditAction::CodeFixApproved, Event::Approved { by })).await
}

/// Discard the diff of a code fix
#[utoipa::path(post, path = "/incidents/{name}/code-fixes/discard", responses((status = 200, body = Single<CodeFix>)))]
pub(crate) async fn discard_code_fix(
    Path(name): Path<String>,
    request: ApiRequest,
    Json(body): Json<CodeFixDecision>,
) -> Result<Response, Error> {
    let (runs, cipher) = request.code_fixes_for_write(&name).await?;
    let (stored, by) = (with_hash(&runs, &body)?, request.caller.principal.name.clone());
    (request.decide(stored, cipher, AuditAction::CodeFixDiscarded, Event::Discarded { by })).await
}

fn with_hash<'a>(runs: &'a [StoredRun], CodeFixDecision { hash }: &CodeFixDecision) -> Result<&'a StoredRun, Error> {
    if hash.trim().is_empty() {
        return Err(Error::invalid("hash", opsdeck_api::phrase!("{} is required", "hash")));
    }
    let has_hash = |stored: &&StoredRun| record::hash(&stored.object, &stored.run).as_deref() == Some(hash.trim());
    runs.iter().find(has_hash).ok_or_else(|| Error::not_possible(NO_DIFF))
}

impl ApiRequest {
    async fn code_fix_cipher(&self) -> Result<Arc<Cipher>, Error> {
        self.require_synced::<AIInsight>()?;
        let cipher = cipher(&self.app.fixes).await.map(Arc::new);
        cipher.ok_or_else(|| Error::not_possible(NO_KEY))
    }

    async fn code_fixes_for_write(&self, incident: &str) -> Result<(Vec<StoredRun>, Arc<Cipher>), Error> {
        let issue = self.find_for_write::<Issue>(incident)?;
        let cipher = self.code_fix_cipher().await?;
        Ok((runs(&issue, &self.snapshot(), &cipher), cipher))
    }

    async fn decide(
        &self,
        stored: &StoredRun,
        cipher: Arc<Cipher>,
        action: AuditAction,
        event: Event,
    ) -> Result<Response, Error> {
        let key = cipher.clone();
        let rule = move |object: &AIInsight, now| {
            let before = record::read(object, &key).ok_or_else(|| Error::not_possible(Unexpected::Changed))?;
            let mut run = before.clone();
            run.apply(event.clone(), now).map_err(Error::not_possible)?;
            let write = (run != before).then(|| record::write(object, &run, &key));
            write.transpose().map_err(Error::internal)
        };
        let object = self.update_object(stored.object.clone(), action, rule).await?;
        self.code_fix_response(&StoredRun::read(&object, &cipher).ok_or_else(Error::replaced)?)
    }

    fn code_fix_response(&self, stored: &StoredRun) -> Result<Response, Error> {
        self.json(&Single::<_, ()>::report("CodeFix", self.show_code_fix(stored)))
    }

    fn show_code_fix(&self, stored: &StoredRun) -> CodeFix {
        let namespace = stored.object.namespace();
        let mut stored = stored.clone();
        // Without any agent, no controller ends a run.
        if self.app.code_fixes.is_none() && stored.run.state.name().is_in_progress() {
            let _ = stored.run.apply(Event::failure(NO_AGENT), self.now);
        }
        // The grant of a coding agent is for operators, and not for the role `agent`.
        let mut fix = view::of(&stored, self.caller.grants.allows(Role::Operator, namespace));
        fix.log = fix.log.map(|log| self.app.credentials(namespace).mask(&log));
        fix
    }
}
