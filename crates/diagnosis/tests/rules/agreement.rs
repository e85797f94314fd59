//! `opsdeck diagnose` and `opsdeck fix` must agree. Every test of a rule passes through this check.

use opsdeck_diagnosis::{Cause, Cluster, Finding};
use opsdeck_remediation::{actions::validate, propose::proposals};

/// Parts of the complete commands that Opsdeck only prints.
const MANUAL: &[&str] = &[
    // Rights, credentials, and values that only a person has.
    " serviceaccount ",
    " create secret ",
    " create configmap ",
    // Data can be lost, or reach another workload.
    "kubectl delete ",
    " persistentvolume/",
    "out-of-service",
    "is-default-class",
    // Other tools own the history.
    "helm -n ",
    "kubectl argo ",
];
/// The proposals for these causes need no remedy: they depend on the state of the object.
const WITHOUT_REMEDY: &[Cause] = &[Cause::AutoscalerAtMaximum, Cause::NodeCordoned];

#[track_caller]
pub(crate) fn check(finding: &Finding, cluster: &Cluster) {
    let fix = finding.fix.as_ref().filter(|fix| !fix.is_read_only);
    let command = fix
        .and_then(|fix| fix.command.as_deref())
        .filter(|it| !it.starts_with("kubectl edit "));
    let proposals = proposals(finding, cluster);
    for action in proposals.iter().flat_map(|proposal| &proposal.actions) {
        validate(action).unwrap();
    }
    let agrees = match (command, proposals.first()) {
        (Some(command), Some(first)) => command.contains(&first.target.name) || command.starts_with("opsdeck fix"),
        (Some(command), None) => MANUAL.iter().any(|part| command.contains(part)),
        // kubectl has no command that runs a Job again.
        (None, Some(first)) => first.target.kind == "Job",
        (None, None) => true,
    };
    assert!(
        agrees || WITHOUT_REMEDY.contains(&finding.cause),
        "{command:?} against {proposals:?}"
    );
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
