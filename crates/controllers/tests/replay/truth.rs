//! Checks each message of a replay: a change names its object, only a suspect is listed as one, and
//! a figure that is called "now" is fresh. Also looks for contradictions in each diagnosis,
//! verdict and post-mortem.

use super::{
    defects::Defects,
    objects::text,
    outcome::{object_name, shown_name},
    pager::Pagers,
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    access::Scope,
    diagnosis::{IncidentChange, IncidentDiagnosis},
    graph::IncidentGraph,
    why::WhyQuestion,
};
use opsdeck_cluster::journal::Journal;
use opsdeck_domain::{
    incidents::{
        evidence::report,
        record::{origin, status},
    },
    notifications::{routing::route::Route, view::why},
};
use opsdeck_resources::{ChannelType, Issue, PostMortem, Typed as _, moment};
use opsdeck_store::catalog::Snapshot;
use opsdeck_testkit::contradictions::{Statement, contradictions};
use serde_json::{Value, json};
use std::{
    collections::{BTreeMap, BTreeSet},
    mem,
    ops::RangeInclusive,
};

const MAX_FIGURE_AGE: SignedDuration = SignedDuration::from_secs(90);
/// The stored report follows the cluster within this time.
const MAX_REPORT_AGE: SignedDuration = SignedDuration::from_secs(45);
/// The rest of a line can be masked or cut.
const COMPARED_CHARS: usize = 7;
const MIN_HASH_DIGITS: usize = 6;
/// Programs read these members of a message, so they keep an identifier.
const PARSED_MEMBERS: [&str; 2] = ["/resource", "/payload/component"];
/// The starts of the lines among the suspects that are about no change in the cluster.
const OTHER_LINES: [&str; 2] = ["Commit ", "Opsdeck could not see"];

/// The facts with which messages are compared. All keys are `namespace/name` of an object.
#[derive(Default)]
pub(super) struct Truth {
    revision: Option<u64>,
    /// All changes that the incidents of an object have had.
    changes: BTreeMap<String, Vec<IncidentChange>>,
    /// The time of the newest value of each line of a graph, by its label.
    measured_at: BTreeMap<(String, String), Timestamp>,
    stopped_at: BTreeMap<String, Timestamp>,
    /// The names with a hash that stand for shared changes and errors.
    identifiers: BTreeSet<String>,
}

/// The statements of a message to a pager or a webhook.
struct Claims<'a> {
    object: String,
    impact: &'a str,
    suspects: Vec<&'a str>,
    others: Vec<&'a str>,
}

impl Truth {
    pub(super) fn observe<'a>(
        &mut self,
        snapshot: &Snapshot,
        stopped: impl Iterator<Item = &'a String>,
        now: Timestamp,
    ) -> Result<(), String> {
        let before = mem::take(&mut self.stopped_at);
        let with_time = |name: &String| (name.clone(), before.get(name).copied().unwrap_or(now));
        self.stopped_at = stopped.map(with_time).collect();
        if self.revision.replace(snapshot.revision()) == Some(snapshot.revision()) {
            return Ok(());
        }
        for issue in snapshot.objects::<Issue>() {
            let object = name_in_messages(&issue.spec.resource);
            is_sayable(&issue.spec.description)?;
            if origin::problem(issue).has_parts() && is_sayable(&issue.spec.resource.name).is_err() {
                self.identifiers.insert(issue.spec.resource.name.clone());
            }
            let report = report::of(issue, snapshot.insight_of(issue));
            // The changes are stored before the report that belongs to them.
            let stored = IncidentDiagnosis {
                changes: Vec::new(),
                ..report.clone()
            };
            is_consistent(Statement::Finding(&json!(stored)))?;
            let known = self.changes.entry(object.clone()).or_default();
            for change in report.changes {
                if !known.contains(&change) {
                    known.push(change);
                }
            }
            for (label, time) in report.graph.iter().flat_map(last_values) {
                let newest = self.measured_at.entry((object.clone(), label)).or_insert(time);
                *newest = time.max(*newest);
            }
        }
        for postmortem in snapshot.objects::<PostMortem>() {
            let resource = &postmortem.spec.resource;
            self.check_text(&json!(postmortem.status), &name_in_messages(resource))?;
        }
        Ok(())
    }

    fn check_text(&self, content: &Value, object: &str) -> Result<(), String> {
        let mut shown = content.clone();
        for pointer in PARSED_MEMBERS {
            if let Some(member) = shown.pointer_mut(pointer) {
                *member = Value::Null;
            }
        }
        let whole = shown.to_string();
        if let Some(name) = self.identifiers.iter().find(|name| whole.contains(*name)) {
            return Err(format!("{object}: the identifier {name} is shown in {whole}"));
        }
        let changes = &json!(self.changes.get(object));
        let object = object.rsplit('/').next().unwrap_or_default();
        is_consistent(Statement::Text {
            content,
            object,
            changes,
        })
    }

    /// Fails with the first untrue statement of a message.
    pub(super) fn check(&self, body: &Value, sent_at: Timestamp) -> Result<(), String> {
        let claims = Claims::of(body);
        let object = &claims.object;
        is_sayable(text(&body["title"]))?;
        is_sayable(text(&body["payload"]["summary"]))?;
        self.check_text(body, object)?;
        let is_of_cluster = |line: &&&str| !OTHER_LINES.iter().any(|start| line.starts_with(start));
        for line in claims.suspects.iter().filter(is_of_cluster) {
            if !self.find(object, line)?.iter().any(|change| change.blame.is_some()) {
                return Err(format!("{object}: {line:?} is no suspect"));
            }
        }
        for line in &claims.others {
            if self.find(object, line)?.iter().all(|change| change.blame.is_some()) {
                return Err(format!("{object}: {line:?} is a suspect"));
            }
        }
        for figures in claims.impact.split("; ").filter(|part| part.ends_with(" now")) {
            let label = figures.split(": ").next().unwrap_or_default();
            let measured_at = self.measured_at.get(&(object.clone(), label.to_owned()));
            if measured_at.is_none_or(|at| sent_at.duration_since(*at) > MAX_FIGURE_AGE) {
                return Err(format!("{object}: {figures:?} was measured at {measured_at:?}"));
            }
            let stopped_at = self.stopped_at.get(object);
            let is_stopped = claims.impact.starts_with("0 of ")
                || stopped_at.is_some_and(|at| sent_at.duration_since(*at) > MAX_REPORT_AGE);
            if is_stopped && label == "successful requests" && !figures.ends_with(" 0 % now") {
                return Err(format!("{object}: {figures:?}, but no replica is ready"));
            }
        }
        Ok(())
    }

    /// Returns the changes that a line can stand for, which are at least one.
    fn find(&self, object: &str, line: &str) -> Result<Vec<&IncidentChange>, String> {
        let is_described = |change: &&IncidentChange| {
            let (resource, summary) = (&change.resource, &change.summary);
            let names = [resource.name.clone(), object_name(&resource.namespace, &resource.name)];
            let mut starts = (names.iter()).map(|name| format!("{} {name}: {summary:.COMPARED_CHARS$}", resource.kind));
            starts
                .any(|start| line.starts_with(&start) || line.strip_suffix('…').is_some_and(|it| start.starts_with(it)))
        };
        let found: Vec<_> = self
            .changes
            .get(object)
            .into_iter()
            .flatten()
            .filter(is_described)
            .collect();
        if found.is_empty() {
            return Err(format!("{object}: {line:?} names no changed object"));
        }
        Ok(found)
    }
}

/// Compares each verdict with the incidents of its object that were open at its time.
pub(super) fn check_verdicts(journal: &Journal, snapshot: &Snapshot) -> Result<(), String> {
    for entry in journal.entries(|_| true) {
        let (Some(verdict), object) = (&entry.verdict, &entry.change.resource) else {
            continue;
        };
        let judged_at = moment::parse(&verdict.since);
        let has_new_incident = snapshot.objects::<Issue>().any(|issue| {
            let (resource, outage) = (&issue.spec.resource, status::outage(issue));
            (&resource.namespace, &resource.name) == (&object.namespace, &object.name)
                && Some(outage.began_at) > entry.change.time
                && issue.created() < judged_at
                && outage.ended_at.is_none_or(|end| Some(end) > judged_at)
        });
        let watched = json!({"resource": object, "hasNewIncident": has_new_incident});
        is_consistent(Statement::Verdict(
            &json!({"verdict": verdict.state, "watched": [watched]}),
        ))?;
    }
    Ok(())
}

fn name_in_messages(resource: &opsdeck_resources::ResourceRef) -> String {
    let resource = opsdeck_api::ResourceRef::new(&resource.kind, &resource.namespace, &resource.name);
    object_name(&resource.namespace, resource.display_name())
}

/// Refuses a title with a word that ends in a hash, such as `images-304130`.
fn is_sayable(title: &str) -> Result<(), String> {
    let words = title.split(|c: char| !c.is_ascii_alphanumeric() && c != '-');
    let mut ends = words.filter_map(|word| Some(word.rsplit_once('-')?.1));
    if ends.any(|end| end.len() >= MIN_HASH_DIGITS && end.chars().all(|c| c.is_ascii_hexdigit())) {
        return Err(format!("the title {title:?} has a hash"));
    }
    Ok(())
}

fn is_consistent(statement: Statement<'_>) -> Result<(), String> {
    contradictions(statement).pop().map_or(Ok(()), Err)
}

fn last_values(graph: &IncidentGraph) -> Vec<(String, Timestamp)> {
    let [from, until] = [&graph.from, &graph.until].map(|time| moment::parse(time).unwrap());
    let all = graph.series.iter().filter_map(|series| {
        let intervals = series.values.iter().rposition(Option::is_some)? as i64 + 1;
        let end = from + SignedDuration::from_secs(intervals * i64::from(graph.step_seconds));
        Some((series.view.as_ref()?.label(), end.min(until)))
    });
    all.collect()
}

impl<'a> Claims<'a> {
    fn of(body: &'a Value) -> Self {
        let object = |namespace: &Value, resource: &Value| object_name(text(namespace), shown_name(text(resource)));
        let payload = &body["payload"];
        let Some(details) = payload["custom_details"].as_object() else {
            let lines = |member: &str| body[member].as_array().into_iter().flatten().map(text).collect();
            return Self {
                object: object(&body["namespace"], &body["resource"]),
                impact: text(&body["impact"]),
                suspects: lines("changes"),
                others: lines("otherChanges"),
            };
        };
        let detail = |start: &str| {
            let found = details.iter().find(|(label, _)| label.starts_with(start));
            found.map_or("", |(_, value)| text(value))
        };
        Self {
            object: object(&payload["group"], &payload["component"]),
            impact: detail("impact"),
            suspects: detail("what changed").lines().collect(),
            others: detail("also changed").lines().collect(),
        }
    }
}

#[test]
fn untrue_statements_are_found() {
    use opsdeck_testkit::fixtures::noon;
    use serde_json::json;

    let resource = json!({"kind": "Deployment", "namespace": "shop", "name": "mailer"});
    let change = serde_json::from_value(json!({"summary": "created", "resource": resource, "field": ""})).unwrap();
    let truth = Truth {
        changes: [("shop/web".into(), vec![change])].into(),
        measured_at: [(("shop/web".into(), "successful requests".into()), noon())].into(),
        identifiers: ["same-error-c2aa72".into()].into(),
        ..Truth::default()
    };
    let (named, rate) = (json!(["Deployment mailer: created"]), "successful requests: 100 % now");
    for (member, value, seconds, error) in [
        ("otherChanges", named.clone(), 0, ""),
        ("otherChanges", json!(["created"]), 0, "names no changed object"),
        ("title", json!("images-304130: application crashes"), 0, "has a hash"),
        ("title", json!("INC-20260923-001 node-1: disk is full"), 0, ""),
        ("cause", json!("Change/same-error-c2aa72"), 0, "the identifier"),
        ("changes", named, 0, "is no suspect"),
        ("impact", json!(rate), 90, ""),
        ("impact", json!(rate), 91, "was measured at"),
        (
            "impact",
            json!(format!("0 of 2 replicas ready; {rate}")),
            0,
            "no replica is ready",
        ),
    ] {
        let body = json!({"namespace": "shop", "resource": "Deployment/web", member: value});
        let found = truth.check(&body, noon() + SignedDuration::from_secs(seconds));
        let found = found.err().unwrap_or_default();
        assert!(
            found.contains(error) && found.is_empty() == error.is_empty(),
            "{body}: {found}"
        );
    }
}

/// Fails unless "why" says that a pager was paged exactly if an alert there has named the incident.
/// It cannot know the triggers of the `unrecorded` seconds.
pub(super) fn check_why(
    snapshot: &Snapshot,
    routes: &[Route],
    pagers: &Pagers,
    unrecorded: &[RangeInclusive<i64>],
    defects: &Defects,
    now: Timestamp,
) -> Result<(), String> {
    let setup = why::Setup {
        channels: &[],
        routes,
        off: None,
        silences: snapshot.silences(),
        scope: &Scope::Cluster,
        now,
    };
    for issue in snapshot.table::<Issue>().iter().map(|row| &row.object) {
        let (object, answers) = (name_in_messages(&issue.spec.resource), setup.answers(issue.clone()));
        // The pager does not tell which of several incidents of an object it has got.
        let is_only = snapshot
            .objects::<Issue>()
            .filter(|other| name_in_messages(&other.spec.resource) == object)
            .count()
            == 1;
        for route in routes
            .iter()
            .filter(|route| matches!(route.kind, ChannelType::Pagerduty | ChannelType::Opsgenie))
        {
            let is_on_record = answers
                .iter()
                .any(|it| it.question == WhyQuestion::Paged && it.subjects.contains(&route.id));
            let (says_paged, alerts) = (defects.says_paged(is_on_record), pagers.of(&route.name));
            let mut triggers = alerts.flat_map(|alert| &alert.triggers).filter(|it| !it.is_notice());
            let is_named = triggers.clone().any(|trigger| trigger.names(&object));
            let since = issue.created_or_zero().duration_since(pagers.start).as_secs();
            let is_known = |at: i64| at >= since && !unrecorded.iter().any(|period| period.contains(&at));
            let is_named_since = triggers.any(|trigger| trigger.names(&object) && is_known(trigger.at));
            if (says_paged && !is_named) || (!says_paged && is_named_since && is_only) {
                return Err(format!(
                    "invariant 10: about {object} and {}, why says {answers:?}",
                    route.name
                ));
            }
        }
    }
    Ok(())
}
