//! The command line. Each command has a module with its flags and its implementation.

pub mod aiops;
pub mod changes;
pub mod code_fix_pod;
pub mod code_fixes;
pub mod completions;
pub mod config_check;
pub mod config_convert;
pub mod connection;
pub mod diagnose;
pub mod drills;
pub mod explanations;
pub mod export;
pub mod fix;
pub mod healthcheck;
mod help;
pub mod import;
pub mod instances;
pub mod keys;
pub mod lists;
mod local_run;
pub mod manifests;
pub mod mcp;
pub mod metrics;
pub mod model;
mod model_finding;
pub mod notifications;
pub mod oidc;
mod progress;
pub mod prometheus;
mod question;
pub mod record;
pub mod remediation;
pub mod remote;
pub mod retention;
pub mod rules;
mod scope;
pub mod serve;
mod storage;
pub mod stress;
mod terminal;
mod values;
pub mod verify;

use self::{
    changes::ChangesArgs,
    code_fix_pod::CodeFixPodArgs,
    completions::CompletionsArgs,
    config_check::ConfigCommand,
    diagnose::DiagnoseArgs,
    export::ExportArgs,
    fix::FixArgs,
    healthcheck::HealthcheckArgs,
    import::ImportArgs,
    keys::KeysCommand,
    manifests::RbacArgs,
    mcp::McpArgs,
    record::RecordArgs,
    remote::RemoteCommand,
    retention::PruneArgs,
    serve::{PreviewArgs, ServeArgs},
    stress::StressArgs,
    verify::VerifyArgs,
};
use clap::{
    Arg, ArgMatches, Command as ClapCommand, CommandFactory as _, FromArgMatches as _, Parser, Subcommand,
    builder::Resettable,
};
use opsdeck_server::telemetry::LogFormat;
use std::io::{self, Write as _};

/// Finds incidents in Kubernetes clusters, names their cause, and repairs them after approval.
#[derive(Debug, Parser)]
#[command(name = "opsdeck", version = env!("OPSDECK_VERSION_TEXT"), max_term_width = 100)]
pub struct Cli {
    #[command(subcommand)]
    pub command: Command,
    /// Log format.
    #[arg(long, global = true, env = "OPSDECK_LOG", value_enum, default_value_t = LogFormat::Text)]
    pub log: LogFormat,
}

#[derive(Debug, Subcommand)]
pub enum Command {
    /// Serve the dashboard and the REST API.
    Serve(ServeArgs),
    /// Serve the dashboard with sample data. Changes are not kept.
    Preview(PreviewArgs),
    /// Print the problems of a cluster and their causes.
    Diagnose(DiagnoseArgs),
    /// Print the recent changes in a cluster, as reconstructed from its objects.
    Changes(ChangesArgs),
    /// Watch a deploy, and report whether it made anything worse.
    Verify(VerifyArgs),
    /// Save a snapshot of the cluster to a file, for `opsdeck diagnose -f`.
    Record(RecordArgs),
    /// Repair problems: show each change, ask, apply it, and undo it if it does not help.
    Fix(FixArgs),
    #[command(flatten)]
    Remote(RemoteCommand),
    /// Run an MCP server for an agent, with your kubeconfig. You approve its fixes in the browser.
    Mcp(McpArgs),
    /// Import custom resources into the embedded store or a cluster, or a recording's incidents.
    Import(ImportArgs),
    /// Print all objects of the embedded store, or the custom resources of a cluster.
    Export(ExportArgs),
    /// Delete closed incidents and audit events that are older than a given age.
    Prune(PruneArgs),
    /// Manage API keys.
    #[command(subcommand)]
    Keys(KeysCommand),
    /// Manage the configuration.
    #[command(subcommand)]
    Config(ConfigCommand),
    /// Print the CustomResourceDefinitions.
    Crds,
    /// Print the OpenAPI document of the REST API.
    Openapi,
    /// Print the RBAC manifests that the server needs in a cluster.
    Rbac(RbacArgs),
    /// Check the health of a running server. Exits with 1 if it is unhealthy or unreachable.
    Healthcheck(HealthcheckArgs),
    /// Print the completion script for a shell.
    Completions(CompletionsArgs),
    /// Put load on this machine until a given time. The stress pods of drills run this command.
    #[command(hide = true)]
    Stress(StressArgs),
    /// Get the repository for a coding agent, or upload its edits. Its pod runs this command.
    #[command(hide = true)]
    CodeFixPod(CodeFixPodArgs),
}

// === impl Cli ===

impl Cli {
    /// Parses the command line and the environment of this process.
    pub fn read() -> Result<Self, clap::Error> {
        let command = help::with_summaries(ignore_empty_variables(Self::command()));
        Self::from_matches(&help::with_groups(command).try_get_matches()?)
    }

    fn from_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let mut cli = Self::from_arg_matches(matches)?;
        if let (Command::Healthcheck(args), Some((_, matches))) = (&mut cli.command, matches.subcommand()) {
            args.select_listener(matches);
        }
        Ok(cli)
    }
}

/// Treats empty environment variables as not set, because Helm charts often render them.
fn ignore_empty_variables(command: ClapCommand) -> ClapCommand {
    let reset_if_empty = |arg: Arg| {
        let value = arg.get_env().and_then(std::env::var_os);
        if value.is_some_and(|value| value.is_empty()) {
            arg.env(Resettable::Reset)
        } else {
            arg
        }
    };
    command.mut_args(reset_if_empty).mut_subcommands(ignore_empty_variables)
}

/// Writes to standard output. Returns false if nobody reads it any more.
fn print(text: &str) -> io::Result<bool> {
    match io::stdout().lock().write_all(text.as_bytes()) {
        Ok(()) => Ok(true),
        // `opsdeck diagnose | head` closes the pipe early.
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(false),
        Err(error) => Err(error),
    }
}
