//! The acknowledgements that an incident's affected teams have seen, including the replaced ones.
//!
//! A team cannot read the audit events of the incident, and those name no namespace. So this list
//! is the source for the history of its share. It decides nothing about paging.

use super::{annotations::Act, impact::Impact, incident::PastAcknowledgement};
use crate::storage::object::whole_second;
use jiff::Timestamp;
use opsdeck_api::history::OUTSIDER;
use opsdeck_resources::Issue;
use serde::{Deserialize, Serialize};
use serde_json::json;

const MAX_BYTES: usize = 3000;

/// Oldest first.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
pub(super) struct TeamHistory(Vec<Entry>);

#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
struct Entry {
    /// None for an operator of the cause. Every team sees that act, but not who it was.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    member: Option<TeamMember>,
    at: Timestamp,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_removal: bool,
}

/// An operator of affected namespaces.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
pub(super) struct TeamMember {
    pub name: String,
    pub namespaces: Vec<String>,
}

impl TeamHistory {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn add(&mut self, member: Option<TeamMember>, is_removal: bool, now: Timestamp) {
        let at = whole_second(now);
        self.0.push(Entry { member, at, is_removal });
        while json!(self).to_string().len() > MAX_BYTES {
            self.0.remove(self.least_needed());
        }
    }

    /// Returns the second entry of the team with the most, so that one team cannot remove the
    /// history of the others, and each keeps its first acknowledgement. If each team has one entry,
    /// returns the largest.
    fn least_needed(&self) -> usize {
        let of_same_team = |entry: &Entry| -> Vec<usize> {
            let positions = 0..self.0.len();
            positions
                .filter(|index| self.0[*index].namespaces() == entry.namespaces())
                .collect()
        };
        let most = self.0.iter().map(of_same_team).max_by_key(Vec::len);
        let largest = || (0..self.0.len()).max_by_key(|index| json!(self.0[*index]).to_string().len());
        most.and_then(|positions| positions.get(1).copied())
            .or_else(largest)
            .unwrap_or_default()
    }
}

impl Entry {
    fn namespaces(&self) -> Option<&[String]> {
        self.member.as_ref().map(|member| member.namespaces.as_slice())
    }
}

/// Returns the acknowledgements that the people of an affected namespace may see, oldest first.
pub(crate) fn of_namespace(root: &Issue, namespace: &str) -> Vec<PastAcknowledgement> {
    let mut entries = Impact::of(root).responses.history.0;
    entries.retain(|entry| {
        entry
            .namespaces()
            .is_none_or(|all| all.iter().any(|name| name == namespace))
    });
    let to_past = |entry: Entry| PastAcknowledgement {
        act: Act {
            by: Some(entry.member.map_or(OUTSIDER.to_owned(), |member| member.name)),
            at: Some(entry.at),
        },
        is_removal: entry.is_removal,
    };
    entries.into_iter().map(to_past).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use jiff::SignedDuration;
    use opsdeck_testkit::fixtures::noon;

    fn member(name: &str, namespaces: impl IntoIterator<Item = String>) -> Option<TeamMember> {
        Some(TeamMember {
            name: name.into(),
            namespaces: namespaces.into_iter().collect(),
        })
    }

    #[test]
    fn busy_team_displaces_no_other() {
        let mut history = TeamHistory::default();
        history.add(member("ana", ["shop".into()]), false, noon());
        history.add(None, false, noon());
        let at = |second| noon() + SignedDuration::from_secs(second);
        for second in 1..=200 {
            history.add(member("bo", ["bank".into()]), second % 2 == 0, at(second));
        }
        let times: Vec<_> = history.0.iter().map(|entry| entry.at).collect();
        assert_eq!(times[..3], [noon(), noon(), at(1)]);
        assert_eq!(times[times.len() - 2..], [at(199), at(200)]);
        assert!(json!(history).to_string().len() <= MAX_BYTES);
    }

    #[test]
    fn oversized_entry_removes_no_other_team() {
        let mut history = TeamHistory::default();
        history.add(member("ana", ["shop".into()]), false, noon());
        let before = history.clone();
        history.add(
            member("bo", (0..500).map(|number| format!("team-{number}"))),
            false,
            noon(),
        );
        assert_eq!(history, before);
    }
}
