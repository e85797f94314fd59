//! The members in which earlier releases have stored alerts. The migration empties them.

use super::alert::{AlertKey, IncidentName};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

#[serde_with::apply(
    BTreeMap => #[serde(skip_serializing_if = "BTreeMap::is_empty")],
    BTreeSet => #[serde(skip_serializing_if = "BTreeSet::is_empty")],
)]
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct FormerAlerts {
    pub summaries: BTreeMap<String, AlertKey>,
    /// By the id of the group.
    pub groups: BTreeMap<String, FormerMembership>,
    /// The channels on which the alert of a merged incident has stood for this one.
    pub covered: BTreeSet<String>,
    pub updated_alerts: BTreeSet<String>,
}

#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct FormerMembership {
    pub group: FormerGroup,
    pub has_left: bool,
}

#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[serde(default)]
pub(crate) struct FormerGroup {
    pub channel: String,
    pub key: IncidentName,
}
