//! Converts the earlier stored forms of a report, so that no other code has to know them.
//!
//! The first form has only the texts in the status of the insight. The second has a record, but
//! lacks the facts about its command, or has the facts and mentions of texts that were replaced.

use opsdeck_api::{
    ResourceRef,
    diagnosis::{CommandFacts, IncidentDiagnosis, IncidentEvidence, SuggestedFix},
    insight::{QuotedEvidence, RULES_PROVIDER},
};
use opsdeck_resources::{AIInsight, moment};

const READING_VERBS: [&str; 4] = ["describe", "get", "logs", "top"];

/// Returns the report in its present form. `record` is None if the insight has none.
pub(super) fn convert(insight: &AIInsight, record: Option<IncidentDiagnosis>) -> IncidentDiagnosis {
    let mut report = record.unwrap_or_else(|| of_status(insight));
    drop_stale_members(&mut report);
    if report.command_facts.is_none()
        && let Some(fix) = &mut report.fix
    {
        fix.opens_editor = fix.command.as_deref().is_some_and(opens_editor);
        report.command_facts = Some(CommandFacts {
            checked_at: report.checked_at.clone(),
            ..command_facts(fix)
        });
    }
    report
}

/// Removes the facts and mentions of replaced texts. Returns whether there were any.
pub(super) fn drop_stale_members(report: &mut IncidentDiagnosis) -> bool {
    let checked_at = &report.checked_at;
    let facts = report.command_facts.take_if(|facts| facts.checked_at != *checked_at);
    let mentions = report.mentions.take_if(|mentions| mentions.checked_at != *checked_at);
    facts.is_some() || mentions.is_some()
}

fn of_status(insight: &AIInsight) -> IncidentDiagnosis {
    let status = insight.status.as_ref();
    let Some(status) = status.filter(|_| insight.spec.provider == RULES_PROVIDER) else {
        return IncidentDiagnosis::default();
    };
    let (cause, others) = QuotedEvidence::split(&status.analysis);
    let (_, logs) = QuotedEvidence::split(&format!("\n\n{}", status.log_analysis));
    let evidence = logs.into_iter().chain(others);
    let evidence = evidence.map(|QuotedEvidence { source, time, text }| IncidentEvidence {
        source,
        text,
        time,
        ..IncidentEvidence::default()
    });
    let lines = status.blast_radius_prediction.lines();
    let affected: Vec<_> = lines.filter_map(parse_resource).collect();
    IncidentDiagnosis {
        checked_at: status.generated_at.map(moment::format),
        cause,
        confidence: status.confidence.into(),
        fix: status.recommendations.first().map(|text| fix(text)),
        evidence: evidence.collect(),
        affected_count: affected.len(),
        affected: affected.into_iter().take(super::MAX_AFFECTED).collect(),
        ..IncidentDiagnosis::default()
    }
}

/// Parses a recommendation. Its second line is a command.
fn fix(recommendation: &str) -> SuggestedFix {
    let (text, command) = recommendation.split_once('\n').unzip();
    let mut words = command.unwrap_or_default().split(' ');
    SuggestedFix {
        text: text.unwrap_or(recommendation).into(),
        command: command.map(Into::into),
        read_only: words.any(|word| READING_VERBS.contains(&word)),
        opens_editor: command.is_some_and(opens_editor),
        unverified: true,
    }
}

fn opens_editor(command: &str) -> bool {
    command.contains(" edit ")
}

fn command_facts(fix: &SuggestedFix) -> CommandFacts {
    let command = fix.command.as_deref().unwrap_or_default();
    let mut facts = CommandFacts {
        namespaces: command_namespaces(command),
        is_helm: command.split(' ').find(|word| !word.contains('=')) == Some("helm"),
        ..CommandFacts::default()
    };
    // In a command that writes, the bar is part of a quoted value.
    if fix.read_only
        && let Some(start) = command.find(" | ")
    {
        facts.pipe = command[start..].into();
    }
    if let Some(colon) = fix.text.rfind(": kubectl create ") {
        let commands = &fix.text[colon + ": ".len()..];
        facts.quoted_creations = commands.split(" && ").map(String::from).collect();
    }
    facts
}

/// Returns each `-n NAMESPACE` of a command that is stored without facts.
pub(crate) fn command_namespaces(command: &str) -> Vec<String> {
    let words: Vec<_> = command.split_whitespace().collect();
    let flags = words.windows(2).filter(|pair| pair[0] == "-n");
    flags.map(|pair| pair[1].to_owned()).collect()
}

/// Parses `Deployment shop/checkout` or `Node one`.
pub(crate) fn parse_resource(text: &str) -> Option<ResourceRef> {
    let (kind, path) = text.split_once(' ')?;
    let (namespace, name) = path.split_once('/').unwrap_or(("", path));
    Some(ResourceRef::new(kind, namespace, name))
}
