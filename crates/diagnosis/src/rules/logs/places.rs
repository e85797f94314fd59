//! Finds where the paths, files, options and addresses that an error names are set. That needs no
//! knowledge of the program.
//!
//! No sentence quotes the value of a variable or an argument, because it can be a credential.

use jiff::SignedDuration;
use k8s_openapi::api::core::v1::{Container, Volume};
use opsdeck_api::{Phrase, phrase};

use super::{advice::template, files::mount_of};
use crate::{
    facts::{
        PodContext,
        config::{UsedConfig, config_maps, keys},
        metadata::name,
        pod::ContainerView,
        service::{is_headless, offered_ports},
    },
    graph::hosts,
    logs::lines::Line,
    model::{
        Cause, Fix, ResourceRef,
        text::{has_word, join},
    },
};

const MAX_PLACES: usize = 3;
/// Bounds the work for a very long line.
const MAX_NAMES: usize = 30;
/// A ConfigMap that has been unchanged for longer has worked as it is.
const MAX_CHANGE_AGE: SignedDuration = SignedDuration::from_hours(12);

/// Returns one sentence for each place, and an empty text if the error names nothing that is known.
pub(crate) fn places(pod: &PodContext<'_, '_>, container: &ContainerView<'_>, error: &str) -> Phrase {
    with_places(pod, container, error, Fix::default()).text
}

/// Adds the places of the names that the advice of a fix does not have.
pub(crate) fn with_places(pod: &PodContext<'_, '_>, container: &ContainerView<'_>, error: &str, fix: Fix) -> Fix {
    let Some(spec) = template(pod, container) else {
        return fix;
    };
    let lines: Vec<_> = error.lines().map(Line::parse).collect();
    let all = lines.iter().flat_map(|line| names(line.readable())).take(MAX_NAMES);
    let mut found = Vec::new();
    for name in all.filter(|name| !fix.text.contains(*name)) {
        found.extend(in_volume(pod, spec, name).or_else(|| in_config_map(pod, name)));
        found.extend(in_arguments(spec, name).or_else(|| in_variables(spec, name)));
    }
    // The advice on a known error has looked up its address already.
    if fix.text.is_empty() {
        found.extend(in_services(pod, error));
    }
    found.extend(in_kinds(pod, error));
    let mut sentences = Vec::new();
    for sentence in found {
        if sentences.len() < MAX_PLACES && !sentences.contains(&sentence) {
            sentences.push(sentence);
        }
    }
    let text = join([fix.text.clone(), Phrase::join(sentences, " ")]);
    Fix { text, ..fix }
}

/// Returns the words that have the form of a name. A plain word or number would match by chance.
fn names(line: &str) -> impl Iterator<Item = &str> {
    line.split(|c: char| c.is_whitespace() || "\"'`,;=()[]{}\\".contains(c))
        .map(|word| word.trim_end_matches([':', '.']))
        .filter(|word| word.len() > 3 && word.contains(['/', '.', ':', '-', '_']))
        // Hosts and ports are often set apart, and a file is followed by the number of its line.
        .flat_map(|word| {
            let parts = word.split_once(':').filter(|(_, number)| number.parse::<u16>().is_ok());
            let parts = parts.into_iter().flat_map(<[&str; 2]>::from);
            [word].into_iter().chain(parts.filter(|part| part.len() > 3))
        })
}

fn in_volume(pod: &PodContext<'_, '_>, spec: &Container, path: &str) -> Option<Phrase> {
    if path.contains(':') {
        return None;
    }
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
        Some((kind, name)) => join([
            phrase!("{path} is in the mount of the {kind} {name}."),
            last_change(pod, kind, name),
        ]),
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
    let has_key = |object: &ResourceRef| keys(pod.index, object).contains(key);
    let object = config_maps(pod.workload)
        .find(has_key)
        .or_else(|| loaded_file(pod, key))?;
    let place = phrase!("{key} is in the {} {}.", object.kind, object.name);
    Some(join([place, last_change(pod, &object.kind, &object.name)]))
}

/// Returns the only ConfigMap with a file, if no workload refers to it. A sidecar can load such
/// files through the API.
fn loaded_file(pod: &PodContext<'_, '_>, file: &str) -> Option<ResourceRef> {
    let (index, namespace) = (pod.index, &pod.workload.resource.namespace);
    if !file.contains('.') || pod.containers().count() < 2 {
        return None;
    }
    let all = index.configs("ConfigMap", namespace).iter();
    let all = all.map(|it| ResourceRef::new("ConfigMap", namespace, name(it)));
    let mut holders = all.filter(|it| keys(index, it).contains(file));
    let (Some(only), None) = (holders.next(), holders.next()) else {
        return None;
    };
    let is_used = index
        .workloads_in(namespace)
        .any(|it| config_maps(it).any(|used| used == only));
    (!is_used).then_some(only)
}

/// Names the time of a recent change. An age would be wrong in a stored text a minute later.
fn last_change(pod: &PodContext<'_, '_>, kind: &str, name: &str) -> Phrase {
    let changes = UsedConfig::of(pod.index, pod.workload, Cause::UnknownCause).changes;
    let change = changes
        .iter()
        .find(|it| it.resource.kind == kind && it.resource.name == name);
    match change.and_then(|it| it.time) {
        Some(time) if pod.index.age(time) <= MAX_CHANGE_AGE => {
            phrase!("That was changed at {} UTC.", time.strftime("%H:%M"))
        }
        _ => Phrase::default(),
    }
}

fn in_services(pod: &PodContext<'_, '_>, error: &str) -> Option<Phrase> {
    let target = hosts::look_up(pod.index, pod.workload, error)?;
    let service = target.service()?;
    let object = ResourceRef::of(service);
    // A team can log any address, and must not learn about another namespace from that.
    if object.namespace != pod.workload.resource.namespace {
        return None;
    }
    // Without an address of its own, a Service passes on any port.
    let has_own_address = !is_headless(service) && service.spec.as_ref().is_some_and(|it| it.external_name.is_none());
    Some(match target.port {
        Some(port) if has_own_address && offered_ports(service).all(|it| it.port != i32::from(port)) => {
            phrase!("The error names {object}, which has no port {port}.")
        }
        _ => phrase!("The error names an address of {object}."),
    })
}

/// Names the installed version of a kind. Opsdeck knows only the kinds that have objects.
fn in_kinds(pod: &PodContext<'_, '_>, error: &str) -> Option<Phrase> {
    let (_, rest) = error.split_once("kind").or_else(|| error.split_once("Kind"))?;
    let kind = rest
        .split(|c: char| !c.is_alphanumeric())
        .find(|word| !word.is_empty())?;
    let object = pod
        .index
        .cluster
        .dynamic_objects
        .iter()
        .find(|it| it.kind == kind && error.contains(it.group()))?;
    Some(phrase!("The cluster serves the kind {kind} in {}.", object.api_version))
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
    // Many programs take each option also from a variable, in upper case and behind a prefix.
    let upper = name.trim_start_matches('-').to_uppercase().replace(['-', '.'], "_");
    let is_named =
        |variable: &str| variable == upper || (upper.contains('_') && variable.ends_with(&format!("_{upper}")));
    if let Some(variable) = variables.clone().find(|it| is_named(&it.name)) {
        return Some(phrase!("The pod template sets the variable {}.", variable.name));
    }
    let variable = variables.find(|it| it.value.as_ref().is_some_and(|value| has_word(value, name)))?;
    Some(phrase!("The error names a value in the variable {}.", variable.name))
}
