//! Tells a team that its workloads are affected. Of other namespaces, it names only what the
//! errors of these workloads name.

use super::{
    essentials::{MAX_NAMES, excerpt, listed},
    message::IncidentFacts,
};
use crate::{
    formats::{duration, text::clean},
    incidents::{
        evidence::{members, redaction},
        record::{impact::Impact, share_name},
    },
    notifications::{
        events::affected::{is_attended, objects, owner},
        pacing::is_read_by_people,
        record::Entry,
        routing::route::Route,
    },
};
use opsdeck_api::{access::Scope, incident::NUMBER_LABEL, member::IncidentMember, notification::EventKind};
use opsdeck_resources::{AIInsight, Issue, ResourceRef, Typed as _, moment};

const CAUSE: &str = "The cause is outside this namespace, and has an incident there.";
const CAUSE_FOR_OWNER: &str = "The cause is in another object, which has its own incident.";

pub(super) struct Notice {
    pub facts: IncidentFacts,
    pub text: String,
    /// The namespace and the name of the incident that the team can open.
    pub incident: Option<(String, String)>,
}

impl Notice {
    pub(super) fn of(entry: &Entry, issue: &Issue, insight: Option<&AIInsight>, route: &Route) -> Self {
        let spread = Impact::of(issue).spread.unwrap_or_default();
        let objects = objects(&spread, route);
        let members = own_members(issue, insight, &objects, route);
        let names = objects.iter().map(|it| format!("{}/{}", it.namespace, it.name));
        let names: Vec<_> = names.map(|name| name.trim_end_matches('/').to_owned()).collect();
        let home = &issue.spec.resource.namespace;
        let is_at_home = !home.is_empty() && objects.iter().all(|it| it.namespace == *home);
        let incident = if is_at_home && home == issue.namespace() {
            Some((home.clone(), issue.name().to_owned()))
        } else {
            let foreign = members.iter().find(|it| it.resource.namespace != *home);
            foreign.map(|member| (member.resource.namespace.clone(), share_name::of(issue)))
        };
        let facts = IncidentFacts {
            number: clean(issue.label(NUMBER_LABEL).unwrap_or_default()),
            description: clean(&names.join(", ")),
            owner: objects
                .iter()
                .find_map(|it| owner(&spread, it))
                .unwrap_or_default()
                .to_owned(),
            severity: spread.severity,
            state: entry.incident_state.clone(),
            source: "watcher".into(),
            resource: objects.into_iter().next().unwrap_or_default(),
            is_over: entry.event == EventKind::Resolved,
            cause: if route.owners.is_empty() {
                CAUSE
            } else {
                CAUSE_FOR_OWNER
            }
            .into(),
            ..IncidentFacts::default()
        };
        let mut notice = Self {
            facts,
            text: String::new(),
            incident,
        };
        if is_read_by_people(&route.kind) {
            notice.add_own_data(&members, is_at_home);
            notice.add_response(entry, issue);
        }
        notice
    }

    fn add_own_data(&mut self, members: &[IncidentMember], is_at_home: bool) {
        let facts = &mut self.facts;
        if facts.is_over {
            facts.outage = outage(members).unwrap_or_default();
            return;
        }
        let down: Vec<_> = members.iter().filter(|it| it.recovered_at.is_none()).collect();
        if let Some(since) = down.iter().filter_map(|it| moment::parse(&it.since)).min() {
            let names: Vec<_> = down.iter().take(MAX_NAMES).map(|it| it.resource.name.clone()).collect();
            let verb = if down.len() == 1 { "has" } else { "have" };
            facts.impact = clean(&format!(
                "{} {verb} been failing since {}.",
                listed(&names, down.len()),
                since.strftime("%Y-%m-%d %H:%M UTC")
            ));
        }
        facts.cause = if is_at_home {
            "Another object in this namespace."
        } else {
            "Outside this namespace."
        }
        .into();
        let witness = down.iter().min_by_key(|it| (it.calls.is_none(), it.error.is_none()));
        let Some(witness) = witness else {
            return;
        };
        if let Some(host) = &witness.calls {
            let (name, host) = (clean(&witness.resource.name), clean(host));
            facts.cause += &format!(" The errors of {name} name {host}.");
        }
        facts.evidence = excerpt(&clean(witness.error.as_deref().unwrap_or_default()));
    }

    /// Tells whether somebody works on the cause, but not who.
    fn add_response(&mut self, entry: &Entry, issue: &Issue) {
        if self.facts.is_over {
            return;
        }
        let response = if entry.event == EventKind::Acknowledged || is_attended(issue) {
            "Somebody has acknowledged the incident of the cause."
        } else {
            "Nobody has acknowledged the incident of the cause yet."
        };
        if entry.is_start() {
            self.facts.background = response.into();
        } else {
            self.text = response.into();
        }
    }
}

/// Returns the members that the team of a channel runs. They come only from a signed report.
fn own_members(
    issue: &Issue,
    insight: Option<&AIInsight>,
    objects: &[ResourceRef],
    route: &Route,
) -> Vec<IncidentMember> {
    let scope = Scope::Namespaces(objects.iter().map(|it| it.namespace.clone()).collect());
    let mut members = redaction::members(members::of(issue, members::stored(insight)), &scope);
    if !route.owners.is_empty() {
        members.retain(|member| {
            let own = &member.resource;
            let is_named =
                |it: &ResourceRef| it.kind == own.kind && it.namespace == own.namespace && it.name == own.name;
            objects.iter().any(is_named) || member.owner.as_ref().is_some_and(|it| route.owners.contains(it))
        });
    }
    members
}

fn outage(members: &[IncidentMember]) -> Option<String> {
    let began_at = members.iter().filter_map(|it| moment::parse(&it.since)).min()?;
    let recoveries = members.iter().map(|it| moment::parse(it.recovered_at.as_ref()?));
    let ended_at = recoveries.collect::<Option<Vec<_>>>()?.into_iter().max()?;
    (began_at < ended_at).then(|| duration::format(ended_at.duration_since(began_at)))
}
