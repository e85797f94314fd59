//! The log rules that people save from an incident.

pub mod patterns;
pub mod stored;

use jiff::Timestamp;
use opsdeck_api::{
    WorkloadKind,
    log_rule::{LogRule, RuleScope},
    phrase,
};
use opsdeck_diagnosis::LogRules;
use opsdeck_resources::{Invalid, ResourceRef, moment};
use sha2::{Digest as _, Sha256};

/// A shorter text is in too many lines to name a cause.
const MIN_TEXT_LETTERS: usize = 4;
const MAX_AUTHOR_CHARS: usize = 80;
const MASK: &str = "***";

/// The saved rules, and their matcher.
#[derive(Debug, Default)]
pub struct SavedRules {
    /// The first rule that matches a line wins: narrow ones come first, and then new ones.
    pub all: Vec<LogRule>,
    pub matcher: LogRules,
}

impl SavedRules {
    pub fn new(mut all: Vec<LogRule>) -> Self {
        all.reverse();
        all.sort_by_key(|it| (it.workload.is_none(), it.namespace.is_none()));
        Self {
            matcher: LogRules::saved(&all),
            all,
        }
    }
}

/// Returns a rule without texts, which applies around the object of an incident.
pub fn scoped(resource: &ResourceRef, scope: Option<RuleScope>) -> Result<LogRule, Invalid> {
    let namespace = Some(resource.namespace.clone()).filter(|it| !it.is_empty());
    let is_workload = WorkloadKind::is_top_level(&resource.kind) || resource.kind == "Rollout";
    let workload = (is_workload && namespace.is_some()).then(|| resource.name.clone());
    let (namespace, workload) = match scope {
        Some(RuleScope::Cluster) => (None, None),
        Some(RuleScope::Namespace) if namespace.is_some() => (namespace, None),
        Some(RuleScope::Workload) if workload.is_some() => (namespace, workload),
        None if namespace.is_some() => (namespace, workload),
        _ => {
            let message = "the incident has no such workload or namespace: choose a wider scope";
            return Err(Invalid::new("scope", message));
        }
    };
    Ok(LogRule {
        namespace,
        workload,
        ..LogRule::default()
    })
}

/// Adds the id, the author and the time to a new rule, and checks it.
pub fn completed(mut rule: LogRule, author: &str, now: Timestamp) -> Result<LogRule, Invalid> {
    let workload = rule.workload.as_deref().unwrap_or_default();
    let identity = [rule.namespace(), workload, &rule.text.to_lowercase()].join("\n");
    rule.id = format!("rule-{}", hex::encode(&Sha256::digest(identity)[..8]));
    rule.author = crate::formats::text::printable(author)
        .chars()
        .take(MAX_AUTHOR_CHARS)
        .collect();
    rule.created_at = moment::format(now);
    check(&rule)?;
    Ok(rule)
}

pub fn check(rule: &LogRule) -> Result<(), Invalid> {
    if rule.text.contains(MASK) {
        return Err(Invalid::new(
            "text",
            "the text has a masked value: use the words before or after it",
        ));
    }
    if rule.text.contains('\n') {
        return Err(Invalid::new("text", "the text has several lines: use the words of one"));
    }
    if !has_words(&rule.text) {
        return Err(Invalid::new(
            "text",
            "the text is too short: copy a few words from the log",
        ));
    }
    LogRules::check_saved(rule).map_err(|(key, message)| match key {
        "title" => Invalid::new("cause", "the cause is too long for a rule: use up to 80 characters"),
        "advice" => Invalid::new("advice", "a rule needs advice of up to 500 characters"),
        "any" => Invalid::new("text", "the text is too long: use up to 200 characters"),
        _ => Invalid::new(key, phrase!("{key} {message:tr}")),
    })
}

fn has_words(text: &str) -> bool {
    text.chars().filter(|c| c.is_alphanumeric()).count() >= MIN_TEXT_LETTERS
}
