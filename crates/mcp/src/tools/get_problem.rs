//! The tool `get_problem`.

use super::{
    Tool,
    fix::{Briefing, Outcome},
    get_workload::describe_signal,
    list_problems::Problem,
    model_finding::FindingSummary,
};
use crate::{
    client::{Client, Object, Result},
    coverage::Coverage,
    text::{self, DATA_NOTE, first_lines},
};
use opsdeck_api::{
    List, Query, StringMap,
    clue::{IncidentCheck, IncidentClue},
    diagnosis::{Certainty, IncidentChange, IncidentDiagnosis, IncidentPod, KubernetesEvent},
    fix::{ActionInfo, ActionParam, Fix, FixSettings, IncidentFixes},
    graph::IncidentGraph,
    history::IncidentEvent,
    incident::IncidentItem,
    investigation::IncidentInvestigations,
    member::{IncidentMember, IncidentMembers},
    stored_log::IncidentLog,
};
use opsdeck_masking::for_model;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Applies to each list of facts, and to the fixes.
const MAX_ITEMS: usize = 5;
const MAX_ERRORS: usize = 3;
const MAX_CHECKS: usize = 10;
const MAX_EVENTS: &str = "10";

#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct GetProblem {
    /// Name of the problem, from list_problems.
    problem: String,
    namespace: String,
}

#[derive(Debug, JsonSchema, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Details {
    note: &'static str,
    #[serde(flatten)]
    problem: Problem,
    /// The page of the problem, for people.
    url: String,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    warnings: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    model_finding: Option<FindingSummary>,
    #[serde(flatten)]
    facts: Facts,
    /// The first workloads of a shared problem, each with its state and its fix.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    workloads: Vec<String>,
    /// The latest events, such as deploys and what people did. Newest first.
    history: Vec<String>,
    /// Newest first.
    fixes: Vec<FixSummary>,
    /// The actions for propose_fix, with examples of their parameters. `?` marks optional ones.
    available_actions: Vec<String>,
}

#[serde_with::apply(Option => #[serde(skip_serializing_if = "Option::is_none")])]
#[derive(Debug, JsonSchema, Serialize)]
struct Facts {
    explanation: Option<String>,
    /// The cause is shown, likely or unknown.
    certainty: Option<&'static str>,
    advice: Option<String>,
    replicas: Option<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    signals: Vec<String>,
    /// The deciding fact comes first.
    evidence: Vec<String>,
    /// The errors as they first appeared, each with the frames of the application, innermost first.
    /// They outlast their pods. read_logs with the name of the pod has the logged lines.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    errors: Vec<String>,
    /// The most telling facts, best first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    clues: Vec<String>,
    /// Checks that have found nothing.
    #[serde(rename = "ruledOut", skip_serializing_if = "Vec::is_empty")]
    ruled_out: Vec<String>,
    /// The changes that can explain the problem, most likely first.
    changes: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    commits: Vec<String>,
    pods: Vec<String>,
    events: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    alerts: Vec<String>,
    /// Objects that fail because of this problem.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    affected: Vec<String>,
    /// Earlier incidents of this cause and object, and how they ended.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    earlier: Vec<String>,
}

#[derive(Debug, JsonSchema, Serialize)]
#[serde(rename_all = "camelCase")]
#[schemars(inline)]
struct FixSummary {
    fix: String,
    outcome: Outcome,
    title: String,
    proposed_by: String,
    target: String,
    actions: Vec<ActionSummary>,
    #[serde(flatten)]
    briefing: Briefing,
    #[serde(skip_serializing_if = "Option::is_none")]
    message: Option<String>,
}

#[derive(Debug, JsonSchema, Serialize)]
#[schemars(inline)]
struct ActionSummary {
    #[serde(rename = "type")]
    kind: String,
    params: StringMap,
}

impl Tool for GetProblem {
    const NAME: &'static str = "get_problem";
    const TITLE: &'static str = "Get a problem";
    const DESCRIPTION: &'static str = "Returns the cause of one problem with its evidence, the recent changes that \
        can explain it, its pods and events, the fixes so far, and the actions that propose_fix accepts for it.";

    type Answer = Details;

    async fn call(self, client: Client<'_>) -> Result<Details> {
        let object = Object::incident(&self.namespace, &self.problem)?;
        let incident: IncidentItem = client.spec(&object.target("")).await?;
        let diagnosis: IncidentDiagnosis = client.spec(&object.target("/diagnosis")).await?;
        let fixes: IncidentFixes = client.spec(&object.target("/fixes")).await?;
        let runs: IncidentInvestigations = client.spec(&object.target("/investigations")).await?;
        let model_finding = runs.leading(&fixes.items).and_then(|run| {
            let page = format!("{}/investigations?run={}", object.page(), run.name);
            FindingSummary::new(&run, client.backend.url(&page))
        });
        let members = match incident.shared {
            Some(_) => client.spec(&object.target("/members")).await?,
            None => IncidentMembers::default(),
        };
        let latest = Query::parse("machinery=false&sort=-at").with("pageSize", MAX_EVENTS);
        let history: List<IncidentEvent> = client.get(&object.target_with("/events", latest)).await?;
        let mut warnings = Coverage::read(client, None).await?.gaps();
        let total = incident.shared.as_ref().map_or(0, |it| it.count);
        if total > members.items.len() {
            warnings.push(format!(
                "Only {} of the {total} workloads are listed.",
                members.items.len()
            ));
        }
        warnings.extend(
            (incident.status.ended_at.iter().filter(|_| incident.is_open()))
                .map(|time| format!("The problem is gone since {time}.")),
        );
        warnings.extend(diagnosis.probably_part_of.iter().map(|it| text::short(&it.line())));
        let stated = incident.correction.iter().filter_map(|it| it.cause.as_deref());
        warnings.extend(stated.map(|cause| format!("A person has stated the cause: {}", text::short(cause))));
        warnings.extend(fixes.notice.as_deref().map(text::short));
        let available_actions = match fixes.accepts_proposals {
            true => available_actions(client, &incident.resource.kind).await?,
            false => Vec::new(),
        };
        let mut facts = Facts::from(&diagnosis);
        // They are the pods of the last diagnosis, which a fix has often replaced.
        facts.pods.retain(|_| incident.status.ended_at.is_none());
        Ok(Details {
            note: DATA_NOTE,
            problem: Problem::from(&incident),
            url: client.backend.url(&object.page()),
            warnings,
            model_finding,
            facts,
            workloads: members.items.iter().map(|it| member(it, &incident)).collect(),
            history: history
                .items
                .iter()
                .map(|event| text::short(&format!("{}: {}", event.at, event.line())))
                .collect(),
            fixes: fixes.items.iter().take(MAX_ITEMS).map(FixSummary::from).collect(),
            available_actions,
        })
    }
}

fn member(member: &IncidentMember, incident: &IncidentItem) -> String {
    let state = member.state(incident).label().to_lowercase();
    let fix = member
        .fix
        .as_ref()
        .map(|it| format!(", fix {}: {} ({})", it.name, it.title, it.state.label()));
    format!("{}: {state}{}", text::object(&member.resource), fix.unwrap_or_default())
}

impl From<&IncidentDiagnosis> for Facts {
    fn from(diagnosis: &IncidentDiagnosis) -> Self {
        let evidence = (diagnosis.evidence.iter()).map(|fact| format!("{}: {}", fact.source, fact.text));
        let alerts = (diagnosis.alerts.iter()).map(|alert| format!("{}: {}", alert.name, alert.summary));
        let earlier = (diagnosis.earlier.iter()).map(|it| format!("{}: {}", it.resolved_at, it.resolution));
        let signals = diagnosis.graph.iter().flat_map(IncidentGraph::views);
        let is_repeated = |clue: &IncidentClue| {
            diagnosis.certainty == Some(Certainty::Shown) && diagnosis.evidence.iter().any(|it| it.text == clue.text)
        };
        let clues = diagnosis.clues.iter().filter(|it| !is_repeated(it));
        Self {
            // The report limits these two texts, and their end matters.
            explanation: Some(for_model(&diagnosis.cause)).filter(|cause| !cause.is_empty()),
            certainty: diagnosis.certainty.map(|certainty| certainty.name()),
            advice: diagnosis
                .fix
                .as_ref()
                .map(|fix| for_model(&fix.marked_text()))
                .filter(|text| !text.is_empty()),
            replicas: (diagnosis.replicas).map(|count| format!("{} of {} ready", count.ready, count.desired)),
            signals: first_lines(signals.map(describe_signal), MAX_ITEMS),
            evidence: first_lines(evidence, MAX_ITEMS),
            errors: diagnosis.logs().filter_map(error).take(MAX_ERRORS).collect(),
            clues: clues.take(MAX_ITEMS).map(clue).collect(),
            ruled_out: first_lines(diagnosis.ruled_out.iter().map(check), MAX_CHECKS),
            changes: first_lines(diagnosis.changes.iter().map(change), MAX_ITEMS),
            commits: first_lines(diagnosis.commits.iter().map(|commit| commit.summary()), MAX_ITEMS),
            pods: first_lines(diagnosis.pods.iter().map(pod), MAX_ITEMS),
            events: first_lines(diagnosis.events.iter().map(event), MAX_ITEMS),
            alerts: first_lines(alerts, MAX_ITEMS),
            earlier: first_lines(earlier, MAX_ITEMS),
            affected: first_lines(diagnosis.affected.iter().map(text::object), MAX_ITEMS),
        }
    }
}

impl From<&Fix> for FixSummary {
    fn from(fix: &Fix) -> Self {
        let actions = fix.actions.iter().take(MAX_ITEMS).map(|action| {
            let params = action.params.iter().take(MAX_ITEMS);
            ActionSummary {
                kind: text::short(&action.kind),
                params: (params.map(|(name, value)| (text::short(name), text::start(value)))).collect(),
            }
        });
        Self {
            fix: fix.name.clone(),
            outcome: fix.state.into(),
            title: text::short(&fix.title),
            proposed_by: text::short(&fix.proposed_by),
            target: text::object(&fix.target),
            actions: actions.collect(),
            briefing: fix.into(),
            message: text::non_empty(&fix.message),
        }
    }
}

/// The evidence and the clues have the errors of one line.
fn error(log: &IncidentLog) -> Option<String> {
    let mut lines = log.summary();
    if log.trace.is_none() {
        let further = log.error.as_ref().and(log.error_lines().get(1..));
        lines.extend(first_lines(
            further.filter(|it| !it.is_empty())?.iter().cloned(),
            MAX_CHECKS,
        ));
    }
    let earlier = log.error.as_ref()?.earlier_release.as_ref();
    lines.extend(earlier.map(|release| format!("The release before had image {}", release.image)));
    Some(
        lines
            .iter()
            .map(|line| text::short(line))
            .collect::<Vec<_>>()
            .join("\n"),
    )
}

fn clue(clue: &IncidentClue) -> String {
    let first = clue.first_time.as_ref().map(|time| format!(", first at {time}"));
    let reasons = clue.reasons.iter().map(|reason| format!("; {}", reason.text()));
    let (first, reasons) = (first.unwrap_or_default(), reasons.collect::<String>());
    let place = text::short(&format!("{} ({}×{first}{reasons})", clue.source, clue.count));
    // The report limits the text, and a stack trace can end with its cause.
    format!("{place}: {}", for_model(&clue.text))
}

fn check(check: &IncidentCheck) -> String {
    format!("{}: {}", check.check.label(), check.text)
}

fn change(change: &IncidentChange) -> String {
    let time = change.time.as_ref().map(|time| format!(" at {time}"));
    let manager = change.manager.as_ref().map(|manager| format!(" by {manager}"));
    let (time, manager) = (time.unwrap_or_default(), manager.unwrap_or_default());
    format!("{}{time}{manager}: {}", text::object(&change.resource), change.line())
}

pub(super) fn pod(pod: &IncidentPod) -> String {
    let readiness = if pod.ready { "ready" } else { "not ready" };
    format!("{}: {}, {readiness}, {} restarts", pod.name, pod.status, pod.restarts)
}

fn event(event: &KubernetesEvent) -> String {
    format!(
        "{}: {} ({}×): {}",
        event.object, event.reason, event.count, event.message
    )
}

/// Leaves out the actions that need more rights than this installation has.
pub(super) async fn available_actions(client: Client<'_>, kind: &str) -> Result<Vec<String>> {
    let settings: FixSettings = client.spec("/fix-settings").await?;
    let actions: List<ActionInfo> = client.get("/actions").await?;
    let applies = |action: &&ActionInfo| {
        action.refusal.is_none()
            && (action.kinds.is_empty() || action.kinds.iter().any(|other| other == kind))
            && (action.rights == "workloads" || action.rights == settings.rights || settings.rights == "all")
    };
    Ok(actions.items.iter().filter(applies).map(signature).collect())
}

/// For example `ScaleDeployment(replicas=3, containment?=true|false): Scale the Deployment`.
fn signature(action: &ActionInfo) -> String {
    let param = |param: &ActionParam| {
        let optional = if param.required { "" } else { "?" };
        match (param.choices.join("|").as_str(), param.example.as_str()) {
            ("", "") => format!("{}{optional}", param.name),
            ("", values) | (values, _) => format!("{}{optional}={values}", param.name),
        }
    };
    let others = action.other_params.iter().map(|prefix| format!("{prefix}KEY=VALUE"));
    let params: Vec<_> = action.params.iter().map(param).chain(others).collect();
    format!("{}({}): {}", action.kind, params.join(", "), action.title)
}
