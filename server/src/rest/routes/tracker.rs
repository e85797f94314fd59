//! Issues in GitHub, GitLab and Gitea about an incident or a follow-up.

pub(super) mod pull_requests;

use crate::rest::{Error, json::Json, request::ApiRequest};
use axum::{
    extract::Path,
    response::{IntoResponse as _, Response},
};
use http::StatusCode;
use jiff::Timestamp;
use opsdeck_api::{
    Phrase, Single,
    tracker::{IssueBody, IssueDraft, IssueRepository, TrackerIssue},
};
use opsdeck_controllers::tracker::{
    NO_REPOSITORIES, Target,
    opening::{self, OpenError, Opened, Requester},
    topic::{Found, Topic, Wording},
};
use opsdeck_diagnosis::workload_images;
use opsdeck_domain::{
    access::audit::AuditAction,
    incidents::record::correction,
    postmortem::{
        follow_ups,
        tracker::{self, Subject},
    },
    storage::planned_write::PlannedWrite,
};
use opsdeck_resources::{Issue, PostMortem, ResourceRef, Typed as _};
use opsdeck_store::writer::Writable;
use std::sync::Arc;

const NO_COMMITS: &str = "The commits could not be read. The page of the incident has the reason.";

/// Get the draft of an issue about an incident
///
/// Has the masked text, and the repository with its labels and assignees. Opens nothing.
#[utoipa::path(get, path = "/incidents/{name}/issue", responses((status = 200, body = Single<IssueDraft>)))]
pub(crate) async fn get_incident_draft(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    let topic = of_incident(&request, &name)?;
    let draft = incident_draft(&request, &topic).await?;
    respond_with_draft(&request, &topic, draft).await
}

/// Open an issue about an incident
///
/// Creates it in the repository that the workload names. A repeated request returns the first one.
#[utoipa::path(post, path = "/incidents/{name}/issue", responses(
    (status = 201, body = Single<TrackerIssue>),
    (status = 200, body = Single<TrackerIssue>, description = "The issue of an earlier request"),
))]
pub(crate) async fn open_incident_issue(
    Path(name): Path<String>,
    request: ApiRequest,
    Json(body): Json<IssueBody>,
) -> Result<Response, Error> {
    let topic = of_incident(&request, &name)?;
    // The task continues if the client disconnects, so that no issue lacks its record.
    tokio::spawn(open(request, topic, body))
        .await
        .map_err(Error::internal)?
}

/// Get the draft of an issue about a follow-up
#[utoipa::path(
    get,
    path = "/postmortems/{name}/issue",
    params(("followUp" = String, Query, description = "The id of the follow-up.")),
    responses((status = 200, body = Single<IssueDraft>)),
)]
pub(crate) async fn get_follow_up_draft(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    let topic = of_follow_up(&request, &name)?;
    let draft = follow_up_draft(&request, &topic).await?;
    respond_with_draft(&request, &topic, draft).await
}

/// Open an issue about a follow-up
///
/// The follow-up is done when the issue is closed. A repeated request returns the first issue.
#[utoipa::path(
    post,
    path = "/postmortems/{name}/issue",
    params(("followUp" = String, Query, description = "The id of the follow-up.")),
    responses(
        (status = 201, body = Single<TrackerIssue>),
        (status = 200, body = Single<TrackerIssue>, description = "The issue of an earlier request"),
    ),
)]
pub(crate) async fn open_follow_up_issue(
    Path(name): Path<String>,
    request: ApiRequest,
    Json(body): Json<IssueBody>,
) -> Result<Response, Error> {
    let topic = of_follow_up(&request, &name)?;
    tokio::spawn(open(request, topic, body))
        .await
        .map_err(Error::internal)?
}

pub(super) fn of_incident(request: &ApiRequest, name: &str) -> Result<Topic<Issue>, Error> {
    let issue = request.find_for_write::<Issue>(name)?;
    let (name, resource) = (issue.name().to_owned(), issue.spec.resource.clone());
    Ok(topic(request, issue, String::new(), &name, &resource))
}

pub(super) fn of_follow_up(request: &ApiRequest, name: &str) -> Result<Topic<PostMortem>, Error> {
    let postmortem = request.find_for_write::<PostMortem>(name)?;
    let Some(id) = request.params.get("followUp").map(str::to_owned) else {
        return Err(Error::invalid(
            "followUp",
            opsdeck_api::phrase!("{} is required", "followUp"),
        ));
    };
    tracker::find(&*postmortem, &id)?;
    let (incident, resource) = (postmortem.spec.issue_ref.name.clone(), postmortem.spec.resource.clone());
    Ok(topic(request, postmortem, id, &incident, &resource))
}

fn topic<K: Subject>(
    request: &ApiRequest,
    object: Arc<K>,
    follow_up: String,
    incident: &str,
    root: &ResourceRef,
) -> Topic<K> {
    let observed = request.app.observed();
    let target = Target::new(observed.as_ref().map(|it| &it.cluster), object.namespace(), root);
    Topic::new(
        &request.snapshot(),
        &request.scope(),
        object,
        follow_up,
        incident,
        target,
    )
}

/// Returns the title and the text.
pub(super) async fn incident_draft(request: &ApiRequest, topic: &Topic<Issue>) -> Result<(String, String), Error> {
    let issue = &*topic.object;
    let cause = correction::of(issue).and_then(|it| it.cause).unwrap_or_default();
    let wording = Wording {
        title: &issue.spec.description,
        task: "",
        stated_cause: &cause,
    };
    write_draft(request, topic, wording).await
}

/// Returns the title and the text.
pub(super) async fn follow_up_draft(
    request: &ApiRequest,
    topic: &Topic<PostMortem>,
) -> Result<(String, String), Error> {
    let redacted = request.snapshot().redacted(&*topic.object);
    let postmortem = redacted.as_ref().unwrap_or(&*topic.object);
    let follow_up = follow_ups::list(postmortem)
        .into_iter()
        .find(|it| it.id == topic.follow_up);
    let task = follow_up.map(|it| it.text).unwrap_or_default();
    let wording = Wording {
        title: &task,
        task: &task,
        stated_cause: postmortem.status.as_ref().map_or("", |it| it.root_cause.as_str()),
    };
    write_draft(request, topic, wording).await
}

async fn respond_with_draft<K: Subject>(
    request: &ApiRequest,
    topic: &Topic<K>,
    (title, text): (String, String),
) -> Result<Response, Error> {
    let mut result = IssueDraft {
        title,
        text,
        issue: tracker::existing(&*topic.object, &topic.follow_up),
        ..IssueDraft::default()
    };
    if result.issue.is_none() {
        match repository(request, topic).await {
            Ok(repository) => result.repository = Some(repository),
            Err(notice) => result.notice = Some(notice),
        }
    }
    request.json(&Single::<_, ()>::report("IssueDraft", result))
}

/// The error is the notice of the draft.
async fn repository<K: Subject>(request: &ApiRequest, topic: &Topic<K>) -> Result<IssueRepository, Phrase> {
    let tracker = request.app.tracker.as_ref().ok_or(NO_REPOSITORIES)?;
    let described = tracker.describe(&topic.target, topic.object.namespace()).await;
    described.map_err(Phrase::from)
}

/// Returns the title and the text.
async fn write_draft<K: Subject>(
    request: &ApiRequest,
    topic: &Topic<K>,
    wording: Wording<'_>,
) -> Result<(String, String), Error> {
    let (namespace, workload) = (topic.object.namespace(), topic.target.workload.clone());
    let observed = request.app.observed();
    let images = tokio::task::spawn_blocking(move || {
        let observed = observed?;
        Some(workload_images(&observed.cluster, &workload, observed.time))
    });
    let images = images.await.map_err(Error::internal)?.unwrap_or_default();
    let (cluster, url) = (
        request.app.cluster_name.as_deref(),
        request.app.notifications.dashboard_url.as_deref(),
    );
    let code = match topic.error().filter(|log| request.has_code(log)) {
        // The draft is of use without the commits.
        Some(log) => match request.read_code(log, &topic.report).await {
            Ok(code) => code.summary(),
            Err(_) => vec![NO_COMMITS.to_owned()],
        },
        None => Vec::new(),
    };
    let found = Found {
        images: &images,
        code: &code,
    };
    Ok(topic.draft(wording, found, cluster, url, &request.app.credentials(namespace)))
}

async fn open<K: Subject + Writable>(
    request: ApiRequest,
    topic: Topic<K>,
    mut body: IssueBody,
) -> Result<Response, Error> {
    let credentials = request.app.credentials(topic.object.namespace());
    credentials.mask_repeats(&mut body.title);
    credentials.mask_repeats(&mut body.text);
    let opened = opening::open(request.app.tracker.as_deref(), &request, &topic, &body, request.now).await?;
    let (status, issue) = match opened {
        Opened::Now(issue) => (StatusCode::CREATED, issue),
        Opened::Earlier(issue) => (StatusCode::OK, issue),
    };
    Ok((status, request.json(&Single::<_, ()>::report("TrackerIssue", issue))?).into_response())
}

impl<K: Subject + Writable> Requester<K> for ApiRequest {
    type Error = Error;

    fn name(&self) -> &str {
        &self.caller.principal.name
    }

    fn reread(&self, object: &Arc<K>) -> Arc<K> {
        let snapshot = self.snapshot();
        let row = snapshot.table::<K>().get(object.namespace(), object.name());
        row.map_or(object, |row| row.stored()).clone()
    }

    async fn write(
        &self,
        object: Arc<K>,
        action: AuditAction,
        rule: impl Fn(&K, Timestamp) -> Result<Option<PlannedWrite>, OpenError> + Send + Sync + 'static,
    ) -> Result<Arc<K>, Error> {
        self.update_object(object, action, move |object: &K, now| Ok(rule(object, now)?))
            .await
    }
}

impl From<OpenError> for Error {
    fn from(error: OpenError) -> Self {
        match error {
            OpenError::Invalid(invalid) => invalid.into(),
            OpenError::Forge(error) => refused(error),
            OpenError::InProgress => Self::unavailable(error),
            OpenError::NoRepositories | OpenError::OtherRepository(_) | OpenError::NotStored(_) => {
                Self::not_possible(error)
            }
        }
    }
}

pub(super) fn refused(error: opsdeck_gitops::Error) -> Error {
    match error {
        opsdeck_gitops::Error::Refused(message) => Error::not_possible(message),
        opsdeck_gitops::Error::Unavailable(message) => Error::unavailable(message),
    }
}
