//! The masked and bounded part of an incident that a hub keeps.

use crate::{
    formats::text::{clean, shorten},
    incidents::record::{changes, origin::ALERT_CAUSE, state::State, status},
    masking::MASK,
    storage::object::uid,
};
use jiff::Timestamp;
use opsdeck_api::{ResourceRef, fleet::FleetIncident};
use opsdeck_diagnosis::Change;
use opsdeck_resources::{Issue, Severity, Typed as _, issue::CAUSE_LABEL, moment};
use sha2::{Digest as _, Sha256};

/// The longest name in Kubernetes.
const MAX_TEXT_CHARS: usize = 253;
/// Longer texts are cut before they are masked, far behind the part that is shown.
const MAX_MASKED_CHARS: usize = 8192;
/// Changes are stored with the most likely cause first.
const MAX_CHANGES: usize = 3;

/// The same in all replicas.
pub(super) type Digest = [u8; 8];

#[derive(Debug, Eq, PartialEq)]
pub struct Summary {
    /// Lacks the members that depend on the cluster, on fixes or on other incidents.
    pub item: FleetIncident,
    pub uid: String,
    pub(super) is_open: bool,
    /// 0 is critical.
    pub(super) rank: usize,
    pub(super) began_at: Timestamp,
    /// Equal for incidents with the same cause.
    pub(super) cause: Digest,
    /// The identity and the description of each suspected change.
    pub(super) changes: Vec<(Digest, String)>,
}

impl Summary {
    pub fn of(issue: &Issue) -> Self {
        let (spec, outage) = (&issue.spec, status::outage(issue));
        let item = FleetIncident {
            namespace: line(issue.namespace()),
            name: line(issue.name()),
            severity: line(spec.severity.as_str()),
            stage: State::of(issue).stage([]).0,
            cause: line(issue.label(CAUSE_LABEL).unwrap_or_default()),
            signal_type: line(&spec.signal_type),
            description: line(&spec.description),
            resource: ResourceRef {
                kind: line(&spec.resource.kind),
                name: line(&spec.resource.name),
                namespace: line(&spec.resource.namespace),
            },
            began_at: moment::format(outage.began_at),
            ..FleetIncident::default()
        };
        let rank = Severity::KNOWN.iter().position(|known| *known == item.severity);
        let suspects = changes::stored(issue).into_iter().take(MAX_CHANGES);
        let described = |change: Change| Some((change_digest(&change)?, line(&change.summary())));
        Self {
            uid: line(uid(issue)),
            is_open: status::is_open(issue),
            rank: rank.unwrap_or(usize::MAX),
            began_at: outage.began_at,
            cause: cause_digest(&item),
            changes: suspects.filter_map(described).collect(),
            item,
        }
    }
}

pub(super) fn line(text: &str) -> String {
    shorten(&clean(&shorten(text, MAX_MASKED_CHARS)), MAX_TEXT_CHARS)
}

/// Leaves out namespaces and the names of nodes, which differ between clusters.
fn cause_digest(item: &FleetIncident) -> Digest {
    let cause = match item.cause.as_str() {
        "" if !item.signal_type.is_empty() => &item.signal_type,
        "" | ALERT_CAUSE => &item.description,
        _ => &item.cause,
    };
    match item.resource.kind.as_str() {
        "Node" => digest(&[cause]),
        kind => digest(&[cause, kind, &item.resource.name]),
    }
}

/// Returns None if the new value is unknown. An image is the same in every workload.
fn change_digest(change: &Change) -> Option<Digest> {
    let to = change.to.as_deref().filter(|to| !to.contains(MASK))?;
    Some(match change.field.ends_with("].image") {
        true => digest(&[to]),
        false => digest(&[&change.resource.kind, &change.resource.name, &change.field, to]),
    })
}

pub(super) fn digest(parts: &[&str]) -> Digest {
    let hash = Sha256::digest(parts.join("\0"));
    std::array::from_fn(|index| hash[index])
}
