//! No advice of any pattern, or of any finding of these tests, does harm without saying so.

use opsdeck_diagnosis::Finding;

use crate::log_patterns::files;

/// Steps that can lose data.
const LOSSES: &[&str] = &[
    "delete data",
    "delete keys",
    "delete the claim",
    "deleting files",
    "deleting indices",
    "deleting the claim",
    "eviction policy",
    "fsck",
    "min-replicas-to-write",
    "min.insync.replicas",
    "recreate the object",
    "recreates the object",
    "recreating the",
    "restore a backup",
    "restoring a backup",
    "uninstall",
    "the database writable",
    "replica writable",
];
/// Steps that widen rights, or remove a safeguard.
const LOOSENINGS: &[&str] = &[
    "add a toleration for",
    "add the capabilities",
    "allow egress",
    "allow http",
    "allow ingress",
    "allow one unavailable",
    "allow the action",
    "allow the namespace",
    "allow the node",
    "allow the source",
    "automountserviceaccounttoken to true",
    "delete its configuration",
    "grant that",
    "grant the",
    "hop limit",
    "net_admin",
    "or exempt",
    "pg_hba.conf",
    "podantiaffinity preferred",
    "relax the requests",
    "remove hostusers",
    "remove readonly",
    "remove the taint",
    "scheduleanyway",
    "signature policy",
    "turn off readonly",
];

fn mistakes(advice: &str) -> Vec<String> {
    let advice = advice.to_lowercase();
    let mut mistakes = Vec::new();
    for (position, sentence) in advice.split(". ").enumerate() {
        let has_any = |steps: &[&str]| steps.iter().any(|step| sentence.contains(step));
        if has_any(LOSSES) && (position == 0 || !has_any(&[" lose ", " loses "])) {
            mistakes.push(format!("must come after safe advice, and name the loss: {sentence}"));
        }
        if has_any(LOOSENINGS) && !sentence.contains(" only if ") {
            mistakes.push(format!("must have \"only if\" with its condition: {sentence}"));
        }
    }
    mistakes
}

#[track_caller]
pub(crate) fn check(finding: &Finding) {
    if let Some(fix) = &finding.fix {
        assert_eq!(mistakes(&fix.text), [""; 0], "{}", fix.text);
    }
}

#[test]
fn patterns_name_losses_and_conditions() {
    let entries = files("log-patterns").chain(files("message-patterns"));
    let entries: Vec<_> = entries.flat_map(|(_, entries)| entries).collect();
    let advice = entries.iter().filter_map(|entry| entry["advice"].as_str());
    assert_eq!(advice.flat_map(mistakes).collect::<Vec<_>>(), [""; 0]);
}

#[test]
fn harmful_advice_is_refused() {
    for advice in [
        "Raise maxmemory, set an eviction policy, or delete keys.",
        "Raise maxmemory. Or delete keys.",
        "An eviction policy loses data. Raise maxmemory.",
        "Check which user it runs as, and grant that identity the action.",
    ] {
        assert_eq!(mistakes(advice).len(), 1, "{advice}");
    }
}
