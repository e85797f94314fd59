//! Finds the stamps of a pipeline: fields that change with every deploy, such as a build number.

use std::collections::BTreeSet;

use opsdeck_fields::FieldPath;

use super::timeline::Timeline;
use crate::{
    facts::{Workload, revisions::Revision},
    model::Change,
};

/// A team can change one variable with two releases in a row on purpose.
const MIN_RELEASES_OF_VARIABLE: usize = 2;

#[derive(Debug, Default)]
pub(crate) struct Stamps(BTreeSet<FieldPath>);

impl Stamps {
    /// Compares the releases before the present revision. `revisions` are newest first.
    pub(crate) fn of<'a>(workload: &Workload<'a>, revisions: &[Revision<'a>]) -> Self {
        let timeline = Timeline::new(workload, revisions);
        let templates: Vec<_> = revisions.iter().skip(1).map_while(Revision::template).collect();
        let steps = templates.windows(2).map(|pair| timeline.diff(&pair[1], &pair[0]));
        let releases: Vec<_> = steps.filter(|step| step.iter().any(Change::is_of_image)).collect();
        let is_stamp = |change: &&Change| {
            let is_variable = change.field.key_after("env").is_some() && releases.len() >= MIN_RELEASES_OF_VARIABLE;
            (change.is_of_template_metadata() || is_variable)
                && releases
                    .iter()
                    .all(|step| step.iter().any(|it| it.field == change.field))
        };
        let latest = releases.first().into_iter().flatten();
        Self(latest.filter(is_stamp).map(|it| it.field.clone()).collect())
    }

    pub(crate) fn mark(&self, changes: &mut [Change]) {
        let releases: Vec<_> = changes.iter().filter(|it| it.is_of_image()).map(|it| it.time).collect();
        for change in changes {
            // A variable that changes without an image has been edited on purpose.
            let is_by_pipeline = change.is_of_template_metadata() || releases.contains(&change.time);
            change.is_stamp = is_by_pipeline && self.0.contains(&change.field);
        }
    }
}
