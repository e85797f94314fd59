//! Finds the alert with which another incident has paged for an outage already.
//!
//! `shop/web` pages because it cannot connect, and its database is found to be down a minute later.
//! That is one outage, so the database continues the alert of `shop/web`.

use super::Holders;
use crate::{
    incidents::record::responses,
    notifications::{
        events::Incident,
        record::{
            Phase, Seen,
            alert::{AlertState, Outage, PagerAlert},
        },
    },
    storage::object::whole_second,
};
use jiff::Timestamp;
use opsdeck_resources::Issue;

pub(super) struct Heir<'a> {
    pub incident: &'a Incident<'a>,
    /// The state of the incident at the last reconciliation.
    pub before: &'a Seen,
    pub channel: &'a str,
    pub is_notice: bool,
    pub outage: &'a Outage,
}

/// Returns the alert as the heir would hold it.
pub(super) fn find(heir: &Heir<'_>, holders: &Holders, now: Timestamp) -> Option<PagerAlert> {
    let Heir { incident, channel, .. } = heir;
    let now = whole_second(now);
    if heir.is_notice
        && let Some(alert) = holders.notice_of_predecessor(incident.issue, channel)
    {
        return Some(alert);
    }
    let newest = |issues: &[&Issue]| {
        let alerts = issues.iter().filter_map(|issue| holders.alert_of(issue, channel));
        alerts.max_by_key(|alert| (alert.outage.opened_at, alert.triggered_at))
    };
    // Earlier releases have let the alert of a merged incident stand for its root at any age.
    let is_migrated = |alert: &PagerAlert| alert.triggered_at.is_none() && heir.before.phase == Phase::Open;
    let mut alert = if let Some(mut alert) = newest(&incident.merged).filter(is_migrated) {
        alert.state = AlertState::Open { repeat_at: None };
        alert
    } else {
        let mut beginnings = responses::beginnings(incident.issue, &incident.joined);
        // Somebody can have acknowledged the alert of the team's earlier outage in the pager.
        if heir.is_notice {
            beginnings.retain(|member| responses::is_of_present_spread(incident.issue, member));
        }
        let mut alert = newest(&beginnings)?;
        // The repetition names the cause.
        if let AlertState::Open { repeat_at } = &mut alert.state {
            *repeat_at = Some(now);
        }
        alert
    };
    alert.outage.opened_at = heir.outage.opened_at;
    Some(alert)
}
