//! The source code and the commits behind the stack trace of an incident.

use super::{tracker::refused, workloads::source::SourceAccess};
use crate::rest::{Error, request::ApiRequest};
use axum::{extract::Path, response::Response};
use opsdeck_api::{
    Single,
    code::IncidentCode,
    diagnosis::IncidentDiagnosis,
    stored_log::{IncidentLog, PodRelease},
};
use opsdeck_controllers::source_code::{in_time, release};
use opsdeck_diagnosis::ResourceRef;
use opsdeck_domain::{incidents::evidence::errors, storage::wire};
use opsdeck_resources::{AIInsight, Issue};

const NO_TRACE: &str = "the incident has no stack trace with a file of the application";

/// Get the code behind the stack trace of an incident
///
/// Returns the source lines of the frames, and the commits between the last good image and the one
/// that has logged the error. It needs the same rights as the source code of the workload.
#[utoipa::path(get, path = "/incidents/{name}/code", responses((status = 200, body = Single<IncidentCode>)))]
pub(crate) async fn get_incident_code(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    request.require_synced::<Issue>()?;
    request.require_synced::<AIInsight>()?;
    let snapshot = request.snapshot();
    let incident = request.find_incident(&snapshot, &name)?.incident();
    let mut report = incident.report(snapshot.unredacted_insight_of(incident), &request.scope());
    errors::mask_stored(&mut report, |namespace| request.app.credentials(namespace));
    errors::read_traces(&mut report);
    let log = report.main_error(&wire::resource(incident.subject()));
    let code = request.read_code(log.ok_or_else(|| Error::not_found(NO_TRACE))?, &report);
    let body = request.json(&Single::<_, ()>::report("IncidentCode", code.await?))?;
    Ok(request.with_warnings(body))
}

impl ApiRequest {
    /// Returns whether [`Self::read_code`] can succeed, as far as that is known without Git.
    pub(super) fn has_code(&self, log: &IncidentLog) -> bool {
        let is_granted = match (&self.app.code_simulator, &self.app.source_code) {
            (Some(simulate), _) => simulate(log).is_some(),
            (None, code) => code.as_ref().is_some_and(|code| code.grants.covers(&log.namespace)),
        };
        let has_frame = log.trace.as_ref().is_some_and(|trace| trace.top_frame().is_some());
        is_granted && has_frame && self.may_read_manifests(&log.namespace)
    }

    pub(super) async fn read_code(&self, log: &IncidentLog, report: &IncidentDiagnosis) -> Result<IncidentCode, Error> {
        let trace = log.trace.clone().filter(|trace| trace.top_frame().is_some());
        let (trace, error) = trace
            .zip(log.error.as_ref())
            .ok_or_else(|| Error::not_found(NO_TRACE))?;
        // The rights are those of the log's namespace, whichever workload a forged report names.
        let workload = ResourceRef::new(&error.workload.kind, &log.namespace, &error.workload.name);
        let (failing, earlier) = (error.release.as_ref(), errors::earlier_release(error, report));
        let earlier = earlier.as_ref();
        let simulated = self.app.code_simulator.and_then(|simulate| simulate(log));
        let (unmasked, permits) = match simulated {
            Some(code) if self.may_read_manifests(&log.namespace) => (code, None),
            _ => {
                let access = SourceAccess::of(self, &workload)?;
                let permits = access.acquire(self).await?;
                let (earlier, failing) = (earlier.map(release), failing.map(release).unwrap_or_default());
                let read = async { access.open().await?.trace(&trace, earlier.as_ref(), &failing).await };
                (in_time(read).await.map_err(refused)?, Some(permits))
            }
        };
        let credentials = self.app.credentials(&log.namespace);
        let masked = tokio::task::spawn_blocking(move || {
            let _permits = permits;
            unmasked.mask(&trace, &credentials)
        });
        let version = |release: &PodRelease| release.version().to_owned();
        Ok(IncidentCode {
            from: earlier.map(version),
            to: failing.map(version),
            ..masked.await.map_err(Error::internal)?
        })
    }
}
