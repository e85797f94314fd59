//! Opens the pull request of a run that a person has approved.
//!
//! The decision is stored before anything is pushed, and the branch has the name of the run. So
//! after a crash, the next attempt finds the branch and the pull request again.

use super::{Runner, controller::store, freeze};
use crate::{
    Name,
    runtime::{Context, Failure, Next},
};
use jiff::SignedDuration;
use opsdeck_api::{code_fix::OpenedPullRequest, phrase};
use opsdeck_code_fixes::{
    patch::Patch,
    queue::NO_AGENT,
    record::StoredRun,
    run::{Claim, Event, State},
};
use opsdeck_domain::{
    access::audit::{AuditAction, Author},
    postmortem::tracker::{self, PullRequestLink, Subject},
    storage::cipher::Cipher,
};
use opsdeck_gitops::{
    Error,
    description::{AgentWork, Description},
    forge::{Original, PullRequest, Repository},
};
use opsdeck_resources::{Address, Issue, Kind, PostMortem, Typed as _};
use opsdeck_store::{source::BoxError, writer::Writable};
use std::time::Duration;

const RETRY_DELAY: Duration = Duration::from_secs(10);
/// After this time without the forge, a person decides again.
const MAX_RETRY_TIME: SignedDuration = SignedDuration::from_mins(5);

/// A run in the state `Publishing`.
struct Approved<'a> {
    stored: &'a StoredRun,
    claim: &'a Claim,
    patch: &'a Patch,
    by: &'a str,
}

pub(super) async fn advance(runner: &Runner, context: &Context, stored: StoredRun, cipher: &Cipher) -> Next {
    let run = &stored.run;
    let (State::Publishing { by, since }, Some(claim), Some(patch)) = (&run.state, &run.claim, &run.patch) else {
        return Ok(None);
    };
    let approved = Approved {
        stored: &stored,
        claim,
        patch,
        by,
    };
    let event = match approved.publish(runner).await {
        Ok(event) => event,
        Err(Error::Unavailable(_)) if context.now().duration_since(*since) < MAX_RETRY_TIME => {
            return Ok(Some(context.after(RETRY_DELAY)));
        }
        Err(error) => Event::NotPublished(error.into()),
    };
    if let Event::Published(pull) = &event {
        approved.link(runner, context, pull).await?;
    }
    store(context, stored.clone(), cipher, event).await.map(|()| None)
}

impl Approved<'_> {
    async fn publish(&self, runner: &Runner) -> Result<Event, Error> {
        let (run, namespace) = (&self.stored.run, self.stored.object.namespace());
        let Some(agent) = runner.settings.agent_at(namespace, &run.repository) else {
            return Ok(Event::NotPublished(NO_AGENT.into()));
        };
        let Claim { branch, commit, .. } = self.claim;
        let repository = runner.repository(agent, branch).await?;
        let head = format!("opsdeck/{}", self.stored.id());
        if let Some(opened) = repository.find(&head).await? {
            return Ok(published(opened));
        }
        // Somebody can have started a freeze while the forge was down.
        runner.fixes.try_refresh().await;
        if let Some(freeze) = freeze(&runner.fixes, namespace) {
            return Ok(Event::NotPublished(freeze));
        }
        let originals = self.originals(&repository, commit).await?;
        let Some(files) = self.patch.apply(&originals) else {
            return Ok(Event::failure(phrase!(
                "The repository no longer has the commit on which the agent worked. Start another run."
            )));
        };
        let error = match repository.propose(commit, &files, &head, &self.description()).await {
            Ok(opened) => return Ok(published(opened)),
            Err(error) => error,
        };
        if self.originals(&repository, &repository.base_commit().await?).await? == originals {
            return Err(error);
        }
        Ok(Event::failure(phrase!(
            "Somebody changed a file of the diff on {branch} after the agent had read it. Start another run."
        )))
    }

    async fn originals(&self, repository: &Repository, commit: &str) -> Result<Vec<Original>, Error> {
        let mut originals = Vec::new();
        for path in Vec::from_iter(self.patch.paths()) {
            originals.push(repository.original(commit, path).await?);
        }
        Ok(originals)
    }

    fn description(&self) -> Description {
        let run = &self.stored.run;
        Description {
            title: format!("Fix {}", run.title),
            incident: format!("{}/{}", self.stored.object.namespace(), run.incident),
            requested_by: run.started_by.clone(),
            agent: Some(AgentWork {
                summary: run.summary.clone(),
                issue: run.issue.clone(),
                approved_by: self.by.to_owned(),
            }),
            ..Description::default()
        }
    }

    /// Gives the pull request to the issue, whose controller follows it to production.
    async fn link(&self, runner: &Runner, context: &Context, pull: &OpenedPullRequest) -> Result<(), Failure> {
        let (run, namespace) = (&self.stored.run, self.stored.object.namespace());
        let link = PullRequestLink {
            repository: run.repository.clone(),
            number: pull.number,
            url: pull.url.clone(),
            by: self.by.to_owned(),
        };
        match &run.follow_up {
            Some(follow_up) => {
                let address = Address::new(Kind::PostMortem, namespace, &follow_up.post_mortem);
                link_to::<PostMortem>(runner, context, &address, &follow_up.id, &link).await
            }
            None => {
                let address = Address::new(Kind::Issue, namespace, &run.incident);
                link_to::<Issue>(runner, context, &address, "", &link).await
            }
        }
    }
}

fn published(PullRequest { number, url, .. }: PullRequest) -> Event {
    Event::Published(OpenedPullRequest { number, url })
}

async fn link_to<K: Subject + Writable>(
    runner: &Runner,
    context: &Context,
    address: &Address,
    follow_up: &str,
    link: &PullRequestLink,
) -> Result<(), Failure> {
    let Some(subject) = context.catalog.snapshot().object::<K>(address).cloned() else {
        return Ok(());
    };
    let control = runner.fixes.control();
    let (control, now) = (
        control.ok_or(BoxError::from("the key that signs fixes cannot be read"))?,
        context.now(),
    );
    match tracker::link_pull_request(&*subject, follow_up, link, &control.signer(), now) {
        Ok(Some(write)) => {
            let (by, action) = (
                Author::Controller(Name::CodeFixes.as_str()),
                AuditAction::PullRequestLinked,
            );
            context.writer.apply(subject, by, action, write, now).await?;
        }
        Ok(None) => {}
        // The pull request exists, so the run must show it, also if its issue is deleted by now.
        Err(error) => tracing::warn!(%error, "the pull request of a code fix is not linked to its issue"),
    }
    Ok(())
}
