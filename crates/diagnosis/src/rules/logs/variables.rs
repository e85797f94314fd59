//! Advice for errors that name a variable of the container, or quote its value.

use k8s_openapi::api::core::v1::EnvVar;
use opsdeck_api::{Phrase, phrase};

use super::{advice::template, network::Advice};
use crate::{
    facts::{PodContext, address::is_similar, pod::ContainerView},
    logs::conditions::missing,
    model::text::join,
    rules::explanation::edit_workload,
};

/// `remedy` replaces the general request to check the value.
pub(super) fn explain(
    pod: &PodContext<'_, '_>,
    container: &ContainerView<'_>,
    error: &str,
    remedy: Option<&str>,
) -> Option<Advice> {
    let mut variables = template(pod, container)?.env.iter().flatten();
    let variable = variables.find(|variable| is_named(variable, error) || is_quoted(variable, error))?;
    let source = variable.value_from.as_ref().and_then(|from| {
        let secret = from
            .secret_key_ref
            .as_ref()
            .map(|it| phrase!(" from the Secret {}", it.name));
        secret.or_else(|| {
            Some(phrase!(
                " from the ConfigMap {}",
                from.config_map_key_ref.as_ref()?.name
            ))
        })
    });
    let text = match &variable.value {
        Some(value) if value.contains('$') && error.contains(value.as_str()) => {
            "Kubernetes expands only the form $(NAME), and only if NAME is defined earlier in the list."
        }
        _ => remedy.unwrap_or("Check its value."),
    };
    let fact = phrase!(
        "The error concerns the variable {}{}.",
        variable.name,
        source.unwrap_or_default()
    );
    Some((fact, edit_workload(pod, text)))
}

/// Explains an application that says that a variable has no value.
pub(super) fn add_missing(pod: &PodContext<'_, '_>, container: &ContainerView<'_>, line: &str) -> Advice {
    let (name, spec) = (missing(line), template(pod, container));
    let mut variables = spec.into_iter().flat_map(|spec| spec.env.iter().flatten());
    if variables.any(|variable| Some(variable.name.as_str()) == name) {
        let text = "Check that its value is not empty, and that the key in its Secret or ConfigMap exists.";
        let reason = "The container has the variable, but the application gets no value.";
        return (reason.into(), edit_workload(pod, text));
    }
    let variable = name.map_or("a variable".into(), |name| phrase!("the variable {name}"));
    let text = phrase!("Add {variable} to the container {}.", container.status.name);
    let hint = name.and_then(|name| misplaced(pod, container, name));
    let reason = join([phrase!("Its environment lacks {variable}."), hint.unwrap_or_default()]);
    (reason, edit_workload(pod, text))
}

/// Names a variable that is spelled nearly like a missing one, or the container that has it.
fn misplaced(pod: &PodContext<'_, '_>, container: &ContainerView<'_>, name: &str) -> Option<Phrase> {
    let mut variables = template(pod, container)?.env.iter().flatten();
    let plain = |name: &str| name.to_lowercase().replace(['_', '-', '.'], "");
    if let Some(similar) = variables.find(|it| plain(&it.name) == plain(name) || is_similar(&it.name, name)) {
        return Some(phrase!("{} has a similar name.", similar.name));
    }
    let mut all = pod.workload.containers();
    let other = all.find(|other| other.env.iter().flatten().any(|it| it.name == name))?;
    Some(phrase!("The container {} has it.", other.name))
}

/// Names without an underscore, such as DEBUG, are also ordinary words of a log.
fn is_named(variable: &EnvVar, error: &str) -> bool {
    let mut words = error.split(|c: char| !c.is_ascii_alphanumeric() && c != '_');
    variable.name.contains('_') && words.any(|word| word == variable.name)
}

fn is_quoted(variable: &EnvVar, error: &str) -> bool {
    let value = variable.value.as_deref().filter(|value| value.len() > 2);
    error.split(['"', '\'']).skip(1).any(|quoted| Some(quoted) == value)
}
