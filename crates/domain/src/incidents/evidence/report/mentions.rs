//! The objects that the texts of a report name, so that the foreign ones can be masked.

use opsdeck_api::{
    ResourceRef,
    diagnosis::{EvidenceOrigin, IncidentDiagnosis, Mentions},
};
use opsdeck_diagnosis::Cluster;
use regex::Regex;
use std::{collections::BTreeSet, ops::Range, sync::LazyLock};

/// Limits the size of the record. In a report with more, all [`candidates`] are masked.
const MAX_MENTIONS: usize = 50;
/// The kinds that rules name, and of which a cluster has no typed list.
const OTHER_KINDS: [&str; 4] = ["claim", "ConfigMap", "Endpoints", "Secret"];

/// `Deployment shop/checkout`, or the start of the summary of a finding: `Node one: not ready`.
static OBJECT: LazyLock<Regex> = LazyLock::new(|| {
    let namespaced = r"([A-Z][A-Za-z0-9]*|claim) ([a-z0-9][a-z0-9-]*)/([a-z0-9](?:[a-z0-9.-]*[a-z0-9])?)";
    let cluster_scoped = r"(Node|Namespace) ()([a-z0-9][a-z0-9.-]*): ";
    Regex::new(&format!(r"(?-u:\b)(?:{namespaced}|{cluster_scoped})")).expect("a valid pattern")
});

/// Returns all words that have the form of an object, with the place of their namespace and name.
/// `Type text/html` has that form, too.
pub(crate) fn candidates(text: &str) -> impl Iterator<Item = (ResourceRef, Range<usize>)> {
    OBJECT.captures_iter(text).filter_map(|found| {
        let mut groups = found.iter().skip(1).flatten();
        let (kind, namespace, name) = (groups.next()?, groups.next()?, groups.next()?);
        let object = ResourceRef::new(kind.as_str(), namespace.as_str(), name.as_str());
        Some((object, namespace.start()..name.end()))
    })
}

/// Returns the objects in the texts of a new report. The cluster tells them from other words.
pub(super) fn find(report: &IncidentDiagnosis, cluster: &Cluster) -> Option<Mentions> {
    let is_kind = |kind: &str| {
        OTHER_KINDS.contains(&kind)
            || cluster.metadata().any(|list| list.kind == kind)
            || cluster.dynamic_objects.iter().any(|object| object.kind == kind)
    };
    let may_be_namespace = |name: &str| {
        let mut all = cluster.namespaces.iter();
        !cluster.namespaces.is_known() || all.any(|it| it.metadata.name.as_deref() == Some(name))
    };
    let own = [&report.cause]
        .into_iter()
        .chain(report.fix.iter().map(|fix| &fix.text))
        .chain(report.clues.iter().map(|clue| &clue.source))
        .chain(
            report
                .ruled_out
                .iter()
                .chain(&report.inconclusive)
                .map(|check| &check.text),
        );
    let clues = (report.clues.iter()).map(|clue| (&clue.text, clue.origin == EvidenceOrigin::Log));
    let facts = (report.evidence.iter()).map(|fact| (&fact.text, fact.origin == Some(EvidenceOrigin::Log)));
    let mut objects = BTreeSet::new();
    for (text, is_log) in own.map(|text| (text, false)).chain(facts).chain(clues) {
        for (object, place) in candidates(text) {
            // Controllers also name kinds that Opsdeck does not read. Logs are full of paths.
            let is_path = is_log || text[place.end..].starts_with('/');
            if is_kind(&object.kind) || (!is_path && may_be_namespace(&object.namespace)) {
                objects.insert(object);
            }
        }
    }
    (objects.len() <= MAX_MENTIONS).then(|| Mentions {
        checked_at: report.checked_at.clone(),
        command_namespace: None,
        objects: objects.into_iter().collect(),
    })
}
