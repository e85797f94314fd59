//! Finds where the paths, files, options and addresses that an error names are set. That needs no
//! knowledge of the program.
//!
//! No sentence quotes the value of a variable or an argument, because it can be a credential.

use k8s_openapi::api::core::v1::{Container, Volume};
use opsdeck_api::{Phrase, phrase};

use super::{advice::template, files::mount_of};
use crate::{
    facts::{
        PodContext,
        config::{config_maps, keys},
        pod::ContainerView,
    },
    logs::lines::Line,
    model::text::has_word,
};

const MAX_PLACES: usize = 3;
/// Bounds the work for a very long line.
const MAX_NAMES: usize = 30;

/// Returns one sentence for each place, and an empty text if the error names nothing that is known.
pub(crate) fn places(pod: &PodContext<'_, '_>, container: &ContainerView<'_>, error: &str) -> Phrase {
    let Some(spec) = template(pod, container) else {
        return Phrase::default();
    };
    let line = Line::parse(error.lines().next().unwrap_or_default());
    let mut sentences = Vec::new();
    for name in names(line.readable()).take(MAX_NAMES) {
        let file = in_volume(pod, spec, name).or_else(|| in_config_map(pod, name));
        let setting = in_arguments(spec, name).or_else(|| in_variables(spec, name));
        for sentence in file.into_iter().chain(setting) {
            if sentences.len() < MAX_PLACES && !sentences.contains(&sentence) {
                sentences.push(sentence);
            }
        }
    }
    Phrase::join(sentences, " ")
}

/// Returns the words that have the form of a name. A plain word or number would match by chance.
fn names(line: &str) -> impl Iterator<Item = &str> {
    line.split(|c: char| c.is_whitespace() || "\"'`,;=()[]{}\\".contains(c))
        .map(|word| word.trim_end_matches([':', '.']))
        .filter(|word| word.len() > 3 && word.contains(['/', '.', ':', '-', '_']))
}

fn in_volume(pod: &PodContext<'_, '_>, spec: &Container, path: &str) -> Option<Phrase> {
    let mount = mount_of(spec, path)?;
    let mut volumes = pod.workload.spec()?.volumes.iter().flatten();
    let volume = volumes.find(|volume| volume.name == mount.name);
    if volume.is_some_and(|volume| volume.empty_dir.is_some()) {
        return Some(phrase!(
            "{path} is in the emptyDir {}, which only a new pod resets.",
            mount.name
        ));
    }
    Some(match volume.and_then(source) {
        Some((kind, name)) => phrase!("{path} is in the mount of the {kind} {name}."),
        None => phrase!("{path} is in the volume {}.", mount.name),
    })
}

/// Returns the kind and the name of the object behind a volume.
fn source(volume: &Volume) -> Option<(&'static str, &str)> {
    if let Some(config_map) = &volume.config_map {
        return Some(("ConfigMap", &config_map.name));
    }
    if let Some(claim) = &volume.persistent_volume_claim {
        return Some(("PersistentVolumeClaim", &claim.claim_name));
    }
    Some(("Secret", volume.secret.as_ref()?.secret_name.as_ref()?))
}

fn in_config_map(pod: &PodContext<'_, '_>, key: &str) -> Option<Phrase> {
    let object = config_maps(pod.workload).find(|object| keys(pod.index, object).contains(key))?;
    Some(phrase!("{key} is in the {} {}.", object.kind, object.name))
}

fn in_arguments(spec: &Container, name: &str) -> Option<Phrase> {
    let mut arguments = spec.command.iter().chain(&spec.args).flatten();
    let option = arguments.find_map(|argument| {
        let option = argument.split(['=', ' ']).next()?;
        (option.starts_with("--") && has_word(argument, name)).then_some(option)
    })?;
    Some(phrase!("The error names the argument {option}, or its value."))
}

fn in_variables(spec: &Container, name: &str) -> Option<Phrase> {
    let mut variables = spec.env.iter().flatten();
    let variable = variables.find(|it| it.value.as_ref().is_some_and(|value| has_word(value, name)))?;
    Some(phrase!("The error names a value in the variable {}.", variable.name))
}
