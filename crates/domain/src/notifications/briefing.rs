//! The remarks and the effects of a proposed fix, as the readers of a channel may see them.

use super::{
    events::Incident,
    record::Entry,
    topic::{Topic, is_proposal},
};
use crate::{
    fixes::{
        FixRecord, Plan,
        remarks::{self, QuoteRights},
        view,
    },
    redaction,
};
use opsdeck_api::access::Scope;
use opsdeck_resources::Typed as _;

/// Each text is one line.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Briefing {
    pub remarks: Vec<String>,
    /// Clauses that continue "It also".
    pub effects: Vec<String>,
}

impl Briefing {
    /// `plans` must be verified, because only those have the texts.
    pub fn of(entry: &Entry, incident: &Incident<'_>, plans: &[Plan], scope: &Scope) -> Self {
        let Some(proposed) = Topic::of(entry, incident).plan.filter(|plan| is_proposal(plan)) else {
            return Self::default();
        };
        let plan = plans
            .iter()
            .find(|it| it.object.name() == proposed.name() && it.object.namespace() == proposed.namespace());
        match plan {
            Some(plan) if !entry.is_notice => Self::of_record(&plan.record, scope),
            _ => Self::default(),
        }
    }

    pub fn of_record(record: &FixRecord, scope: &Scope) -> Self {
        if !record.visibility().is_in(scope) {
            return Self::default();
        }
        let shown = record.remarks.shown(scope, &QuoteRights::of_channel(scope));
        let effects = record.fix().into_iter().flat_map(view::effects);
        Self {
            remarks: remarks::lines(&shown, record.remarks.more()),
            effects: effects
                .map(|effect| redaction::text(&effect.text, scope).into_owned())
                .collect(),
        }
    }
}
