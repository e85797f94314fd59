//! The key by which a pager knows an incident.
//!
//! The key of the ChatCLI operator joins namespace and name with a dash, so `shop/eu-web` and
//! `shop-eu/web` have the same. With it, one team could acknowledge or resolve the page of another.

use super::DeliveryRecord;
use crate::incidents::record::origin::moved_from;
use opsdeck_resources::{Issue, Typed as _};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum PageKey {
    #[default]
    Plain,
    /// The plain key in this former namespace, with which the incident has paged.
    Moved(String),
    /// A key that no other incident can have.
    Separated,
}

impl PageKey {
    /// Returns the key that an incident was given at its first event.
    pub fn of(issue: &Issue, own_namespace: &str) -> Self {
        Self::with_record(issue, &DeliveryRecord::of(issue), own_namespace)
    }

    /// Returns the part of the key that stands for the namespace of an incident.
    pub fn namespace(&self, own: &str) -> String {
        match self {
            Self::Plain => own.to_owned(),
            Self::Moved(former) => former.clone(),
            // No namespace or name has an underscore.
            Self::Separated => format!("{own}_"),
        }
    }

    pub(crate) fn with_record(issue: &Issue, record: &DeliveryRecord, own_namespace: &str) -> Self {
        match moved_from(issue, own_namespace) {
            Some(former) => Self::Moved(former.to_owned()),
            None if record.has_separate_key => Self::Separated,
            None => Self::Plain,
        }
    }

    /// Returns the key for a new incident. `at` finds an Issue by namespace and name.
    pub fn choose<'a>(issue: &Issue, own_namespace: &str, at: impl Fn(&str, &str) -> Option<&'a Issue>) -> Self {
        if let Some(former) = moved_from(issue, own_namespace) {
            return Self::Moved(former.to_owned());
        }
        let key = format!("{}-{}", issue.namespace(), issue.name());
        let is_shared = key.match_indices('-').any(|(position, _)| {
            let (namespace, name) = (&key[..position], &key[position + 1..]);
            let moved = at(own_namespace, name).and_then(|other| moved_from(other, own_namespace));
            moved == Some(namespace) || (namespace != issue.namespace() && at(namespace, name).is_some())
        });
        if is_shared { Self::Separated } else { Self::Plain }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use opsdeck_resources::IssueSpec;

    #[test]
    fn teams_never_share_a_key() {
        let issues = [
            ("shop", "api", None),
            ("shop", "eu-web", None),
            ("shop-eu", "web", None),
            ("opsdeck", "node", Some("default")),
            ("default", "node", None),
            ("shop", "forged", Some("bank")),
        ];
        let issues = issues.map(|(namespace, name, former)| {
            let mut issue = Issue::new(name, IssueSpec::default());
            issue.metadata.namespace = Some(namespace.into());
            issue.metadata.annotations = former.map(|former| [("opsdeck.io/moved-from".into(), former.into())].into());
            issue
        });
        let at = |namespace: &str, name: &str| {
            issues
                .iter()
                .find(|it| it.namespace() == namespace && it.name() == name)
        };
        let keys = issues.each_ref().map(|issue| PageKey::choose(issue, "opsdeck", at));
        let (plain, separated) = (|| PageKey::Plain, || PageKey::Separated);
        let moved = PageKey::Moved("default".into());
        assert_eq!(keys, [plain(), separated(), separated(), moved, separated(), plain()]);
    }
}
