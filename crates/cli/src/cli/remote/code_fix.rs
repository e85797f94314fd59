//! The command `opsdeck code-fix`.

mod output;

use super::{
    client::{Client, in_namespace},
    incidents::IncidentArgs,
    names::reference,
    to_stderr, warn,
};
use crate::cli::question::ask;
use axum::BoxError;
use clap::{ArgGroup, Args};
use opsdeck_api::{
    Query,
    code_fix::{CodeFix, CodeFixState, IncidentCodeFixes},
    incident::IncidentItem,
    tracker::IssueDraft,
};
use opsdeck_remediation::commands::quote;
pub(super) use output::headline;
use serde_json::json;
use std::{
    io::{self, IsTerminal as _},
    time::{Duration, Instant},
};

const POLL_INTERVAL: Duration = Duration::from_millis(500);
const PUBLISH_TIMEOUT: Duration = Duration::from_secs(60);

#[derive(Debug, Args)]
#[command(group(ArgGroup::new("operation").args(["start", "stop", "publish", "discard"])))]
pub struct CodeFixArgs {
    #[command(flatten)]
    incident: IncidentArgs,
    /// Start a run. Also opens the incident's issue, if there is none.
    #[arg(long, conflicts_with_all = ["run", "hash"])]
    start: bool,
    /// A further instruction for the agent.
    #[arg(long, value_name = "TEXT", requires = "start", conflicts_with_all = ["stop", "publish", "discard"])]
    note: Option<String>,
    /// Start the run for this follow-up of the incident's post-mortem.
    #[arg(long, value_name = "ID", requires = "start", conflicts_with_all = ["stop", "publish", "discard"])]
    follow_up: Option<String>,
    /// Stop the run that is queued or working.
    #[arg(long, conflicts_with_all = ["run", "hash"])]
    stop: bool,
    /// Show the diff, and open its pull request after confirmation.
    #[arg(long)]
    publish: bool,
    /// Show the diff, and discard it after confirmation.
    #[arg(long)]
    discard: bool,
    /// Number of the run [default: the newest, or for a decision the newest that is ready].
    #[arg(long, value_name = "N")]
    run: Option<usize>,
    /// Hash of the diff that you have read. Required to decide with --yes.
    #[arg(long, conflicts_with = "run")]
    hash: Option<String>,
    /// Do not ask.
    #[arg(short, long)]
    yes: bool,
}

/// The runs of one incident on a server.
struct Runs<'a> {
    args: &'a CodeFixArgs,
    client: Client,
    incident: IncidentItem,
}

/// Returns whether the user has declined, or the pull request was not opened.
pub(super) async fn run(args: &CodeFixArgs) -> Result<bool, BoxError> {
    if args.yes && (args.publish || args.discard) && args.hash.is_none() {
        return Err("--yes needs --hash, which `opsdeck code-fix` prints below the diff".into());
    }
    let (client, _) = Client::connect(&args.incident.common.server).await?;
    let incident = args.incident.find(&client).await?;
    let runs = Runs { args, client, incident };
    if args.start {
        return runs.start().await;
    }
    if args.publish || args.discard {
        return runs.decide().await;
    }
    if args.stop {
        runs.print_state(&runs.client.post(&runs.target("/stop"), &json!({})).await?)?;
    } else {
        runs.show().await?;
    }
    Ok(false)
}

impl Runs<'_> {
    async fn show(&self) -> Result<(), BoxError> {
        let list = self.list().await?;
        let run = self.select(&list)?;
        self.args.incident.common.print(run, |text| {
            output::write_run(text, run);
            let others = list.items.iter().filter(|other| other.number != run.number);
            text.entry("Other runs: ", others.map(headline));
            if let (CodeFixState::Ready, Some(hash)) = (run.state, &run.hash) {
                text.command(
                    "To open the pull request: ",
                    &self.command(&format!(" --publish --hash {hash}")),
                );
            }
        })
    }

    async fn start(&self) -> Result<bool, BoxError> {
        let (args, list) = (self.args, self.list().await?);
        let Some(agent) = list.agent.as_ref().filter(|_| list.notice.is_none()) else {
            return Err(list.notice.unwrap_or_default().to_string().into());
        };
        let object = match (&args.follow_up, &self.incident.post_mortem) {
            (None, _) => format!("/incidents/{}", self.incident.name),
            (Some(_), Some(name)) => format!("/postmortems/{name}"),
            (Some(_), None) => return Err(format!("{} has no post-mortem", reference(&self.incident)).into()),
        };
        let query = Query::default()
            .with("namespace", &self.incident.namespace)
            .with("followUp", args.follow_up.as_deref().unwrap_or_default());
        let draft: IssueDraft = self.client.get(&query.on(&format!("{object}/issue"))).await?;
        if let Some(notice) = &draft.notice {
            return Err(notice.to_string().into());
        }
        // A further run keeps the task of the previous one, which a person may have edited.
        let is_same_topic = |run: &&CodeFix| run.follow_up.as_ref().map(|it| &it.id) == args.follow_up.as_ref();
        let previous = list.items.iter().find(is_same_topic);
        let mut body = json!({"repository": agent.repository, "note": args.note});
        if previous.is_none() {
            (body["title"], body["text"]) = (json!(draft.title), json!(draft.text));
        }
        if !args.yes {
            to_stderr(|text| output::write_request(text, agent, &draft, previous));
        }
        if let Some(public) = draft.repository.as_ref().filter(|it| it.public) {
            warn(&format!("{} is public, so everybody can read the issue.", public.url));
        }
        if !self.confirm("Start the agent?", "--yes").await? {
            return Ok(true);
        }
        let target = query.on(&format!("{object}/code-fixes"));
        self.print_state(&self.client.post(&target, &body).await?)?;
        Ok(false)
    }

    async fn decide(&self) -> Result<bool, BoxError> {
        let list = self.list().await?;
        let run = self.select(&list)?;
        let Some(hash) = &run.hash else {
            return Err(format!("there is no diff for you to decide on. {}", headline(run)).into());
        };
        let (verb, question) = if self.args.publish {
            (
                "/publish",
                "Open the pull request? This pushes a branch, which runs your CI.",
            )
        } else {
            ("/discard", "Discard this diff?")
        };
        if !self.args.yes {
            to_stderr(|text| output::write_run(text, run));
        }
        if !self.confirm(question, &format!("--yes --hash {hash}")).await? {
            return Ok(true);
        }
        let mut run: CodeFix = self.client.post(&self.target(verb), &json!({"hash": hash})).await?;
        let deadline = Instant::now() + PUBLISH_TIMEOUT;
        while run.state == CodeFixState::Publishing && Instant::now() < deadline {
            tokio::time::sleep(POLL_INTERVAL).await;
            let mut runs = self.list().await?.items.into_iter();
            run = runs.find(|it| it.number == run.number).ok_or("the run was deleted")?;
        }
        self.print_state(&run)?;
        Ok(self.args.publish && run.state != CodeFixState::Opened)
    }

    fn select<'a>(&self, list: &'a IncidentCodeFixes) -> Result<&'a CodeFix, BoxError> {
        let (args, mut runs) = (self.args, list.items.iter());
        let incident = reference(&self.incident);
        if let Some(number) = args.run {
            return Ok((runs.find(|run| run.number == number)).ok_or(format!("{incident} has no run {number}"))?);
        }
        if args.hash.is_some() {
            // The server leaves out the diff and its hash for other roles.
            if (runs.clone()).any(|run| run.state == CodeFixState::Ready && run.hash.is_none()) {
                return Err(format!("deciding on the diff of {incident} needs the operator role").into());
            }
            let run = runs.find(|run| run.hash == args.hash);
            return Ok(run.ok_or(format!("{incident} has no diff with this hash. Read the diff again"))?);
        }
        let ready = runs.find(|run| run.state == CodeFixState::Ready && (args.publish || args.discard));
        let advice = list.notice.as_ref().map_or("--start starts a run", |it| it.as_str());
        Ok((ready.or(list.items.first())).ok_or(format!("no coding agent has worked on {incident}. {advice}"))?)
    }

    /// `flags` answer the question in a script.
    async fn confirm(&self, question: &str, flags: &str) -> Result<bool, BoxError> {
        if self.args.yes {
            return Ok(true);
        }
        if !io::stdin().is_terminal() {
            return Err(format!("there is no terminal to ask on. Add {flags}").into());
        }
        let is_confirmed = ask(question, &reference(&self.incident)).await;
        if !is_confirmed {
            to_stderr(|text| text.line("Nothing was changed."));
        }
        Ok(is_confirmed)
    }

    fn print_state(&self, run: &CodeFix) -> Result<(), BoxError> {
        self.args.incident.common.print(run, |text| {
            output::write_state(text, run);
            if run.state.is_in_progress() {
                text.command("To see its progress: ", &self.command(""));
            }
        })
    }

    async fn list(&self) -> Result<IncidentCodeFixes, BoxError> {
        self.client.get(&self.target("")).await
    }

    fn target(&self, verb: &str) -> String {
        let path = format!("/incidents/{}/code-fixes{verb}", self.incident.name);
        in_namespace(&path, &self.incident.namespace)
    }

    fn command(&self, flags: &str) -> String {
        command(&self.incident) + flags
    }
}

/// Returns the command that shows the newest run of an incident.
pub(super) fn command(incident: &IncidentItem) -> String {
    format!(
        "opsdeck code-fix {} -n {}",
        quote(&reference(incident)),
        incident.namespace
    )
}
