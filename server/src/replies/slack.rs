//! The clicks on the buttons of the Slack app.

use super::{Api, Outcome, is_loading};
use crate::{
    auth::{authentication::Caller, slack_users::SlackUsers},
    rest::{self, Error},
    state::AppState,
};
use jiff::Timestamp;
use opsdeck_api::{Reason, Role};
use opsdeck_channels::{Button, Click, SlackApp};
use opsdeck_domain::{
    access::principal::Principal,
    incidents::record::responses::Responder,
    notifications::texts::replies::{ButtonTarget, ShownFix, progress},
    storage::object::uid,
};
use opsdeck_outgoing::Client;
use opsdeck_resources::Issue;
use serde_json::json;
use std::time::Duration;
use tokio::{sync::mpsc, task::JoinSet, time::sleep};

const MAX_WAITING_CLICKS: usize = 64;
const MAX_PARALLEL_ANSWERS: usize = 64;
const SYNC_CHECK_INTERVAL: Duration = Duration::from_millis(200);

const UNKNOWN: &str = "Opsdeck does not find this incident or fix. It was deleted, concerns namespaces in which you \
                       have no role, or belongs to another cluster. Each cluster needs its own Slack app.";
const OTHER_DIFF: &str = "This message does not show the fix that waits. Vote in Opsdeck.";
const VOTED: &str = "You have voted on this fix already. Each person has one vote.";
const INVALID_USERS: &str = "The list of Slack users is invalid. An admin finds the reason in Opsdeck's Settings.";

/// Handles clicks until the shutdown, and then those that it has confirmed to Slack.
pub async fn run(app: AppState) {
    let (Some(slack), Ok(client)) = (&app.notifications.slack_app, &app.notifications.client) else {
        return;
    };
    if let Err(error) = SlackUsers::of(&app) {
        tracing::error!(error, "invalid list of Slack users");
    }
    let (sender, mut clicks) = mpsc::channel(MAX_WAITING_CLICKS);
    tokio::spawn(listen(app.clone(), slack.clone(), client.clone(), sender));
    let api = Api {
        app: app.clone(),
        routes: rest::router(app.clone()),
    };
    // Clicks count in their order, and none waits for Slack to take an earlier answer.
    let mut answers = JoinSet::new();
    while let Some(click) = clicks.recv().await {
        let result = api.handle_click(&click).await;
        let answer = result.as_ref().map_or_else(refusal, String::clone);
        tracing::info!(click.user, click.workspace, ?click.button, answer, "click in Slack");
        while answers.try_join_next().is_some() {}
        if answers.len() >= MAX_PARALLEL_ANSWERS {
            tracing::warn!("answer to a click dropped: too many requests to Slack are open");
            continue;
        }
        // An acknowledgement updates the message, but a single vote is no event of the incident.
        let is_vote = result.is_ok() && click.button != Button::Acknowledge;
        let (slack, client) = (slack.clone(), client.clone());
        answers.spawn(async move {
            slack.answer(&client, &click, &answer).await;
            if is_vote {
                slack.reply_in_thread(&client, &click, &answer).await;
            }
        });
    }
    answers.join_all().await;
}

async fn listen(app: AppState, slack: SlackApp, client: Client, clicks: mpsc::Sender<Click>) {
    // Meanwhile, Slack sends the clicks to the other replicas.
    while is_loading(&app) && !app.shutdown.requested.is_cancelled() {
        sleep(SYNC_CHECK_INTERVAL).await;
    }
    tokio::select! {
        () = app.shutdown.requested.cancelled() => {}
        () = slack.listen(&client, clicks) => {}
    }
}

impl Api {
    /// Returns a sentence about the effect.
    async fn handle_click(&self, click: &Click) -> Result<String, Error> {
        let (caller, target) = (caller(&self.app, click)?, &click.target);
        let (snapshot, responder) = (self.app.catalog.snapshot(), Responder::new(&caller.grants));
        let issue = snapshot.get::<Issue>(&target.namespace, &target.name);
        let issue = issue.filter(|issue| uid(*issue) == target.uid && responder.standing(issue).is_some());
        if click.button == Button::Acknowledge
            && let Some(issue) = issue
        {
            return match self.acknowledge(&caller, responder, issue, click.at).await? {
                Outcome::Acknowledged(message) => Ok(message),
                Outcome::Ignored(reason) => Err(Error::not_possible(reason)),
            };
        }
        // The API checks the roles, but hides a foreign namespace behind "not found".
        if !caller.grants.allows(Role::Operator, &target.namespace) {
            let message = format!("You need the operator role in the namespace {}.", target.namespace);
            return Err(Error::forbidden(message));
        }
        match click.button {
            Button::Approve => self.vote(&caller, click, "approve", "approved").await,
            Button::Reject => self.vote(&caller, click, "reject", "rejected").await,
            Button::Acknowledge => Err(Error::not_found(UNKNOWN)),
        }
    }

    async fn vote(&self, caller: &Caller, click: &Click, route: &str, verb: &str) -> Result<String, Error> {
        let (
            ButtonTarget {
                namespace, name, hash, ..
            },
            fixes,
        ) = (&click.target, &self.app.fixes);
        fixes.try_refresh().await;
        let find = || {
            let snapshot = self.app.catalog.snapshot_of(caller.grants.scope(Role::Viewer));
            (fixes.plan(&snapshot, namespace, name)).filter(|plan| uid(&*plan.object) == click.target.uid)
        };
        let plan = find().ok_or_else(|| Error::not_found(UNKNOWN))?;
        let fix = ShownFix::of(&plan, self.app.notifications.sends_model_words)
            .map_err(|reason| Error::not_possible(reason.to_string()))?;
        // Whoever has the token of the bot can put the right hash below another diff.
        if fix.target.hash != *hash || fix.diff.trim() != click.diff.trim() {
            return Err(Error::not_possible(OTHER_DIFF));
        }
        let voter = &caller.principal.name;
        let body = json!({"approver": format!("{voter} in Slack"), "planHash": hash});
        let target = format!("approvals/{}/{route}?namespace={namespace}", fix.request);
        self.post(caller, &target, body).await?;

        let answer = format!("{voter} has {verb} the fix.");
        let (Button::Approve, Some(votes)) = (click.button, find().and_then(|plan| plan.record.evaluation())) else {
            return Ok(answer);
        };
        let freeze = plan
            .record
            .freeze(&fixes.control().unwrap_or_default().freezes, namespace);
        Ok(format!(
            "{answer} {}",
            progress(&votes, freeze.is_some(), Timestamp::now())
        ))
    }
}

/// Reads the list for each click, so that a removed user loses access at once.
fn caller(app: &AppState, click: &Click) -> Result<Caller, Error> {
    let (id, workspace) = (&click.user, &click.workspace);
    let users = SlackUsers::of(app).map_err(|error| {
        tracing::error!(error, "invalid list of Slack users");
        Error::forbidden(INVALID_USERS)
    })?;
    let user = users.get(workspace, id).ok_or_else(|| {
        Error::forbidden(format!(
            "Opsdeck does not know you. Ask an admin to add id {id} and workspace {workspace} to its Slack users."
        ))
    })?;
    // Like a key, a click is no sign-in, even if a policy requires one only after the vote.
    let principal = Principal {
        via: Some(format!("Slack, user {id}, workspace {workspace}")),
        linked_id: user.person_id.clone(),
        ..Principal::key(&user.name)
    };
    Ok(Caller::of_reply(principal, user.grants.clone()))
}

fn refusal(error: &Error) -> String {
    error.log("slack");
    match error.reason() {
        Reason::AlreadyVoted => format!("Not counted: {VOTED}"),
        // A write can succeed after its timeout.
        _ if error.status().is_server_error() => format!("Not confirmed, click again: {}", error.message()),
        _ => format!("Not counted: {}", error.message()),
    }
}
