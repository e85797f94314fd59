//! The command `opsdeck show`.

use super::{
    client::{Client, in_namespace, unless_kind_is_missing},
    code_fix,
    incidents::{IncidentArgs, write_incident},
    members, warn,
};
use crate::cli::{
    diagnose::finding::{format_age, write_additions},
    model_finding,
    terminal::Text,
};
use axum::BoxError;
use jiff::Timestamp;
use opsdeck_api::{
    List, Query,
    code::IncidentCode,
    code_fix::IncidentCodeFixes,
    diagnosis::{Certainty, IncidentChange, IncidentCommit, IncidentDiagnosis, UnreadKind},
    fix::{Fix, IncidentFixes},
    history::IncidentEvent,
    investigation::IncidentInvestigations,
    why::{Why, WhyAnswer},
};
use opsdeck_domain::incidents::evidence::report::{Additions, deciding_line};
use serde_json::json;

const MAX_EVENTS: &str = "12";
const MAX_TRACES: usize = 3;
const MAX_AFFECTED: usize = 5;

pub(super) async fn run(args: &IncidentArgs) -> Result<(), BoxError> {
    let (client, _) = Client::connect(&args.common.server).await?;
    let mut incident = args.find(&client).await?;
    let (name, namespace) = (incident.name.clone(), incident.namespace.clone());
    let target = |part: &str| in_namespace(&format!("/incidents/{name}/{part}"), &namespace);
    let diagnosis: IncidentDiagnosis = client.get(&target("diagnosis")).await?;
    let fixes: IncidentFixes = client.get(&target("fixes")).await?;
    let runs: IncidentInvestigations = client.get(&target("investigations")).await?;
    let why: Why = client.get(&target("why")).await?;
    let code_fixes = client.get(&target("code-fixes")).await;
    let code_fixes: IncidentCodeFixes = unless_kind_is_missing(code_fixes, "code fixes")?;
    let members = members::list(&client, &incident).await?;
    let latest = Query::parse("machinery=false&sort=-at")
        .with("pageSize", MAX_EVENTS)
        .with("namespace", &namespace);
    let mut history: List<IncidentEvent> = client.page(&format!("/incidents/{name}/events"), latest).await?;
    history.items.reverse();
    let run = runs.leading(&fixes.items);
    let mut report =
        json!({"incident": incident, "diagnosis": diagnosis, "fixes": fixes, "investigation": run, "why": why});
    report["events"] = json!(history.items);
    let mut code = Vec::new();
    if diagnosis.has_code {
        match client.get::<IncidentCode>(&target("code")).await {
            Ok(found) => (report["code"], code) = (json!(found), found.summary()),
            Err(error) => warn(&format!("the commits cannot be read: {error}")),
        }
    }
    if !code_fixes.items.is_empty() {
        report["codeFixes"] = json!(code_fixes.items);
    }
    if !members.is_empty() {
        report["members"] = json!(members);
    }
    let page = format!("{}/incidents/{namespace}/{name}", client.url);
    // The summary is cut to the size of a row in a list.
    if incident.cause_summary.ends_with('…') && !diagnosis.cause.is_empty() {
        incident.cause_summary.clone_from(&diagnosis.cause);
    }
    if let Some(other) = &diagnosis.probably_part_of {
        incident.cause_summary = format!("{} {}", other.line(), incident.cause_summary);
    }
    args.common.print(&report, |text| {
        write_incident(text, &incident);
        text.entry("Certainty: ", diagnosis.certainty.map(Certainty::name));
        if let Some(run) = &run {
            model_finding::write(text, run);
            text.verbatim("Its steps: ", [format!("{page}/investigations?run={}", run.name)]);
        }
        let running = runs.items.iter().filter(|run| run.ending.is_none());
        text.entry("Investigation: ", running.map(|run| run.message.as_str()));
        if let Some(earlier) = &diagnosis.earlier_correction {
            let severity = earlier.severity.iter().map(|it| format!("severity {it}"));
            let parts = Vec::from_iter(severity.chain(earlier.cause.clone())).join(", ");
            text.entry("Earlier: ", [format!("corrected by {}: {parts}", earlier.by)]);
        }
        text.entry("Evidence: ", [deciding_line(&diagnosis)]);
        write_additions(text, &Additions::of_report(&diagnosis), Timestamp::now());
        for log in diagnosis.logs().filter(|log| log.trace.is_some()).take(MAX_TRACES) {
            text.verbatim("Stack trace: ", log.summary());
        }
        text.verbatim("Code: ", code.iter().map(|line| line.replace('\n', " ")));
        if members.is_empty() {
            text.entry("Affected: ", [affected(&diagnosis)]);
        }
        members::write(text, &incident, &members);
        write_changes(text, &diagnosis, &incident.resource.namespace);
        text.entry("Not seen: ", diagnosis.unread.iter().map(UnreadKind::line));
        if !super::incidents::is_healthy(&incident) {
            text.entry("Advice: ", diagnosis.fix.iter().map(|fix| fix.marked_text()));
        }
        let is_listed = |fix: &&Fix| members.iter().any(|it| it.fix.as_ref() == Some(*fix));
        let own = fixes
            .items
            .iter()
            .filter(|fix| !is_listed(fix) || args.names(&fix.target));
        own.for_each(|fix| write_fix(text, fix));
        if !code_fixes.items.is_empty() {
            text.entry("Code fix: ", code_fixes.items.iter().map(code_fix::headline));
            text.verbatim("Its details: ", [code_fix::command(&incident)]);
        }
        write_history(text, &history);
        why.answers.iter().for_each(|answer| write_answer(text, answer));
        let is_new = |notice: &&String| why.answers.iter().all(|answer| answer.text != **notice);
        text.entry("Warning: ", fixes.notice.iter().filter(is_new));
        text.command("Incident: ", &page);
    })
}

fn affected(diagnosis: &IncidentDiagnosis) -> String {
    let shown = diagnosis.affected.iter().take(MAX_AFFECTED);
    let mut names: Vec<_> = shown.map(|object| object.label("")).collect();
    let more = diagnosis.affected_count.saturating_sub(names.len());
    names.extend(diagnosis.affected_elsewhere.map(|count| match count {
        1 => "1 workload of another team".to_owned(),
        _ => format!("{count} workloads of other teams"),
    }));
    match more {
        0 => names.join(", "),
        count if names.is_empty() => format!("{count} other objects"),
        count => format!("{} and {count} more", names.join(", ")),
    }
}

fn write_changes(text: &mut Text, diagnosis: &IncidentDiagnosis, home: &str) {
    let describe = |change: &IncidentChange| {
        let (object, age) = (change.resource.label(home), age(change.time.as_deref()));
        format!("{object}{age}: {}", change.line()).replace('\n', " ")
    };
    let (suspects, others): (Vec<_>, Vec<_>) = diagnosis.changes.iter().partition(|it| it.is_suspect());
    let commits = diagnosis.commits.iter().map(IncidentCommit::summary);
    text.entry("Changed: ", commits.chain(suspects.into_iter().map(describe)));
    text.entry("Also changed: ", others.into_iter().map(describe));
}

fn write_history(text: &mut Text, history: &List<IncidentEvent>) {
    let earlier = history.metadata.total_count.saturating_sub(history.items.len() as u64);
    let earlier = (earlier > 0).then(|| format!("(Earlier events in the Timeline tab: {earlier})"));
    let lines = history.items.iter().map(|event| {
        let at = event.at.parse::<Timestamp>().unwrap_or_default();
        format!(
            "{} ago: {}",
            format_age(Timestamp::now().duration_since(at)),
            event.line()
        )
    });
    text.entry("History: ", earlier.into_iter().chain(lines));
}

fn write_answer(text: &mut Text, answer: &WhyAnswer) {
    let subjects = answer.subject_list() + &age(answer.at.as_deref());
    let lines = [subjects.as_str(), answer.text.as_str(), answer.setting.as_str()]
        .into_iter()
        .filter(|line| !line.is_empty());
    text.entry(
        &format!("{}: ", answer.question.label()),
        lines.map(|line| line.replace('\n', " ")),
    );
}

fn write_fix(text: &mut Text, fix: &Fix) {
    // The title of an undo starts with its own label.
    let label = if fix.undoes.is_some() { "Undo: " } else { "Fix: " };
    let title = fix.title.strip_prefix(label).unwrap_or(&fix.title);
    let state = format!("{}. {}", fix.state.label(), fix.message);
    if let Some(report) = &fix.applied_instead {
        let state = "Withdrawn on the server, and a change was applied with opsdeck fix instead.";
        text.entry(label, [title, state]);
        text.entry("Reported, not verified: ", [report.replace('\n', " ")]);
        return;
    }
    text.entry(label, [title, state.trim_end()]);
    if fix.applied_at.is_none() && fix.ended_at.is_none() {
        text.briefing(&fix.remarks, fix.more_remarks, fix.routine_remarks.len(), &fix.effects);
    }
}

/// Returns a text such as `, 6 min ago`. Empty for an unknown time.
fn age(time: Option<&str>) -> String {
    let time = time.and_then(|time| time.parse::<Timestamp>().ok());
    let age = time.map(|time| format!(", {} ago", format_age(Timestamp::now().duration_since(time))));
    age.unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::{IncidentDiagnosis, Text, write_changes};
    use serde_json::json;

    #[test]
    fn change_of_neighbor_is_listed_separately() {
        let changes = [("mailer", None), ("web", Some("evidence"))].map(|(name, blame)| {
            let resource = json!({"kind": "Deployment", "namespace": "shop", "name": name});
            json!({"summary": "replicas 3 → 0", "resource": resource, "field": "spec.replicas", "blame": blame})
        });
        let diagnosis: IncidentDiagnosis = serde_json::from_value(json!({"changes": changes})).unwrap();
        let mut text = Text::default();
        write_changes(&mut text, &diagnosis, "shop");
        assert_eq!(
            Vec::from_iter(text.to_string().lines().map(str::trim)),
            [
                "Changed: Deployment web: replicas 3 → 0",
                "Also changed: Deployment mailer: replicas 3 → 0"
            ]
        );
    }
}
