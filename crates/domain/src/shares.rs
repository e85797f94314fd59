//! The share of one namespace in an incident that its people cannot see.
//!
//! A [`TeamShare`] is derived, and never stored. Most are built from the members of that namespace
//! alone, so nothing has to be removed from them. Only a displaced incident belongs to the team as
//! a whole, and is redacted like an incident of its namespace. [`AnyIncident`] reads a share or a
//! stored incident, so that lists, reports, the history and post-mortems treat both alike.

mod any_incident;
mod from_members;
mod texts;

pub use self::any_incident::AnyIncident;
pub use crate::incidents::record::share_name::of as name;

use self::from_members::AffectedTeam;
use crate::{
    access::tenancy,
    incidents::{
        evidence::{members, report},
        record::{impact, origin},
    },
    notifications::{silences::Silences, view::Deliveries},
    storage::{object::resource, stored::keys},
};
use jiff::Timestamp;
use opsdeck_api::{
    Phrase, ResourceRef,
    member::IncidentMember,
    phrase,
    why::{WhyAnswer, WhyQuestion},
};
use opsdeck_resources::{AIInsight, Issue, ObjectMeta};
use std::sync::Arc;

#[derive(Clone, Debug, PartialEq)]
pub struct TeamShare {
    namespace: String,
    name: String,
    /// The pages of the team's own channels, and of those for everybody.
    pages: Deliveries,
    content: Content,
}

#[derive(Clone, Debug, PartialEq)]
enum Content {
    Affected(Box<AffectedTeam>),
    Displaced(Displaced),
}

/// The team's own incident, which is stored in Opsdeck's namespace.
#[derive(Clone, Debug)]
struct Displaced {
    issue: Arc<Issue>,
    insight: Option<Arc<AIInsight>>,
}

/// Ignores the versions and the deliveries, so that a message to another team changes no share.
impl PartialEq for Displaced {
    fn eq(&self, other: &Self) -> bool {
        fn shown(metadata: &ObjectMeta) -> impl Iterator<Item = (&String, &String)> {
            let entries = metadata.labels.iter().chain(&metadata.annotations).flatten();
            entries.filter(|(key, _)| *key != keys::DELIVERIES)
        }
        let has_same_insight = match (&self.insight, &other.insight) {
            (Some(a), Some(b)) => a.status == b.status && shown(&a.metadata).eq(shown(&b.metadata)),
            (a, b) => a.is_none() && b.is_none(),
        };
        let (a, b) = (&self.issue, &other.issue);
        has_same_insight && (&a.spec, &a.status) == (&b.spec, &b.status) && shown(&a.metadata).eq(shown(&b.metadata))
    }
}

/// Returns the object of a namespace's share in the incident about `root`.
pub fn subject(root: &opsdeck_diagnosis::ResourceRef, namespace: &str) -> opsdeck_resources::ResourceRef {
    resource(ResourceRef::SHARED_ERROR, namespace, &impact::id(root))
}

/// Returns all shares of an incident. `insight` has its report.
pub fn of(root: &Arc<Issue>, insight: Option<&Arc<AIInsight>>, own_namespace: &str) -> Vec<TeamShare> {
    if !tenancy::is_believed(root, own_namespace) {
        return Vec::new();
    }
    let share = |namespace: &str, content| TeamShare {
        namespace: namespace.to_owned(),
        name: name(root),
        pages: Deliveries::of_team(root, namespace, own_namespace),
        content,
    };
    let mut shares = Vec::new();
    if let Some(insight) = insight.filter(|insight| report::may_have_members(insight)) {
        let report = report::stored(insight);
        let mut all = members::of(root, members::with_errors(&report));
        all.retain(|member| member.resource.namespace != root.spec.resource.namespace);
        let is_same_team = |a: &IncidentMember, b: &IncidentMember| a.resource.namespace == b.resource.namespace;
        for members in all.chunk_by(is_same_team) {
            let namespace = &members[0].resource.namespace;
            let team = AffectedTeam::new(root, &report, namespace, members);
            shares.push(share(namespace, Content::Affected(Box::new(team))));
        }
    }
    if let Some(namespace) = origin::displaced_from(root) {
        let (issue, insight) = (root.clone(), insight.cloned());
        shares.push(share(namespace, Content::Displaced(Displaced { issue, insight })));
    }
    shares
}

pub fn no_page() -> Phrase {
    phrase!("No page for your namespace is on record. An admin can see who else was told.")
}

pub fn only_a_part() -> Phrase {
    phrase!("A shared incident. You see only the workloads in your namespaces.")
}

impl TeamShare {
    /// Tells whether the people of a share were paged. The reasons can name other namespaces.
    pub fn why(&self) -> Vec<WhyAnswer> {
        let paging = match self.pages.paged() {
            Some(paged) => WhyAnswer {
                at: paged.times.last().cloned(),
                ..WhyQuestion::Paged.answer("", "").about(&paged.kind)
            },
            None => WhyQuestion::Paging.answer(no_page(), ""),
        };
        vec![paging, WhyQuestion::PartOf.answer(only_a_part(), "")]
    }

    /// Returns the share with at most its highest severity.
    pub fn capped(&self, silences: &Silences, now: Timestamp) -> Self {
        let mut share = self.clone();
        match &mut share.content {
            Content::Displaced(Displaced { issue, .. }) => *issue = silences.capped(issue.clone(), now),
            Content::Affected(team) => {
                let effect = AnyIncident::Share(self).silencing(silences, now);
                if let Some(severity) = effect.lowered(&team.incident.severity) {
                    team.incident.severity = severity;
                }
            }
        }
        share
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        history::Sources,
        postmortem::{
            content::Facts,
            writing::{PostMortemWrite, next_write},
        },
        storage::object::{MANAGED_BY_LABEL, MANAGER},
    };
    use opsdeck_api::access::Scope;
    use opsdeck_testkit::fixtures::{incident, insight, noon, postmortem};
    use serde_json::json;

    #[test]
    fn stored_postmortem_names_no_other_namespace() {
        let member = IncidentMember {
            resource: ResourceRef::new("Deployment", "bank", "ledger"),
            severity: "critical".into(),
            since: noon().to_string(),
            detail: Some(Phrase::verbatim("It cannot reach Service search/catalog.")),
            ..IncidentMember::default()
        };
        let report = opsdeck_api::diagnosis::IncidentDiagnosis {
            members: vec![member],
            ..Default::default()
        };
        let insight = Arc::new(AIInsight::clone(
            &insight().annotated(keys::REPORT, &json!(report).to_string()),
        ));
        let shares = of(
            &Arc::new(Issue::clone(&incident().resolved())),
            Some(&insight),
            "opsdeck",
        );
        let facts = Facts {
            sources: Sources::new(AnyIncident::Share(&shares[0]), Scope::Namespaces(vec!["bank".into()])),
            cluster: "",
            evidence: String::new(),
        };
        let stored = postmortem().labelled(MANAGED_BY_LABEL, MANAGER);
        let Some(PostMortemWrite::Content(_, write)) = next_write(&facts, Some(&stored), Timestamp::MIN, noon()) else {
            panic!("the share gets no post-mortem")
        };
        let write = format!("{write:?}");
        assert!(
            write.contains("It cannot reach") && !write.contains("search/catalog"),
            "{write}"
        );
    }
}
