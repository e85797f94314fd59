//! The remarks and the effects of a proposed fix, as the readers of a channel may see them.

use super::topic::{Topic, is_proposal};
use crate::{
    fixes::{
        FixRecord, Plan,
        remarks::{self, QuoteRights},
        view,
    },
    formats::text::inert,
    incidents::evidence::redaction,
    notifications::{events::Incident, record::Entry},
};
use opsdeck_api::access::Scope;
use opsdeck_resources::Typed as _;

/// A message has no room for the opinions of all runs. Objections come first.
const MAX_OPINIONS: usize = 2;

/// The readers of a channel.
#[derive(Clone, Copy, Debug)]
pub struct Readers<'a> {
    pub scope: &'a Scope,
    pub get_model_words: bool,
    /// Without a slash at the end.
    pub dashboard_url: Option<&'a str>,
}

/// Each text is one line.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Briefing {
    pub remarks: Vec<String>,
    /// Clauses that continue "It also".
    pub effects: Vec<String>,
}

impl Briefing {
    /// `plans` must be verified, because only those have the texts.
    pub fn of(entry: &Entry, incident: &Incident<'_>, plans: &[Plan], readers: Readers<'_>) -> Self {
        let Some(proposed) = Topic::of(entry, incident).plan.filter(|plan| is_proposal(plan)) else {
            return Self::default();
        };
        let plan = plans
            .iter()
            .find(|it| it.object.name() == proposed.name() && it.object.namespace() == proposed.namespace());
        match plan {
            Some(plan) if !entry.is_notice => Self::of_record(&plan.record, readers),
            _ => Self::default(),
        }
    }

    pub fn of_record(record: &FixRecord, readers: Readers<'_>) -> Self {
        let scope = readers.scope;
        if !record.visibility().is_in(scope) {
            return Self::default();
        }
        let rights = QuoteRights::of_channel(scope, readers.get_model_words);
        let (mut shown, mut opinions) = (Vec::new(), 0_usize);
        for mut remark in record.remarks.shown(scope, &rights) {
            if let Some(model) = &mut remark.model {
                opinions += 1;
                if opinions > MAX_OPINIONS {
                    continue;
                }
                model.path.insert_str(0, readers.dashboard_url.unwrap_or_default());
                remark.quote = inert(&remark.quote);
            }
            shown.push(remark);
        }
        let effects = record.fix().into_iter().flat_map(view::effects);
        let mut lines = remarks::lines(&shown, record.remarks.more() + opinions.saturating_sub(MAX_OPINIONS));
        let routine = record.remarks.routine(scope, &rights).len();
        lines.extend((routine > 0).then(|| format!("Routine for a deploy: {routine}")));
        Self {
            remarks: lines,
            effects: effects
                .map(|effect| redaction::text(&effect.text, scope).into_owned())
                .collect(),
        }
    }
}
