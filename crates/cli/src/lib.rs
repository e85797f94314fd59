//! The `opsdeck` command: reads the command line, and runs a command or the server.

pub mod cli;
pub mod config;
pub mod run;

use crate::{
    cli::{
        Cli, Command, changes, completions,
        config_check::{self, ConfigCommand},
        config_convert, diagnose, export, fix, healthcheck, import,
        keys::{self, KeysCommand},
        lists, manifests, mcp, record, remote, retention, stress, verify,
    },
    config::{Config, ConfigError},
};
use opsdeck_server::telemetry;
use std::process::ExitCode;

/// `EX_USAGE` of sysexits.h, for errors in the command line or the configuration.
const EXIT_USAGE: u8 = 64;

pub fn main() -> ExitCode {
    let cli = match Cli::read() {
        Ok(cli) => cli,
        Err(error) => {
            let _ = error.print();
            // `--help` and `--version` are errors for clap, too.
            let exit_code = if error.use_stderr() { EXIT_USAGE } else { 0 };
            return exit_code.into();
        }
    };
    let has_audit_events = matches!(&cli.command, Command::Serve(args) if args.log_audit_events);
    let only_errors = match &cli.command {
        // These commands start the watches of a server, but report their state themselves.
        Command::Prune(_) | Command::Verify(_) => true,
        Command::Fix(args) => args.investigate,
        Command::Diagnose(args) if args.investigate => true,
        // The lines of the log name no cluster.
        Command::Diagnose(args) => args.has_several_contexts(),
        _ => false,
    };
    let log = telemetry::init_logging(cli.log, only_errors, has_audit_events);
    if let Err(error) = lists::install(&cli.command) {
        eprintln!("opsdeck: {error}");
        return EXIT_USAGE.into();
    }
    let result = match cli.command {
        Command::Serve(args) => Config::try_from(args).map_err(Into::into).and_then(run::run),
        Command::Preview(args) => Config::try_from(args).map_err(Into::into).and_then(run::run),
        Command::Diagnose(args) => return diagnose::run(&args),
        Command::Changes(args) => return changes::run(&args),
        Command::Verify(args) => return verify::run(&args),
        Command::Record(args) => return record::run(&args),
        Command::Fix(args) => return fix::run(&args),
        Command::Remote(command) => return remote::run(&command),
        Command::Mcp(args) => mcp::run(&args),
        Command::Import(args) => import::run(&args),
        Command::Export(args) => export::run(&args),
        Command::Prune(args) => retention::run(&args),
        Command::Keys(KeysCommand::Server(command)) => return remote::run_keys(&command),
        Command::Keys(KeysCommand::Generate(args)) => keys::generate(&args),
        Command::Keys(KeysCommand::Add(args)) => keys::add(&args),
        Command::Keys(KeysCommand::ResetAdmin(args)) => keys::reset_admin(&args),
        Command::Config(ConfigCommand::Check(args)) => config_check::run(args),
        Command::Config(ConfigCommand::Convert(args)) => config_convert::run(&args),
        Command::Crds => manifests::print_crds(),
        Command::Openapi => manifests::print_openapi(),
        Command::Rbac(args) => manifests::print_rbac(&args),
        Command::Healthcheck(args) => healthcheck::run(&args),
        Command::Stress(args) => stress::run(&args),
        Command::CodeFixPod(args) => cli::code_fix_pod::run(&args),
        Command::Completions(args) => completions::run(&args),
    };
    // Writes the queued lines before the error message.
    drop(log);
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("opsdeck: {error}");
            if error.is::<ConfigError>() {
                EXIT_USAGE.into()
            } else {
                ExitCode::FAILURE
            }
        }
    }
}
