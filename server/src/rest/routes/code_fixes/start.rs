//! Starts the run of a coding agent.

use crate::rest::{
    Error,
    json::Json,
    request::ApiRequest,
    routes::tracker::{follow_up_draft, incident_draft, of_follow_up, of_incident},
};
use axum::{extract::Path, response::Response};
use opsdeck_api::{
    Phrase, Single,
    code_fix::{CodeFix, CodeFixBody, CodingAgent, FollowUpRef, MAX_RUNS},
    controller::ControllerState,
    phrase,
    tracker::IssueBody,
};
use opsdeck_code_fixes::{
    job::MAX_MINUTES,
    record::{self, StoredRun},
    run::{Budget, Run},
    settings::Agent,
    task,
};
use opsdeck_controllers::{
    Name,
    code_fixes::{Runner, freeze, next_place, runs},
    source_code::releases,
    tracker::{
        Target,
        opening::{self, OpenError, Opened},
        topic::Topic,
    },
};
use opsdeck_domain::{
    access::audit::AuditAction,
    postmortem::tracker::{Content, Subject},
    storage::cipher::Cipher,
};
use opsdeck_resources::{AIInsight, Address, Issue, Typed as _};
use opsdeck_store::{catalog::Snapshot, writer::Writable};
use std::{sync::Arc, time::Duration};

/// The time until the object of another replica is in the catalog.
const CREATION_TIMEOUT: Duration = Duration::from_secs(5);
const NOT_SET_UP: &str = "No coding agent is set up. An admin can add one to the chart value codeFixes.agents.";
const CONTROLLER_OFF: &str =
    "Opsdeck runs no agent, because its controller code-fixes is off. Add it to --controllers.";
const NO_INCIDENT: &str = "The incident of this post-mortem is deleted, so a run has no place.";
const NOT_ONE_TEAM: &str =
    "A coding agent works for one namespace, and this incident is about an object outside of it.";

/// Let the team's coding agent fix the bug of an incident
///
/// Also opens the incident's issue, if there is none. While a run is queued or working, a repeated
/// request returns that run. Nothing is pushed until a person has published the diff.
#[utoipa::path(post, path = "/incidents/{name}/code-fixes", responses((status = 200, body = Single<CodeFix>)))]
pub(crate) async fn start_code_fix(
    Path(name): Path<String>,
    request: ApiRequest,
    Json(body): Json<CodeFixBody>,
) -> Result<Response, Error> {
    let topic = of_incident(&request, &name)?;
    // The task continues if the client disconnects, so that no issue lacks its record or its run.
    let task = async move { start(&request, &topic, None, body, incident_draft(&request, &topic)).await };
    tokio::spawn(task).await.map_err(Error::internal)?
}

/// Let the team's coding agent do a follow-up
///
/// The run belongs to the incident of the post-mortem, and its pull request to the follow-up's issue.
#[utoipa::path(
    post,
    path = "/postmortems/{name}/code-fixes",
    params(("followUp" = String, Query, description = "The id of the follow-up.")),
    responses((status = 200, body = Single<CodeFix>)),
)]
pub(crate) async fn start_follow_up_code_fix(
    Path(name): Path<String>,
    request: ApiRequest,
    Json(body): Json<CodeFixBody>,
) -> Result<Response, Error> {
    let topic = of_follow_up(&request, &name)?;
    let follow_up = Some(FollowUpRef {
        post_mortem: topic.object.name().to_owned(),
        id: topic.follow_up.clone(),
    });
    let task = async move { start(&request, &topic, follow_up, body, follow_up_draft(&request, &topic)).await };
    tokio::spawn(task).await.map_err(Error::internal)?
}

async fn start<K: Subject + Writable>(
    request: &ApiRequest,
    topic: &Topic<K>,
    follow_up: Option<FollowUpRef>,
    body: CodeFixBody,
    draft: impl Future<Output = Result<(String, String), Error>>,
) -> Result<Response, Error> {
    let incident = topic
        .incident
        .as_ref()
        .ok_or_else(|| Error::not_possible(NO_INCIDENT))?;
    let issue = request.find_for_write_in::<Issue>(Some(&incident.namespace), &incident.name)?;
    let (runner, agent) = request.coding_agent(&issue).map_err(Error::not_possible)?;
    if body
        .repository
        .as_ref()
        .is_some_and(|shown| *shown != agent.repository())
    {
        return Err(OpenError::OtherRepository(agent.repository()).into());
    }
    let cipher = request.code_fix_cipher().await?;
    request.app.fixes.try_refresh().await;
    let (earlier, place) = (
        runs(&issue, &request.snapshot(), &cipher),
        request.place_of_code_fix(&issue),
    );
    let (content, note) = {
        let previous = earlier.iter().map(|it| &it.run).find(|run| run.follow_up == follow_up);
        request.task(&issue, body, previous, draft).await?
    };
    let run = Run {
        incident: issue.name().to_owned(),
        follow_up,
        started_by: request.caller.principal.name.clone(),
        requested_at: request.now,
        title: content.title,
        text: content.text,
        note,
        repository: agent.repository(),
        paths: agent.grant.paths.clone(),
        model: runner.model_of(agent).to_owned(),
        budget: Budget {
            max_tokens: agent.tokens,
            ..Budget::default()
        },
        ..Run::default()
    };
    // The second request of a double click can have taken the place after the first one's.
    let latest = runs(&issue, &request.snapshot(), &cipher);
    let stored = match latest.into_iter().find(|it| it.run.needs_pod()) {
        Some(running) => running,
        None => {
            let place = place.map_err(Error::not_possible)?;
            let issue_url = request.issue_of_run(topic, &run).await?;
            let run = Run {
                number: place.0,
                issue: issue_url,
                ..run.clone()
            };
            request.create_code_fix(&issue, place.1, run, cipher).await?
        }
    };
    if (&stored.run.follow_up, &stored.run.text, &stored.run.note) != (&run.follow_up, &run.text, &run.note) {
        let Run { number, started_by, .. } = &stored.run;
        return Err(Error::not_possible(phrase!(
            "{started_by} has started run {number} with another task. Wait for its end, or stop it."
        )));
    }
    request.code_fix_response(&stored)
}

impl ApiRequest {
    pub(super) fn code_fix_runner(&self) -> Result<&Runner, Phrase> {
        let runner = self.app.code_fixes.as_deref().ok_or(NOT_SET_UP)?;
        let controller = Name::CodeFixes.status(&self.app.controllers);
        if controller.is_some_and(|status| status.state == ControllerState::Off) {
            return Err(CONTROLLER_OFF.into());
        }
        Ok(runner)
    }

    pub(super) fn why_no_agent_for_share(&self) -> Phrase {
        self.code_fix_runner().err().unwrap_or(NOT_ONE_TEAM.into())
    }

    pub(super) fn coding_agent(&self, issue: &Issue) -> Result<(&Runner, &Agent), Phrase> {
        let runner = self.code_fix_runner()?;
        if issue.spec.resource.namespace != issue.namespace() {
            return Err(NOT_ONE_TEAM.into());
        }
        let named = self.target_of(issue).repository;
        Ok((runner, runner.settings.select(issue.namespace(), named.as_deref())?))
    }

    pub(super) fn describe_agent(&self, runner: &Runner, agent: &Agent, issue: &Issue) -> CodingAgent {
        let workload = self.target_of(issue).workload;
        let newest = (self.app.observed()).and_then(|observed| releases(&observed, &workload).into_iter().next());
        CodingAgent {
            repository: agent.repository(),
            paths: agent.grant.paths.clone(),
            model: runner.model_of(agent).to_owned(),
            max_tokens: agent.tokens,
            max_minutes: MAX_MINUTES,
            running_commit: newest.and_then(|release| release.commit),
        }
    }

    /// Returns the number and the place of the next run, or the reason why none can start.
    pub(super) fn place_of_code_fix(&self, issue: &Issue) -> Result<(usize, Address), Phrase> {
        if let Some(freeze) = freeze(&self.app.fixes, issue.namespace()) {
            return Err(freeze);
        }
        next_place(issue, &self.snapshot()).ok_or_else(|| phrase!("An incident has at most {} runs.", MAX_RUNS))
    }

    fn target_of(&self, issue: &Issue) -> Target {
        let observed = self.app.observed();
        Target::new(
            observed.as_ref().map(|it| &it.cluster),
            issue.namespace(),
            &issue.spec.resource,
        )
    }

    /// Returns the checked and masked texts of a run, and its note.
    async fn task(
        &self,
        issue: &Issue,
        body: CodeFixBody,
        previous: Option<&Run>,
        draft: impl Future<Output = Result<(String, String), Error>>,
    ) -> Result<(Content, String), Error> {
        let (title, text) = match previous {
            Some(run) => (run.title.clone(), run.text.clone()),
            None if body.title.is_some() && body.text.is_some() => Default::default(),
            None => draft.await?,
        };
        let mut texts = [
            body.title.unwrap_or(title),
            body.text.unwrap_or(text),
            body.note.unwrap_or_default(),
        ];
        let credentials = self.app.credentials(issue.namespace());
        texts.iter_mut().for_each(|text| credentials.mask_repeats(text));
        let [title, text, note] = texts;
        let content = Content::new(&IssueBody {
            title,
            text,
            ..IssueBody::default()
        })?;
        let note = task::checked_note(&content.text, &note)?;
        Ok((content, note))
    }

    /// Returns the page of the issue, which is opened if there is none.
    async fn issue_of_run<K: Subject + Writable>(&self, topic: &Topic<K>, run: &Run) -> Result<String, Error> {
        let body = IssueBody {
            title: run.title.clone(),
            text: run.text.clone(),
            // An assignee can be a hosted agent, which would do the same work.
            assignees: Some(Vec::new()),
            ..IssueBody::default()
        };
        let opened = opening::open(self.app.tracker.as_deref(), self, topic, &body, self.now).await?;
        let (Opened::Now(issue) | Opened::Earlier(issue)) = opened;
        // A tenant can edit the stored URL, which the pull request would repeat outside a code block.
        let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b":/._-".contains(&byte);
        if issue.url.starts_with("http") && issue.url.bytes().all(is_plain) {
            return Ok(issue.url);
        }
        Ok("an incident".into())
    }

    /// Returns the run at this place, which can be that of another request.
    async fn create_code_fix(
        &self,
        issue: &Issue,
        address: Address,
        run: Run,
        cipher: Arc<Cipher>,
    ) -> Result<StoredRun, Error> {
        let creation = record::create(address.clone(), issue, &run.model);
        self.app.writer.write_idempotent(creation).await?;
        let find = |snapshot: &Snapshot| snapshot.object::<AIInsight>(&address).cloned();
        let object = (self.unrestricted_catalog()).wait_for(self.scope(), CREATION_TIMEOUT, find);
        let (object, key) = (object.await.ok_or_else(Error::replaced)?, cipher.clone());
        let rule = move |object: &AIInsight, _| {
            let write = (!record::is_taken(object)).then(|| record::write(object, &run, &key));
            write.transpose().map_err(Error::internal)
        };
        let object = self.update_object(object, AuditAction::CodeFixStarted, rule).await?;
        StoredRun::read(&object, &cipher).ok_or_else(Error::replaced)
    }
}
