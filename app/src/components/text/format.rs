//! Text for numbers and for the values of the API. Values that a newer operator adds are split into
//! words.

use crate::{tr, tr_format};
use opsdeck_api::{ResourceRef, StringMap, WorkloadKind, diagnosis::Certainty};

/// Returns `sre-mira` for `mira (api-key: sre-mira)`.
pub(crate) use opsdeck_api::approval::voter as person_name;

/// Formats a count with its noun: `1 vote`, `3 votes`.
pub(crate) fn plural(count: u64, singular: &str, plural: &str) -> String {
    let noun = tr(if count == 1 { singular } else { plural });
    format!("{} {noun}", format_count(count))
}

/// Formats the certainty of a diagnosis. Models and earlier releases only have a confidence.
pub(crate) fn format_certainty(certainty: Option<Certainty>, confidence: f64) -> String {
    match certainty {
        Some(Certainty::Shown) => tr("cause shown").into(),
        Some(Certainty::Likely) => tr("likely cause").into(),
        Some(Certainty::Unknown) => tr("cause unknown").into(),
        None => tr_format!("confidence {}", format_percent(confidence)),
    }
}

/// Formats `12345` as `12 345`, with a narrow space that does not break.
pub(crate) fn format_count(count: u64) -> String {
    group_digits(&count.to_string())
}

/// Formats a part of a whole: `3 of 5`, or `none` if there is nothing to count.
pub(crate) fn format_part(part: u64, whole: u64) -> String {
    match whole {
        0 => tr("none").to_owned(),
        whole => tr_format!("{} of {}", format_count(part), format_count(whole)),
    }
}

/// Formats a number with up to three decimals.
pub(crate) fn format_number(number: f64) -> String {
    let digits = format!("{:.3}", number.abs());
    let (whole, decimals) = digits.split_once('.').unwrap_or((&digits, ""));
    let decimals = decimals.trim_end_matches('0');
    let is_zero = whole == "0" && decimals.is_empty();
    let sign = if number < 0.0 && !is_zero { "\u{2212}" } else { "" };
    // Some languages use a decimal comma.
    let point = if decimals.is_empty() { "" } else { tr(".") };
    format!("{sign}{}{point}{decimals}", group_digits(whole))
}

/// Formats US dollars. One question to a model can cost less than a cent.
pub(crate) fn format_dollars(dollars: f64) -> String {
    match dollars > 0.0 && dollars < 0.1 {
        true if dollars < 0.0001 => "< $0.0001".to_owned(),
        true => format!("${dollars:.4}"),
        false => format!("${dollars:.2}"),
    }
}

/// Formats `0.93` as `93 %`.
pub(crate) fn format_percent(share: f64) -> String {
    format!("{}\u{202f}%", (share * 100.0).round() as i64)
}

fn group_digits(digits: &str) -> String {
    let mut text = String::new();
    for (index, digit) in digits.chars().enumerate() {
        if index > 0 && (digits.len() - index).is_multiple_of(3) {
            text.push('\u{202f}');
        }
        text.push(digit);
    }
    text
}

pub(crate) fn capitalize(text: &str) -> String {
    let mut text = text.to_owned();
    if let Some(first) = text.get_mut(..1) {
        first.make_ascii_uppercase();
    }
    text
}

pub(crate) fn uncapitalize(text: &str) -> String {
    let mut text = text.to_owned();
    if let Some(first) = text.get_mut(..1) {
        first.make_ascii_lowercase();
    }
    text
}

/// Joins names: `a`, `a and b`, `a, b and c`.
pub(crate) fn join_names(names: &[&str]) -> String {
    match names {
        [] => String::new(),
        [name] => (*name).to_owned(),
        [first @ .., last] => tr_format!("{} and {}", first.join(", "), last),
    }
}

/// Returns the name of a resource, or a description if that name is only an identifier.
pub(crate) fn resource_name(resource: &ResourceRef) -> &str {
    if resource.is_group() {
        tr("Group of workloads")
    } else {
        &resource.name
    }
}

/// Formats a resource as `Deployment checkout in shop`.
pub(crate) fn resource_label(resource: &ResourceRef) -> String {
    let ResourceRef { kind, name, namespace } = resource;
    if resource.is_group() {
        resource_name(resource).to_owned()
    } else if namespace.is_empty() {
        format!("{kind} {name}")
    } else {
        tr_format!("{} {} in {}", kind, name, namespace)
    }
}

/// Formats a value in snake case: `oom_kill` as `OOM kill`.
pub(crate) fn signal_label(signal: &str) -> String {
    let words: Vec<_> = signal
        .split('_')
        .map(|word| match word {
            "oom" => "OOM",
            "hpa" => "HPA",
            "pvc" => "PVC",
            "cpu" => "CPU",
            "pid" => "PID",
            "slo" => "SLO",
            "sla" => "SLA",
            "issue" => "incident",
            "remediation" | "plan" => "fix",
            "postmortem" => "post-mortem",
            "argocd" => "Argo CD",
            "cronjob" => "CronJob",
            "crashloop" => "crash loop",
            "backoff" => "back-off",
            "deploy" => "deployment",
            other => other,
        })
        .collect();
    tr(&capitalize(&words.join(" "))).to_owned()
}

/// Returns the label of the type of an audit event, as the filter of the list has it.
pub(crate) fn event_label(kind: &str) -> String {
    opsdeck_api::audit::type_label(kind).map_or_else(|| signal_label(kind), |label| tr(label).to_owned())
}

/// Formats the name of a JSON member: `timeoutMinutes` as `Timeout minutes`.
pub(crate) fn field_label(name: &str) -> String {
    tr(&capitalize(&split_camel_case(name).replace('_', " "))).to_owned()
}

/// Formats the type of an action: `RollbackDeployment` as `Roll back Deployment`.
pub(crate) fn action_label(kind: &str) -> String {
    match kind {
        "ExecDiagnostic" => tr("Run a diagnostic command").into(),
        "PatchConfig" => tr("Patch ConfigMap").into(),
        "ArgoSyncApp" => tr("Sync Argo CD application").into(),
        "HelmRollback" => tr("Roll back Helm release").into(),
        "Custom" => tr("Custom action").into(),
        _ => tr(&capitalize(&split_camel_case(kind)).replace("Rollback", "Roll back")).to_owned(),
    }
}

/// Splits camel case into lowercase words. Kinds and abbreviations keep their case.
fn split_camel_case(text: &str) -> String {
    let mut words = separate_words(text);
    for kind in WorkloadKind::names(WorkloadKind::is_top_level) {
        words = words.replace(&separate_words(kind), kind);
    }
    let words = words.split(' ').map(|word| {
        if WorkloadKind::is_top_level(word) || !word.bytes().any(|byte| byte.is_ascii_lowercase()) {
            word.to_owned()
        } else {
            word.to_ascii_lowercase()
        }
    });
    words.collect::<Vec<_>>().join(" ")
}

/// Puts a space between the words of camel case.
fn separate_words(text: &str) -> String {
    let mut words = String::new();
    let mut previous = ' ';
    let mut letters = text.chars().peekable();
    while let Some(letter) = letters.next() {
        let starts_word = letters.peek().is_some_and(|next| next.is_ascii_lowercase());
        if letter.is_ascii_uppercase() && !words.is_empty() && (previous.is_ascii_lowercase() || starts_word) {
            words.push(' ');
        }
        words.push(letter);
        previous = letter;
    }
    words
}

/// Summarizes the actions of a plan in one line: `Rotate secret tls, then restart edge-proxy`.
/// `resource` is the resource of the incident, for actions without a target.
pub(crate) fn summarize_actions<'a>(
    actions: impl Iterator<Item = (&'a str, &'a StringMap, Option<&'a str>)>,
    resource: &str,
) -> String {
    let mut summaries: Vec<String> = Vec::new();
    for (kind, params, target) in actions {
        let summary = summarize_action(kind, params, target.unwrap_or(resource));
        if !summaries.contains(&summary) {
            summaries.push(summary);
        }
    }
    match summaries.as_slice() {
        [] => tr("Let the model act step by step").to_owned(),
        [one] => one.clone(),
        [one, two] => tr_format!("{}, then {}", one, uncapitalize(two)),
        [one, rest @ ..] => tr_format!("{}, then {} more steps", one, rest.len()),
    }
}

fn summarize_action(kind: &str, params: &StringMap, target: &str) -> String {
    let param = |name: &str| params.get(name).map(String::as_str);
    match kind {
        "ScaleDeployment" | "ScaleStatefulSet" if param("containment") == Some("true") => tr_format!("Stop {}", target),
        "ScaleDeployment" | "ScaleStatefulSet" => match param("replicas") {
            Some(replicas) => tr_format!("Scale {} to {}", target, replicas),
            None => tr_format!("Scale {}", target),
        },
        "AdjustResources"
        | "AdjustStatefulSetResources"
        | "AdjustDaemonSetResources"
        | "AdjustJobResources"
        | "AdjustCronJobResources" => tr_format!("Change resources of {}", target),
        "AdjustHPA" => tr_format!("Change autoscaling of {}", target),
        "RotateSecret" => tr_format!("Rotate secret {}", param("secret").unwrap_or(target)),
        "ResizePVC" => tr_format!("Resize volume {}", param("pvc").unwrap_or(target)),
        "DeletePod" | "DeleteStatefulSetPod" | "DeleteDaemonSetPod" => match param("pod") {
            Some(pod) => tr_format!("Delete pod {}", pod),
            None => tr_format!("Delete a pod of {}", target),
        },
        "RestartStatefulSetPod" => tr_format!("Restart a pod of {}", target),
        "PatchConfig" => tr_format!("Patch ConfigMap {}", param("configmap").unwrap_or(target)),
        "ExecDiagnostic" => tr_format!("Run a diagnostic command in {}", target),
        "Custom" => match param("experimentType") {
            Some(experiment) => tr_format!("Run chaos experiment {} on {}", experiment.replace('_', " "), target),
            None => tr_format!("Run a custom action on {}", target),
        },
        "RollbackDeployment" | "RollbackStatefulSet" | "RollbackDaemonSet" | "HelmRollback" => {
            tr_format!("Roll back {}", target)
        }
        "RestartDeployment" | "RestartStatefulSet" | "RestartDaemonSet" => tr_format!("Restart {}", target),
        "CordonNode" => tr_format!("Cordon {}", param("node").unwrap_or(target)),
        "UncordonNode" => tr_format!("Uncordon {}", param("node").unwrap_or(target)),
        "DrainNode" => tr_format!("Drain {}", param("node").unwrap_or(target)),
        "SuspendJob" | "SuspendCronJob" => tr_format!("Suspend {}", target),
        "ResumeJob" | "ResumeCronJob" => tr_format!("Resume {}", target),
        "TriggerCronJob" => tr_format!("Trigger {}", target),
        "RevertField" => tr_format!("Set {} of {}", param("field").unwrap_or_default(), target),
        "RetryJob" => tr_format!("Retry {}", target),
        _ => tr_format!("{} on {}", action_label(kind), target),
    }
}

/// Removes the prefix of generated descriptions, `Auto-detected oom_kill anomaly: `.
pub(crate) fn short_description(description: &str) -> &str {
    description
        .strip_prefix("Auto-detected ")
        .and_then(|rest| rest.split_once(" anomaly: "))
        .map_or(description, |(_, short)| short)
}

/// Returns both tags if only the tag of an image has changed. The diff has the whole names.
pub(crate) fn image_tags<'a>(field: &str, values: [&'a Option<String>; 2]) -> Option<(&'a str, &'a str)> {
    let [from, to] = values.map(|image| image.as_deref()?.rsplit_once(':'));
    let ((old_name, old_tag), (name, tag)) = (from?, to?);
    let is_tag = field.ends_with(".image") && old_name == name && !name.contains('@') && !tag.contains('/');
    is_tag.then_some((old_tag, tag))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plural_agrees_with_count() {
        assert_eq!(plural(1, "vote", "votes"), "1 vote");
        assert_eq!(plural(0, "vote", "votes"), "0 votes");
        assert_eq!(plural(1_234_567, "vote", "votes"), "1\u{202f}234\u{202f}567 votes");
    }

    #[test]
    fn numbers_have_up_to_three_decimals() {
        for (number, text) in [
            (99.999, "99.999"),
            (31.900_000_000_000_002, "31.9"),
            (1_200.0, "1\u{202f}200"),
            (0.0, "0"),
            (-0.000_1, "0"),
            (-2.05, "\u{2212}2.05"),
        ] {
            assert_eq!(format_number(number), text);
        }
    }

    #[test]
    fn names_are_joined_with_and() {
        assert_eq!(join_names(&["a", "b", "c"]), "a, b and c");
    }

    #[test]
    fn signals_become_words() {
        assert_eq!(signal_label("oom_kill"), "OOM kill");
        assert_eq!(signal_label("crashloop_backoff"), "Crash loop back-off");
        assert_eq!(signal_label("issue_created"), "Incident created");
        assert_eq!(signal_label("node_not_ready"), "Node not ready");
    }

    #[test]
    fn member_names_become_words() {
        assert_eq!(field_label("timeoutMinutes"), "Timeout minutes");
        assert_eq!(field_label("webhook_url"), "Webhook url");
        assert_eq!(field_label(""), "");
    }

    #[test]
    fn action_types_become_phrases() {
        for (kind, label) in [
            ("RollbackDeployment", "Roll back Deployment"),
            ("RestartStatefulSetPod", "Restart StatefulSet pod"),
            ("ResizePVC", "Resize PVC"),
            ("AdjustHPA", "Adjust HPA"),
            ("CordonAndDeleteDaemonSetPod", "Cordon and delete DaemonSet pod"),
            ("SomethingNew", "Something new"),
        ] {
            assert_eq!(action_label(kind), label);
        }
    }

    #[test]
    fn actions_are_summarized() {
        let params = |name: &str, value: &str| StringMap::from([(name.to_owned(), value.to_owned())]);
        let summary = |actions: &[(&str, StringMap)]| {
            summarize_actions(actions.iter().map(|(kind, params)| (*kind, params, None)), "api")
        };
        assert_eq!(summary(&[("RollbackDeployment", StringMap::new())]), "Roll back api");
        assert_eq!(
            summary(&[("ScaleDeployment", params("containment", "true"))]),
            "Stop api"
        );
        assert_eq!(
            summary(&[
                ("RotateSecret", params("secret", "tls")),
                ("RestartDeployment", StringMap::new())
            ]),
            "Rotate secret tls, then restart api"
        );
        assert_eq!(
            summary(&[("CordonAndDeleteDaemonSetPod", StringMap::new())]),
            "Cordon and delete DaemonSet pod on api"
        );
        assert_eq!(summary(&[]), "Let the model act step by step");
    }

    #[test]
    fn generated_prefix_is_removed_from_description() {
        let description = "Auto-detected oom_kill anomaly: killed (value=9)";
        assert_eq!(short_description(description), "killed (value=9)");
        assert_eq!(short_description("Certificate expires"), "Certificate expires");
    }
}
