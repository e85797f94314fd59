//! The commands that work against a server, through its REST API.

mod approvals;
mod client;
mod code_fix;
mod doctor;
mod failed_values;
mod incidents;
mod instances;
mod issue;
mod keys;
mod login;
mod logins;
mod logs;
mod members;
mod names;
mod operations;
mod postmortem;
mod proof;
mod show;
mod silences;
mod team;
mod vote;

use self::{
    client::ServerUrl,
    incidents::{IncidentArgs, IncidentsArgs},
    login::LoginArgs,
    operations::OperationArgs,
    vote::{Choice, ConfirmArgs, VoteArgs},
};
pub use self::{failed_values::ManifestCheck, keys::ServerKeysCommand};
use super::{
    diagnose::exit_code,
    fix::FixFormat,
    print,
    terminal::{Text, YELLOW, to_json},
};
use axum::BoxError;
use clap::{Args, Subcommand};
use opsdeck_api::operation::WorkloadOperation;
use serde::Serialize;
use serde_json::json;
use std::{
    io::{self, Write as _},
    process::ExitCode,
};
use tokio::runtime::Runtime;

#[derive(Debug, Subcommand)]
pub enum RemoteCommand {
    /// List the open incidents of a server, most severe first.
    #[command(
        after_help = "Examples:\n  opsdeck incidents --severity critical,high\n  opsdeck incidents --ended -n shop"
    )]
    Incidents(IncidentsArgs),
    /// Show an incident with its cause, changes, fixes and history.
    #[command(after_help = "Examples:\n  opsdeck show 7\n  opsdeck show checkout -n shop")]
    Show(IncidentArgs),
    /// Print the masked logs of all pods of a workload, merged by time.
    ///
    /// With the number of an incident, the errors that it has stored come first.
    #[command(after_help = "Example:\n  opsdeck logs payments -n billing --level error --follow")]
    Logs(logs::LogsArgs),
    /// List the fixes that are waiting for approval, most severe first.
    #[command(after_help = "Examples:\n  opsdeck approvals -n shop\n  opsdeck approvals --ended")]
    Approvals(approvals::ApprovalsArgs),
    /// Show the pending fix, approve it after confirmation, and follow its verification.
    ///
    /// For a shared incident, this approves the fixes of all its workloads, except those with
    /// remarks, data loss or a long diff. Name such a workload to approve its fix. Add --wait to
    /// follow the verification of all of them.
    Approve(VoteArgs),
    /// Show an incident's pending fix, and reject it after confirmation.
    Reject(VoteArgs),
    /// Undo an incident's last fix. Shows the diff and asks for your approval.
    Undo(ConfirmArgs),
    /// Restart a workload. Shows the diff and asks for your approval.
    #[command(after_help = "Example:\n  opsdeck restart payments -n billing")]
    Restart(OperationArgs),
    /// Roll back a workload. Shows the diff and asks for your approval.
    #[command(after_help = "Example:\n  opsdeck rollback payments --to-revision 11")]
    Rollback {
        #[command(flatten)]
        operation: OperationArgs,
        /// Revision to roll back to [default: the newest revision that could fix the problem].
        #[arg(long, value_name = "N", value_parser = clap::value_parser!(i64).range(1..))]
        to_revision: Option<i64>,
    },
    /// Scale a workload. Shows the diff and asks for your approval.
    #[command(after_help = "Example:\n  opsdeck scale payments --replicas 5")]
    Scale {
        #[command(flatten)]
        operation: OperationArgs,
        /// Number of replicas. 0 stops the workload until somebody scales it up again.
        #[arg(long, value_name = "N")]
        replicas: u32,
    },
    /// Snooze an incident's notifications and escalations.
    Snooze {
        #[command(flatten)]
        incident: IncidentArgs,
        /// How long to snooze, such as 30m or 2h.
        #[arg(default_value = "1h")]
        duration: String,
    },
    /// Resolve an incident.
    Resolve {
        #[command(flatten)]
        incident: IncidentArgs,
        /// How the incident was resolved.
        #[arg(long, value_name = "TEXT")]
        reason: Option<String>,
    },
    /// Acknowledge an incident, and show which alerts keep ringing.
    Ack(IncidentArgs),
    /// Add a note to an incident. The note is also posted to the incident's chats.
    #[command(after_help = "Example:\n  opsdeck comment 7 'The provider has confirmed an outage'")]
    Comment {
        #[command(flatten)]
        incident: IncidentArgs,
        /// The note.
        text: String,
        /// Mark it as a status note, which is no remark on a fix and renews no approval request.
        #[arg(long)]
        status: bool,
    },
    /// List, create or expire silences.
    #[command(after_help = "Example:\n  opsdeck silence -n dev --for 2h --reason 'Load test'")]
    Silence(silences::SilenceArgs),
    /// Dismiss an incident as a false alarm.
    #[command(after_help = "Example:\n  opsdeck dismiss 7 --reason 'Load test'")]
    Dismiss(silences::DismissArgs),
    /// Correct the severity or the cause of an incident.
    #[command(after_help = "Example:\n  opsdeck correct 7 --severity low --cause 'Expired license'")]
    Correct(silences::CorrectArgs),
    /// Declare an incident that Opsdeck has not detected.
    #[command(after_help = "Example:\n  opsdeck declare 'Customers are charged twice' -n shop")]
    Declare(silences::DeclareArgs),
    /// Show who is on call, and who is next.
    #[command(after_help = "Example:\n  opsdeck oncall --owner payments")]
    Oncall(team::TeamArgs),
    /// Compare this week with the last, and list the open follow-ups.
    #[command(after_help = "Example:\n  opsdeck week -n shop")]
    Week(team::TeamArgs),
    /// Open an issue about an incident, with its stack trace and commits. Shows the draft first.
    #[command(after_help = "Examples:\n  opsdeck issue 7\n  opsdeck issue 7 --dry-run > issue.md")]
    Issue(issue::IssueArgs),
    /// Show the diff of the team's coding agent, start or stop a run, or open its pull request.
    #[command(
        after_help = "Examples:\n  opsdeck code-fix 7 --start\n  opsdeck code-fix 7\n  opsdeck code-fix 7 --publish"
    )]
    CodeFix(code_fix::CodeFixArgs),
    /// Print the post-mortem of an incident as Markdown.
    #[command(after_help = "Example:\n  opsdeck postmortem 7 > postmortem.md")]
    Postmortem(IncidentArgs),
    /// Add a follow-up to a post-mortem, plan it, or mark it as done.
    #[command(
        after_help = "Examples:\n  opsdeck follow-up 7 --add 'Alert on the queue'\n  opsdeck follow-up 5f0c2a91 --done"
    )]
    FollowUp(team::FollowUpArgs),
    /// List the ChatCLI Instances and their problems.
    #[command(after_help = "Example:\n  opsdeck instances -n chatcli")]
    Instances(instances::InstancesArgs),
    /// Check each configured component of a server. Exits with 1 if a check fails.
    #[command(after_help = "Example:\n  opsdeck doctor --server https://ops.example.com")]
    Doctor(doctor::DoctorArgs),
    /// Sign in to a server through its OpenID provider.
    Login(LoginArgs),
    /// End the session of `opsdeck login`.
    Logout(ServerArgs),
}

#[derive(Clone, Debug, Args)]
pub struct ServerArgs {
    /// URL of the dashboard. Required with $OPSDECK_API_KEY [default: that of the last login].
    #[arg(long, env = "OPSDECK_SERVER", value_name = "URL")]
    server: Option<ServerUrl>,
}

#[derive(Debug, Args)]
struct CommonArgs {
    /// Namespace to look in [default: all].
    #[arg(short, long, value_parser = namespace_name)]
    namespace: Option<String>,
    #[command(flatten)]
    server: ServerArgs,
    /// Output format.
    #[arg(short, long, value_enum, default_value_t = FixFormat::Text)]
    output: FixFormat,
}

pub fn run(command: &RemoteCommand) -> ExitCode {
    let runtime = Runtime::new().map_err(BoxError::from);
    exit_code(runtime.and_then(|runtime| runtime.block_on(execute(command))))
}

pub fn run_keys(command: &ServerKeysCommand) -> ExitCode {
    let runtime = Runtime::new().map_err(BoxError::from);
    exit_code(runtime.and_then(|runtime| runtime.block_on(command.execute())))
}

/// Returns whether the user has declined, a followed fix has not helped, or a check has failed.
async fn execute(command: &RemoteCommand) -> Result<bool, BoxError> {
    match command {
        RemoteCommand::Approve(args) => return vote::run(args, Choice::Approve).await,
        RemoteCommand::Reject(args) => return vote::run(args, Choice::Reject).await,
        RemoteCommand::Issue(args) => return issue::run(args).await,
        RemoteCommand::CodeFix(args) => return code_fix::run(args).await,
        RemoteCommand::Doctor(args) => return doctor::run(args).await,
        RemoteCommand::Incidents(args) => incidents::list(args).await?,
        RemoteCommand::Approvals(args) => approvals::list(args).await?,
        RemoteCommand::Instances(args) => instances::list(args).await?,
        RemoteCommand::Undo(args) => return vote::undo(args).await,
        RemoteCommand::Restart(args) => return operations::run(args, WorkloadOperation::Restart, None).await,
        RemoteCommand::Rollback { operation, to_revision } => {
            return operations::run(operation, WorkloadOperation::RollBack, *to_revision).await;
        }
        RemoteCommand::Scale { operation, replicas } => {
            return operations::run(operation, WorkloadOperation::Scale, Some(i64::from(*replicas))).await;
        }
        RemoteCommand::Show(args) => show::run(args).await?,
        RemoteCommand::Logs(args) => logs::run(args).await?,
        RemoteCommand::Snooze { incident, duration } => {
            incidents::act(incident, "snooze", &json!({"duration": duration}), "Snoozed.").await?;
        }
        RemoteCommand::Resolve { incident, reason } => {
            incidents::act(incident, "resolve", &json!({"resolution": reason}), "Resolved.").await?;
        }
        RemoteCommand::Ack(args) => incidents::acknowledge(args).await?,
        RemoteCommand::Comment { incident, text, status } => {
            let body = json!({"text": text, "statusNote": status});
            let done = if *status { "Status note added." } else { "Note added." };
            incidents::act(incident, "comment", &body, done).await?;
        }
        RemoteCommand::Silence(args) => silences::silence(args).await?,
        RemoteCommand::Dismiss(args) => silences::dismiss(args).await?,
        RemoteCommand::Correct(args) => silences::correct(args).await?,
        RemoteCommand::Declare(args) => silences::declare(args).await?,
        RemoteCommand::Oncall(args) => team::on_call(args).await?,
        RemoteCommand::Week(args) => team::week(args).await?,
        RemoteCommand::Postmortem(args) => postmortem::run(args).await?,
        RemoteCommand::FollowUp(args) => team::follow_up(args).await?,
        RemoteCommand::Login(args) => login::log_in(args).await?,
        RemoteCommand::Logout(args) => login::log_out(args).await?,
    }
    Ok(false)
}

impl CommonArgs {
    fn print(&self, json: &impl Serialize, write: impl FnOnce(&mut Text)) -> Result<(), BoxError> {
        print_as(self.output, json, write)
    }
}

fn print_as(format: FixFormat, json: &impl Serialize, write: impl FnOnce(&mut Text)) -> Result<(), BoxError> {
    let mut text = Text::for_stdout();
    write(&mut text);
    match format {
        FixFormat::Text => print(&text.to_string())?,
        FixFormat::Json => print(&to_json(json)?)?,
    };
    Ok(())
}

fn namespace_name(text: &str) -> Result<String, &'static str> {
    let name = opsdeck_resources::is_dns_label(text).then(|| text.to_owned());
    name.ok_or("expected the name of a namespace, such as shop")
}

fn to_stderr(write: impl FnOnce(&mut Text)) {
    let mut text = Text::for_stderr();
    write(&mut text);
    let _ = write!(io::stderr(), "{text}");
}

fn warn(message: &str) {
    to_stderr(|text| text.styled(YELLOW, format!("Warning: {message}")));
}
