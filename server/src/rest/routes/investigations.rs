//! The runs of a model. The controller `investigations` takes their steps.

use crate::rest::{Error, request::ApiRequest};
use axum::{extract::Path, response::Response};
use jiff::Timestamp;
use opsdeck_api::{
    Single,
    investigation::{IncidentInvestigations, Investigation},
};
use opsdeck_controllers::investigations::{StoredRun, cipher, prepare, runs};
use opsdeck_domain::{
    access::audit::AuditAction,
    investigations::{Run, record},
    shares,
    storage::cipher::Cipher,
};
use opsdeck_resources::{AIInsight, Issue, Typed as _};
use opsdeck_store::catalog::{IncidentRow, Snapshot};
use std::{sync::Arc, time::Duration};

/// The time until the object of another replica is in the catalog.
const CREATION_TIMEOUT: Duration = Duration::from_secs(5);

/// List the investigations of an incident
///
/// A caller who may not read objects gets no texts from the first step that reads logs or
/// objects.
#[utoipa::path(
    get,
    path = "/incidents/{name}/investigations",
    responses((status = 200, body = Single<IncidentInvestigations>)),
)]
pub(crate) async fn list_investigations(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    request.require_synced::<Issue>()?;
    let snapshot = request.snapshot();
    let mut list = IncidentInvestigations {
        model: request.explainer().ok().map(|it| it.model.name().to_owned()),
        ..IncidentInvestigations::default()
    };
    // A share has no runs, and nobody can start one for it.
    if let IncidentRow::Stored(row) = request.find_incident(&snapshot, &name)? {
        let (issue, cipher) = (row.stored(), cipher(&request.app.fixes).await);
        let runs = cipher.map_or(Vec::new(), |cipher| runs(issue, &snapshot, &cipher));
        list.items = runs.iter().map(|stored| request.show_run(stored)).collect();
        if list.model.is_some() && !runs.iter().any(is_running) {
            list.notice = prepare(issue, &snapshot, &request.fixes(), request.now).await.err();
            list.accepts_requests = list.notice.is_none();
        }
    } else if list.model.is_some() {
        list.notice = Some(shares::only_a_part());
    }
    request.json(&Single::<_, ()>::report("IncidentInvestigations", list))
}

/// Let the language model investigate an incident
///
/// The response comes at once. While a run continues, a repeated request returns that run. Each
/// change is a fix that waits for a person, and the caller counts as its proposer.
#[utoipa::path(
    post,
    path = "/incidents/{name}/investigations",
    responses((status = 200, body = Single<Investigation>)),
)]
pub(crate) async fn start_investigation(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    let issue = request.find_for_write::<Issue>(&name)?;
    let (cipher, snapshot) = (request.run_cipher().await?, request.snapshot());
    if let Some(running) = runs(&issue, &snapshot, &cipher).into_iter().find(is_running) {
        return request.run_response(&running);
    }
    let prepared = prepare(&issue, &snapshot, &request.fixes(), request.now).await;
    let (address, run) = prepared.map_err(Error::not_possible)?;
    let creation = record::create(address.clone(), &issue, &run.model);
    request.app.writer.write_idempotent(creation).await?;
    let find = |snapshot: &Snapshot| snapshot.object::<AIInsight>(&address).cloned();
    let object = (request.unrestricted_catalog()).wait_for(request.scope(), CREATION_TIMEOUT, find);
    let object = object.await.ok_or_else(Error::replaced)?;
    let start = move |existing: Option<Run>, _| existing.is_none().then(|| run.clone());
    (request.update_run(object, cipher, AuditAction::InvestigationStarted, start)).await
}

/// Stop the investigation of an incident
///
/// A fix that the run has proposed stays: it still waits for a vote, or is still proven.
#[utoipa::path(
    post,
    path = "/incidents/{name}/investigations/stop",
    responses((status = 200, body = Single<Investigation>)),
)]
pub(crate) async fn stop_investigation(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    let issue = request.find_for_write::<Issue>(&name)?;
    let cipher = request.run_cipher().await?;
    let running = runs(&issue, &request.snapshot(), &cipher).into_iter().find(is_running);
    let running = running.ok_or_else(|| Error::not_possible("No investigation of this incident is running."))?;
    let by = request.caller.principal.name.clone();
    let stop = move |run: Option<Run>, now| {
        let mut run = run.filter(|run| run.end.is_none())?;
        run.stop(&by, now);
        Some(run)
    };
    (request.update_run(running.object, cipher, AuditAction::InvestigationStopped, stop)).await
}

fn is_running(stored: &StoredRun) -> bool {
    stored.run.end.is_none()
}

impl ApiRequest {
    pub(super) async fn run_cipher(&self) -> Result<Arc<Cipher>, Error> {
        self.require_synced::<AIInsight>()?;
        let cipher = cipher(&self.app.fixes).await.map(Arc::new);
        let message =
            "The key that signs fixes cannot be read: check that the server's namespace exists, and see its log.";
        cipher.ok_or_else(|| Error::not_possible(message))
    }

    /// Stores the result of `change` with an audit event, unless it is None.
    pub(super) async fn update_run(
        &self,
        object: Arc<AIInsight>,
        cipher: Arc<Cipher>,
        action: AuditAction,
        change: impl Fn(Option<Run>, Timestamp) -> Option<Run> + Send + Sync + 'static,
    ) -> Result<Response, Error> {
        let key = cipher.clone();
        let rule = move |object: &AIInsight, now| {
            let write = change(record::read(object, &key), now).map(|run| record::write(object, &run, &key));
            write.transpose().map_err(Error::internal)
        };
        let object = self.update_object(object, action, rule).await?;
        self.run_response(&StoredRun::read(&object, &cipher).ok_or_else(Error::replaced)?)
    }

    fn run_response(&self, stored: &StoredRun) -> Result<Response, Error> {
        self.json(&Single::<_, ()>::report("Investigation", self.show_run(stored)))
    }

    fn show_run(&self, StoredRun { object, run }: &StoredRun) -> Investigation {
        run.view(
            object.name(),
            object.namespace(),
            self.may_read_manifests(object.namespace()),
        )
    }
}
