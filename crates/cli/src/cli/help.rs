//! The text of `opsdeck --help`, because clap cannot group commands.

use super::remote::RemoteCommand;
use clap::{Command, Subcommand as _};

const GROUPS: [&str; 4] = [
    "Find and repair, with your kubeconfig",
    "Be on call, through a server",
    "Run a server",
    "Print definitions",
];

const EXAMPLES: &str = "\
Examples:
  opsdeck preview --samples own                   # the dashboard with sample data
  opsdeck diagnose -n shop                        # what is broken, and why
  opsdeck fix deploy/web -n shop                  # shows the diff, and asks
  opsdeck verify -- helm upgrade shop .           # whether a deploy works
  opsdeck login --server https://ops.example.com
  opsdeck show 7                                  # an incident, by number or workload
  opsdeck keys create --name ci --role viewer --expires-in 90d
  opsdeck help approve                            # the flags of a command";

pub(super) fn with_groups(command: Command) -> Command {
    let mut groups = GROUPS.map(|title| vec![format!("{title}:")]);
    for command in command.get_subcommands().filter(|command| !command.is_hide_set()) {
        let (name, about) = (command.get_name(), command.get_about().cloned().unwrap_or_default());
        let group = match name {
            "diagnose" | "changes" | "verify" | "record" | "fix" | "mcp" => 0,
            _ if RemoteCommand::has_subcommand(name) && name != "doctor" => 1,
            "crds" | "openapi" | "rbac" | "completions" => 3,
            _ => 2,
        };
        groups[group].push(format!("  {name:12} {about}"));
    }
    let groups = groups.map(|lines| lines.join("\n")).join("\n\n");
    command.help_template(format!(
        "{{about}}\n\nUsage: {{usage}}\n\n{groups}\n\nOptions:\n{{options}}\n\n{EXAMPLES}"
    ))
}
