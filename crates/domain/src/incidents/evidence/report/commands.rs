//! The facts about the commands of a fix, which a report stores beside their text.

use opsdeck_api::diagnosis::{CommandFacts, IncidentDiagnosis};
use opsdeck_diagnosis::Command;

/// Returns the facts for a new report, or None if it has no fix.
pub(crate) fn facts(
    report: &IncidentDiagnosis,
    command: Option<&Command>,
    quoted_creations: &[String],
) -> Option<CommandFacts> {
    let fix = report.fix.as_ref()?;
    let mut quoted_creations = quoted_creations.to_vec();
    // A command that was masked in the text must not be stored in full.
    quoted_creations.retain(|creation| fix.text.contains(creation.as_str()));
    Some(CommandFacts {
        checked_at: report.checked_at.clone(),
        namespaces: command.map(Command::namespaces).unwrap_or_default(),
        is_helm: command.is_some_and(Command::is_helm),
        pipe: String::new(),
        quoted_creations,
    })
}
