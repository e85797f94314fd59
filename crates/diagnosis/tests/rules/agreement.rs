//! `opsdeck diagnose` and `opsdeck fix` must agree. Every test of a rule passes through this check.

use opsdeck_diagnosis::{Cluster, Finding, Remedy, Verb};
use opsdeck_remediation::{actions::validate, propose::proposals};

/// Parts of the complete commands that Opsdeck only prints.
const MANUAL: &[&str] = &[
    // Rights, credentials, and values that only a person has.
    " serviceaccount ",
    " create secret ",
    " create configmap ",
    "pod-security.kubernetes.io/enforce",
    // Data can be lost, or reach another workload.
    "kubectl delete ",
    " persistentvolume/",
    "out-of-service",
    "is-default-class",
    // Other tools own the history.
    "helm -n ",
    "kubectl argo ",
];

#[track_caller]
pub(crate) fn check(finding: &Finding, cluster: &Cluster) {
    check_advice(finding);
    let command = finding.fix.as_ref().and_then(|fix| fix.command.as_ref());
    let command = command
        .filter(|it| !it.is_read_only() && it.verb != Verb::Edit)
        .map(ToString::to_string);
    let proposals = proposals(finding, cluster);
    for action in proposals.iter().flat_map(|proposal| &proposal.actions) {
        validate(action).unwrap();
    }
    let agrees = match (&command, proposals.first()) {
        (Some(command), Some(first)) => command.contains(&first.target.name) || command.starts_with("opsdeck fix"),
        (Some(command), None) => MANUAL.iter().any(|part| command.contains(part)),
        // kubectl has no command that runs a Job again.
        (None, Some(first)) => first.target.kind == "Job" || matches!(finding.remedies[0], Remedy::ReplacePods { .. }),
        (None, None) => true,
    };
    assert!(agrees, "{command:?} against {proposals:?}");
}

/// Checks that the text of a fix describes the remedy of its command.
#[track_caller]
fn check_advice(finding: &Finding) {
    let Some((text, command)) = finding
        .fix
        .as_ref()
        .and_then(|fix| Some((&fix.text, fix.command.as_ref()?)))
    else {
        return;
    };
    let is_undo = command.verb == Verb::Undo;
    assert_eq!(
        text.starts_with("Roll back to revision "),
        is_undo,
        "{text} beside {command}"
    );
    let words = match finding.remedies.first() {
        Some(Remedy::Rollback { revision, .. }) if is_undo => format!("Roll back to revision {revision}"),
        Some(Remedy::Rollback { .. } | Remedy::RestoreJob { .. } | Remedy::Revert { .. }) => "Undo the change".into(),
        Some(Remedy::Recreate { .. }) => "Create ".into(),
        Some(Remedy::Delete { .. } | Remedy::DeleteOutdatedPod { .. }) => "Delete ".into(),
        Some(Remedy::Scale { .. }) if text.contains("Scale up") => return,
        Some(Remedy::Scale { replicas, .. }) => format!("back to {replicas}."),
        Some(Remedy::RaiseMemoryLimit { limit, .. }) => format!("to {limit}"),
        Some(Remedy::Uncordon { node }) => format!("Uncordon the node {}", node.name),
        Some(Remedy::RaiseMaximum { .. }) => "Raise the maximum".into(),
        Some(Remedy::Restart { workload, .. }) => format!("Restart {workload}"),
        Some(Remedy::SuspendJob { job }) => format!("Suspend {job}"),
        Some(Remedy::ReplacePods { .. }) => "can end the symptom".into(),
        Some(Remedy::Correct { .. } | Remedy::RetryJob { .. } | Remedy::ResetVolume { .. }) | None => return,
    };
    assert!(text.contains(&words), "{text} beside {command}");
}

#[test]
fn sample_recording_agrees() {
    let folder = std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../../samples/recording")).unwrap();
    let files = folder
        .map(|entry| entry.unwrap().path())
        .filter(|path| path.extension().unwrap() == "yaml");
    let texts: Vec<_> = files.map(|path| std::fs::read_to_string(path).unwrap()).collect();
    // The times of the sample are relative, such as `now-5m`.
    let text = texts.join("\n---\n");
    let mut parts = text.split("now-");
    let start = parts.next().unwrap().to_owned();
    let yaml = parts.fold(start, |yaml, part| {
        yaml + "2026-01-01T11:55:00Z" + part.trim_start_matches(char::is_alphanumeric)
    });
    let findings = crate::findings(&yaml);
    assert!(findings.iter().any(|finding| !finding.remedies.is_empty()));
}
