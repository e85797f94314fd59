//! Commands that people copy from `opsdeck diagnose` and its dashboard.

use opsdeck_cluster::ClusterAccess;
use opsdeck_remediation::commands::quote;

/// `opsdeck fix` reaches the objects of all other kinds through their namespace.
const NAMED_KINDS: [&str; 7] = [
    "Deployment",
    "StatefulSet",
    "DaemonSet",
    "CronJob",
    "Job",
    "Service",
    "Node",
];

/// Returns `opsdeck fix` for a kind and a name, or for all objects. `namespace` can be empty.
pub fn fix_command(object: Option<(&str, &str)>, namespace: &str) -> String {
    let mut command = "opsdeck fix".to_owned();
    command.extend(object.map(|(kind, name)| format!(" {}/{}", kind.to_lowercase(), quote(name))));
    command.extend((!namespace.is_empty()).then(|| format!(" -n {}", quote(namespace))));
    command
}

/// Returns `opsdeck fix` for the object of a problem, which can have any kind.
pub fn fix_command_for(kind: &str, namespace: &str, name: &str) -> String {
    fix_command(NAMED_KINDS.contains(&kind).then_some((kind, name)), namespace)
}

/// Splits the text of a suggested fix from the commands at its end, such as those that add a role.
pub fn split_advice(text: &str) -> (&str, Option<&str>) {
    (text.rfind(": kubectl create ")).map_or((text, None), |at| (&text[..=at], Some(&text[at + 2..])))
}

/// Keeps the commands of a suggested fix from running in the current context, if another is named.
pub fn add_context(access: &ClusterAccess, text: &mut String, command: Option<&mut String>, is_read_only: bool) {
    if access.context.is_none() {
        return;
    }
    let mut flags = access.flags();
    if let (advice, Some(commands)) = split_advice(text) {
        let commands = commands.replace("kubectl create ", &format!("kubectl create{flags} "));
        *text = format!("{advice} {commands}");
    }
    let Some(command) = command else { return };
    if is_helm(command) {
        flags = flags.replacen("--context", "--kube-context", 1);
    }
    // In a command that writes, the bar is part of a quoted value.
    let pipe = command.find(" | ").filter(|_| is_read_only);
    command.insert_str(pipe.unwrap_or(command.len()), &flags);
}

/// Like [`add_context`], for a command of a prepared fix. It can be a pipeline, or end with the
/// arguments of a program in a container.
pub fn add_context_to_pipeline(access: &ClusterAccess, command: &mut String) {
    if access.context.is_none() || is_helm(command) {
        return add_context(access, &mut String::new(), Some(command), false);
    }
    let mut is_quoted = false;
    for part in std::mem::take(command).split_inclusive(" | ") {
        match part.strip_prefix("kubectl ").filter(|_| !is_quoted) {
            Some(arguments) => command.extend(["kubectl", &access.flags(), " ", arguments]),
            None => command.push_str(part),
        }
        is_quoted ^= part.replace(r"'\''", "").matches('\'').count() % 2 == 1;
    }
}

fn is_helm(command: &str) -> bool {
    command.split(' ').find(|word| !word.contains('=')) == Some("helm")
}
