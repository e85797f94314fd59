//! Commands that people copy from `opsdeck diagnose` and its dashboard.

use opsdeck_api::{
    WorkloadKind,
    diagnosis::{CommandFacts, SuggestedFix},
};
use opsdeck_cluster::ClusterAccess;
use opsdeck_remediation::commands::quote;

/// Returns `opsdeck fix` for a kind and a name, or for all objects. `namespace` can be empty.
pub fn fix_command(object: Option<(&str, &str)>, namespace: &str) -> String {
    let mut command = "opsdeck fix".to_owned();
    command.extend(object.map(|(kind, name)| format!(" {}/{}", kind.to_lowercase(), quote(name))));
    command.extend((!namespace.is_empty()).then(|| format!(" -n {}", quote(namespace))));
    command
}

/// Returns `opsdeck fix` for the object of a problem, which can have any kind.
pub fn fix_command_for(kind: &str, namespace: &str, name: &str) -> String {
    // `opsdeck fix` reaches the objects of all other kinds through their namespace.
    let is_named = WorkloadKind::is_top_level(kind) || matches!(kind, "Service" | "Node");
    fix_command(is_named.then_some((kind, name)), namespace)
}

/// Splits the text of a suggested fix from the commands at its end, such as those that add a role.
pub fn split_advice<'a>(text: &'a str, quoted_creations: &[String]) -> (&'a str, Option<&'a str>) {
    match quoted_creations.first().and_then(|first| text.find(first.as_str())) {
        Some(start) => (text[..start].trim_end(), Some(&text[start..])),
        None => (text, None),
    }
}

/// Keeps the commands of a suggested fix from running in the current context, if another is named.
pub fn add_context(access: &ClusterAccess, fix: &mut SuggestedFix, mut facts: CommandFacts) {
    if access.context.is_none() {
        return;
    }
    add_context_to_text(access, &mut fix.text, &mut facts.quoted_creations);
    if let Some(command) = &mut fix.command {
        let end = command
            .strip_suffix(facts.pipe.as_str())
            .map_or(command.len(), str::len);
        let flags = if facts.is_helm {
            helm_flags(access)
        } else {
            access.flags()
        };
        command.insert_str(end, &flags);
    }
}

/// Adds the context to the commands that a text quotes, both in the text and in their list.
pub fn add_context_to_text(access: &ClusterAccess, text: &mut String, quoted_creations: &mut [String]) {
    let start = format!("kubectl create{} ", access.flags());
    for creation in quoted_creations {
        let in_context = creation.replacen("kubectl create ", &start, 1);
        *text = text.replacen(creation.as_str(), &in_context, 1);
        *creation = in_context;
    }
}

/// Like [`add_context`], for a command of a prepared fix. It can be a pipeline, or end with the
/// arguments of a program in a container.
pub fn add_context_to_pipeline(access: &ClusterAccess, command: &mut String) {
    if access.context.is_none() {
        return;
    }
    if is_helm(command) {
        command.push_str(&helm_flags(access));
        return;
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

fn helm_flags(access: &ClusterAccess) -> String {
    access.flags().replacen("--context", "--kube-context", 1)
}

fn is_helm(command: &str) -> bool {
    command.split(' ').find(|word| !word.contains('=')) == Some("helm")
}
