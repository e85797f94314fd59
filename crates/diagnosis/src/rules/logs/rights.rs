//! Requests that the API server refuses. Opsdeck grants no rights, and only prints commands.

use opsdeck_api::{Phrase, phrase};

use super::{identity::DEFAULT_ACCOUNT, network::Advice};
use crate::{
    facts::PodContext,
    model::{Fix, Verb},
};

/// Reads `User "system:serviceaccount:shop:web" cannot list resource "pods" in API group ""`.
pub(super) fn grant_access(pod: &PodContext<'_, '_>, line: &str) -> Advice {
    let line = line.replace('\\', "");
    let after = |text: &str, end: char| line.split_once(text)?.1.split(end).next();
    let account = after("system:serviceaccount:", '"').and_then(|account| account.split_once(':'));
    let request = after("\" cannot ", ' ').zip(after(" resource \"", '"'));
    let (Some((namespace, account)), Some((verb, resource))) = (account, request) else {
        let fix = Fix::new(
            "If this request has worked before, restore the role or the binding that has changed. Bind a further role only if the request is new.",
        );
        return ("The API server refuses a request of its service account.".into(), fix);
    };
    let (group, target) = (after("API group \"", '"'), after("in the namespace \"", '"'));
    // A log can say anything, so it only speaks for the account of its own pod.
    let own = pod
        .pod
        .spec
        .as_ref()
        .and_then(|spec| spec.service_account_name.as_deref());
    let is_own = namespace == pod.workload.resource.namespace && account == own.unwrap_or(DEFAULT_ACCOUNT);
    let commands = commands(
        (namespace, account),
        [verb, resource, group.unwrap_or_default()],
        target,
    );
    let (offer, creations) = match commands {
        _ if account == DEFAULT_ACCOUNT => (Phrase::default(), Vec::new()),
        Some(creations) if is_own => {
            let commands = creations.join(" && ");
            (phrase!(" If it should have this right: {commands}"), creations)
        }
        _ => (Phrase::default(), Vec::new()),
    };
    let resource = match group {
        None | Some("") => Phrase::verbatim(resource),
        Some(group) => phrase!("{resource} of {group}"),
    };
    let (role, scope) = match target {
        Some(target) => (phrase!("a Role in the namespace {target}"), target),
        None => ("a ClusterRole".into(), namespace),
    };
    let mut fix = Fix::new(phrase!(
        "Allow {verb} on {resource} in {role}, and bind it to the service account {namespace}/{account}. \
         If a binding exists, its subject must have exactly this name and namespace.{offer}"
    ));
    if account == DEFAULT_ACCOUNT {
        fix.text = phrase!(
            "Give the workload a service account of its own, allow {verb} on {resource} in {role}, and bind it to that \
             account. The rights of default reach every pod that names no account."
        );
    }
    fix.text = phrase!(
        "If this request has worked before, restore the role or the binding that has changed. Otherwise: {}",
        fix.text
    );
    fix.quoted_creations = creations;
    (
        phrase!("Its service account {account} may not {verb} {resource}."),
        fix.command(Verb::CanI.with(&[
            "--list",
            "-n",
            scope,
            &format!("--as=system:serviceaccount:{namespace}:{account}"),
        ])),
    )
}

/// Returns the commands that allow one request in the namespace `target`, or in all.
fn commands((namespace, account): (&str, &str), request: [&str; 3], target: Option<&str>) -> Option<Vec<String>> {
    let [verb, resource, group] = request;
    let name = format!("{account}-{verb}-{}", resource.replace('/', "-"));
    let (plural, subresource) = resource.split_at(resource.find('/').unwrap_or(resource.len()));
    let dot = if group.is_empty() { "" } else { "." };
    let [role, binding] = target.map_or(["clusterrole", "clusterrolebinding"], |_| ["role", "rolebinding"]);
    let scope = target.map_or(Vec::new(), |target| vec!["-n", target]);
    let create = |kind, options: [String; 2]| {
        Verb::Create(kind)
            .with(&[&name])
            .with(&scope)
            .with(&[&options[0], &options[1]])
    };
    let rights = [
        format!("--verb={verb}"),
        format!("--resource={plural}{dot}{group}{subresource}"),
    ];
    let subject = [
        format!("--{role}={name}"),
        format!("--serviceaccount={namespace}:{account}"),
    ];
    let (role, binding) = (create(role, rights), create(binding, subject));
    let commands = vec![role.to_string(), binding.to_string()];
    // With a comma, a forged line would add rights.
    let is_single = !commands.iter().any(|command| command.contains(','));
    (is_single && role.is_plausible() && binding.is_plausible()).then_some(commands)
}
