//! The reasons and objections of models. They have their own room beside the other remarks.

use super::Remarks;
use crate::{
    fixes::{FixRecord, incident::Incident},
    formats::text::typed_line,
    masking::cut,
};
use jiff::Timestamp;
use opsdeck_api::remark::{ModelRemark, Stance};
use opsdeck_resources::{Typed as _, shared::is_default};
use serde::{Deserialize, Serialize};

/// One for each run that an incident can have.
const MAX_PER_STANCE: usize = 5;
const MAX_REASON_BYTES: usize = 1500;

/// The stance of one run on a fix, with its reason.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Opinion {
    pub model: String,
    pub public: ModelRemark,
    /// The namespace whose logs and objects the reason can quote.
    pub namespace: String,
    pub reason: String,
    pub quotes_source: bool,
    pub time: Timestamp,
    /// A person has marked the finding as wrong.
    #[serde(default, skip_serializing_if = "is_default")]
    pub is_wrong: bool,
}

impl Opinion {
    fn is_same(&self, other: &Self) -> bool {
        self.public == other.public && self.time == other.time
    }
}

impl Remarks {
    /// Returns false if the opinion is not added. No opinion replaces another.
    pub fn add_opinion(&mut self, opinion: &Opinion) -> bool {
        let mut alike = self
            .opinions
            .iter()
            .filter(|it| it.public.stance == opinion.public.stance);
        if alike.clone().count() >= MAX_PER_STANCE || alike.any(|it| it.is_same(opinion)) {
            return false;
        }
        let mut reason = typed_line(&opinion.reason);
        cut(&mut reason, MAX_REASON_BYTES);
        self.opinions.push(Opinion {
            reason,
            ..opinion.clone()
        });
        self.opinions.sort_by_key(|it| (it.public.stance, it.time));
        true
    }

    /// Copies the verdict of a run to the stored opinion.
    pub(super) fn update_verdict(&mut self, of_run: &Opinion) {
        if let Some(stored) = self.opinions.iter_mut().find(|it| it.is_same(of_run)) {
            stored.is_wrong = of_run.is_wrong;
        }
    }

    pub(crate) fn has_opinions(&self) -> bool {
        !self.opinions.is_empty()
    }

    pub(super) fn has_stance(&self, stance: Stance) -> bool {
        self.opinions.iter().any(|it| it.public.stance == stance)
    }

    pub(super) fn opinions_without_reasons(&self) -> Vec<Opinion> {
        let mut opinions = self.opinions.clone();
        for opinion in &mut opinions {
            opinion.reason.clear();
        }
        opinions
    }
}

impl Incident<'_> {
    /// Returns the opinions on all plans with the change of a fix. So a fix that is planned again
    /// keeps them, even if the run is deleted. An objection also covers each fix that includes the
    /// change, and outlasts a join of its incident.
    pub(super) fn opinions_on(&self, record: &FixRecord) -> Vec<Opinion> {
        let mut found = Vec::new();
        for plan in self
            .all_plans
            .iter()
            .filter(|it| it.object.namespace() == self.namespace)
        {
            let (other, is_own) = (&plan.record, plan.record.incident.uid == record.incident.uid);
            let of_runs = self.opinions.iter().filter(|(name, _)| name == plan.object.name());
            let mut opinions = of_runs
                .map(|(_, opinion)| opinion)
                .chain(&other.remarks.opinions)
                .peekable();
            if opinions.peek().is_none() || !(is_own || self.is_recent(other)) {
                continue;
            }
            let fixes = other.fix().zip(record.fix());
            if is_own && (other.proposal.is_same(&record.proposal) || fixes.is_some_and(|(a, b)| a.is_same_change(b))) {
                found.extend(opinions.cloned());
            } else if fixes.is_some_and(|(a, b)| a.shares_change(b)) {
                found.extend(opinions.filter(|it| it.public.stance == Stance::Opposes).cloned());
            }
        }
        found
    }
}
