//! Notes what Opsdeck has done, and when.

use super::{
    objects::text,
    pager::Pagers,
    services::Notification,
    timeline::{Texts, show},
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::access::Scope;
use opsdeck_cluster::journal::Journal;
use opsdeck_domain::incidents::record::state::State;
use opsdeck_domain::{
    fixes::{
        Plan,
        remarks::{self, QuoteRights},
    },
    incidents::{
        evidence::report,
        record::{origin, status},
    },
};
use opsdeck_resources::{Issue, Typed as _};
use opsdeck_store::catalog::Snapshot;
use std::{collections::BTreeMap, fmt::Write as _};

pub(super) const STEP: &str = "step";
/// The order of the lines within a second.
const KINDS: [&str; 7] = [STEP, "pods", "incident", "verdict", "proposal", "page", "message"];
/// The story sums up further lines of one kind in one second.
const MAX_SIMILAR_LINES: usize = 5;
const MAX_LINE_CHARS: usize = 200;

/// The incidents and proposals as they are at the end, and all that the channels have received.
pub(super) struct Outcome {
    pub incidents: BTreeMap<String, Texts>,
    pub proposals: BTreeMap<String, Texts>,
    pub pagers: Pagers,
    /// The messages that webhooks have got.
    pub messages: Vec<Texts>,
    /// The verdicts on the writes, by time and object.
    pub verdicts: BTreeMap<String, Texts>,
    start: Timestamp,
    /// The revision of the catalog that was last observed.
    revision: Option<u64>,
    /// The lines by second and by kind.
    story: BTreeMap<i64, Vec<(&'static str, Vec<String>)>>,
}

impl Outcome {
    pub(super) fn new(start: Timestamp) -> Self {
        Self {
            incidents: BTreeMap::new(),
            proposals: BTreeMap::new(),
            pagers: Pagers {
                start,
                ..Pagers::default()
            },
            messages: Vec::new(),
            verdicts: BTreeMap::new(),
            start,
            revision: None,
            story: BTreeMap::new(),
        }
    }

    pub(super) fn note(&mut self, time: Timestamp, kind: &'static str, line: String) {
        let groups = self.story.entry(time.duration_since(self.start).as_secs()).or_default();
        match groups.iter_mut().find(|(other, _)| *other == kind) {
            Some((_, lines)) => lines.push(line),
            None => groups.push((kind, vec![line])),
        }
    }

    pub(super) fn observe_verdicts(&mut self, journal: &Journal, now: Timestamp) {
        for entry in journal.entries(|_| true) {
            let (Some(verdict), object) = (&entry.verdict, &entry.change.resource) else {
                continue;
            };
            let since: Timestamp = verdict.since.parse().unwrap();
            let fields = [
                ("object", object_name(&object.namespace, &object.name)),
                ("kind", object.kind.clone()),
                ("state", verdict.state.as_str().into()),
                ("at", show(since.duration_since(self.start))),
                ("text", verdict.cause.clone().unwrap_or_default()),
                (
                    "incident",
                    if verdict.incident.is_some() { "linked" } else { "none" }.into(),
                ),
            ];
            let fields = Texts::from(fields.map(|(name, value)| (name.to_owned(), value)));
            let key = format!("{:?} {object}", entry.change.time);
            if self.verdicts.get(&key) != Some(&fields) {
                self.note(
                    now,
                    "verdict",
                    format!("{object}: {} {}", fields["state"], fields["text"]),
                );
                self.verdicts.insert(key, fields);
            }
        }
    }

    /// Returns one line for each thing that has happened.
    pub(super) fn story(&self) -> String {
        let mut story = String::new();
        for (second, groups) in &self.story {
            let time = show(SignedDuration::from_secs(*second));
            let mut groups = Vec::from_iter(groups);
            groups.sort_by_key(|(kind, _)| KINDS.iter().position(|other| other == kind));
            for (kind, lines) in groups {
                // Requests about several objects arrive in any order.
                let mut lines = Vec::from_iter(lines);
                lines.sort_by_key(|line| {
                    line.split(':')
                        .next()
                        .filter(|_| ![STEP, "pods", "page"].contains(kind))
                });
                let shown = if *kind == STEP { lines.len() } else { MAX_SIMILAR_LINES };
                for line in lines.iter().take(shown) {
                    writeln!(story, "{time:>7}  {kind:<8}  {line:.MAX_LINE_CHARS$}").unwrap();
                }
                if lines.len() > shown {
                    writeln!(story, "{time:>7}  {kind:<8}  and {} more", lines.len() - shown).unwrap();
                }
            }
        }
        story
    }

    pub(super) fn observe(&mut self, snapshot: &Snapshot, plans: &[Plan], now: Timestamp) {
        if self.revision.replace(snapshot.revision()) == Some(snapshot.revision()) {
            return;
        }
        for issue in snapshot.objects::<Issue>() {
            let name = object_name(issue.namespace(), issue.name());
            let fields = self.incident(issue, snapshot, plans);
            let line = |it: &Texts| {
                format!(
                    "{} {}: {}, {}, {}",
                    it["kind"], it["object"], it["cause"], it["severity"], it["stage"]
                )
            };
            if self.incidents.get(&name).map(line) != Some(line(&fields)) {
                self.note(now, "incident", line(&fields));
            }
            self.incidents.insert(name, fields);
        }
        for plan in plans {
            let (name, fields) = (
                object_name(plan.object.namespace(), plan.object.name()),
                self.proposal(plan),
            );
            if self
                .proposals
                .get(&name)
                .is_none_or(|old| old["state"] != fields["state"])
            {
                let line = format!(
                    "{}: {}, {}. {}",
                    fields["object"], fields["actions"], fields["state"], plan.record.message
                );
                self.note(now, "proposal", line.trim_end().into());
            }
            self.proposals.insert(name, fields);
        }
    }

    pub(super) fn receive(&mut self, Notification { time, channel, body }: Notification) {
        if body["event_action"].is_string() {
            let line = self
                .pagers
                .receive(time.duration_since(self.start).as_secs(), &channel, &body);
            return self.note(time, "page", line);
        }
        let name = shown_name(text(&body["resource"])).rsplit('/').next().unwrap();
        let object = object_name(text(&body["namespace"]), name);
        self.note(
            time,
            "message",
            format!("{object} to {channel}: {}", text(&body["event"])),
        );
        let texts = ["title", "body", "cause", "evidence", "fix", "impact", "correction"].map(|it| text(&body[it]));
        let changes = format!("changes: {} others: {}", body["changes"], body["otherChanges"]);
        self.messages.push(fields([
            ("at", self.time(Some(time))),
            ("channel", channel),
            ("without", body.to_string()),
            ("event", text(&body["event"]).into()),
            ("object", object),
            ("text", format!("{} {changes}", texts.join(" "))),
        ]));
    }

    fn incident(&self, issue: &Issue, snapshot: &Snapshot, plans: &[Plan]) -> Texts {
        let own = plans
            .iter()
            .filter(|plan| Some(&plan.record.incident.uid) == issue.metadata.uid.as_ref());
        let (stage, _) = State::of(issue).stage(own.map(|plan| plan.record.state()));
        let report = snapshot.insight_of(issue).and_then(|insight| insight.status.as_ref());
        let report = report.map(|it| format!("{} {} {}", it.analysis, it.log_analysis, it.recommendations.join(" ")));
        let fact = snapshot
            .insight_of(issue)
            .and_then(|it| report::stored(it).evidence.pop())
            .unwrap_or_default()
            .text;
        let reasons = opsdeck_domain::incidents::record::changes::stored(issue)
            .into_iter()
            .filter_map(|change| change.reason);
        let fact = reasons.fold(fact.to_string(), |text, reason| text + " " + &reason);
        let mut stored = snapshot.insight_of(issue).map(report::stored).unwrap_or_default();
        opsdeck_domain::incidents::evidence::errors::read_traces(&mut stored);
        let errors = stored.logs().filter(|log| log.error.is_some()).map(|log| {
            let top = log.trace.as_ref().and_then(|trace| trace.top_frame()?.place());
            format!(
                "{} at {}",
                log.title().unwrap_or_default(),
                top.as_deref().unwrap_or("no frame")
            )
        });
        let origin = stored.evidence.first().and_then(|fact| fact.origin);
        let suspects = opsdeck_domain::incidents::record::changes::stored(issue).into_iter();
        let suspects: Vec<_> = suspects
            .filter(|it| it.blame.is_some())
            .map(|it| it.summary().to_string())
            .collect();
        let resolution = issue.status.as_ref().map_or("", |status| &status.resolution);
        let resource = &issue.spec.resource;
        fields([
            ("at", self.time(issue.created())),
            ("began", self.time(Some(status::outage(issue).began_at))),
            ("ended", self.time(status::outage(issue).ended_at)),
            ("evidence", report::deciding_line(&stored).into()),
            ("origin", origin.map(|it| format!("{it:?}")).unwrap_or_default()),
            ("certainty", stored.certainty.map_or("", |it| it.name()).into()),
            ("errors", errors.collect::<Vec<_>>().join("; ")),
            ("suspects", suspects.join("; ")),
            ("kind", resource.kind.clone()),
            ("object", object_name(&resource.namespace, &resource.name)),
            ("cause", origin::cause(issue).unwrap_or_default().into()),
            ("severity", issue.spec.severity.to_string()),
            ("stage", format!("{stage:?}")),
            ("resolved", self.time(status::closed_at(issue))),
            (
                "text",
                format!(
                    "{} {} {resolution} {fact}",
                    issue.spec.description,
                    report.unwrap_or_default()
                ),
            ),
        ])
    }

    fn proposal(&self, Plan { record, .. }: &Plan) -> Texts {
        let proposal = &record.proposal;
        let actions = Vec::from_iter(proposal.actions.iter().map(|action| action.action.as_str()));
        let parameters = proposal.actions.iter().flat_map(|action| &action.params);
        let parameters = Vec::from_iter(parameters.map(|(name, value)| format!("{name}={value}")));
        let remarks = remarks::lines(&record.remarks.shown(&Scope::Cluster, &QuoteRights::ALL), 0);
        fields([
            ("at", self.time(Some(record.proposed_at))),
            ("object", object_name(&proposal.target.namespace, &proposal.target.name)),
            ("actions", actions.join(" ")),
            ("state", format!("{:?}", record.state())),
            ("remarks", remarks.len().to_string()),
            (
                "text",
                format!(
                    "{} {} {} {}",
                    parameters.join(" "),
                    proposal.reason,
                    record.message,
                    remarks.join(" ")
                ),
            ),
        ])
    }

    fn time(&self, time: Option<Timestamp>) -> String {
        time.map_or("never".into(), |time| show(time.duration_since(self.start)))
    }
}

/// Returns `namespace/name`, or the name of an object without a namespace.
pub(super) fn object_name(namespace: &str, name: &str) -> String {
    format!("{namespace}/{name}").trim_start_matches('/').into()
}

/// Returns the name that people read for `Kind/name`.
pub(super) fn shown_name(resource: &str) -> &str {
    match resource.split_once('/') {
        Some((kind, _)) if opsdeck_api::ResourceRef::is_group_kind(kind) => opsdeck_api::ResourceRef::GROUP_LABEL,
        Some((_, name)) => name,
        None => resource,
    }
}

fn fields<const N: usize>(pairs: [(&str, String); N]) -> Texts {
    pairs.into_iter().map(|(name, value)| (name.into(), value)).collect()
}
