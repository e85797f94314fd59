//! Finds the stamps of a pipeline: fields that change with every deploy, such as a build number.

use std::collections::BTreeSet;

use opsdeck_fields::FieldPath;

use super::timeline::Timeline;
use crate::{
    facts::{Workload, revisions::Revision},
    model::Change,
};

/// A team can change one setting with two releases in a row on purpose.
const MIN_RELEASES_OF_SETTING: usize = 2;

#[derive(Debug, Default)]
pub(crate) struct Stamps {
    fields: BTreeSet<FieldPath>,
    /// The number of releases that have changed the fields.
    releases: usize,
}

impl Stamps {
    /// Compares the releases before the present revision. `revisions` are newest first.
    pub(crate) fn of<'a>(workload: &Workload<'a>, revisions: &[Revision<'a>]) -> Self {
        let timeline = Timeline::new(workload, revisions);
        let templates: Vec<_> = revisions.iter().skip(1).map_while(Revision::template).collect();
        let steps = templates.windows(2).map(|pair| timeline.diff(&pair[1], &pair[0]));
        let releases: Vec<_> = steps.filter(|step| step.iter().any(Change::is_of_image)).collect();
        let is_stamp = |change: &&Change| {
            let is_variable = change.field.key_after("env").is_some() && releases.len() >= MIN_RELEASES_OF_SETTING;
            (change.is_of_template_metadata() || is_variable)
                && releases
                    .iter()
                    .all(|step| step.iter().any(|it| it.field == change.field))
        };
        let latest = releases.first().into_iter().flatten();
        Self {
            fields: latest.filter(is_stamp).map(|it| it.field.clone()).collect(),
            releases: releases.len(),
        }
    }

    pub(crate) fn mark(&self, changes: &mut [Change]) {
        let releases: Vec<_> = changes.iter().filter(|it| it.is_of_image()).map(|it| it.time).collect();
        for change in changes {
            // A variable that changes without an image has been edited on purpose.
            // So has an annotation, unless it has been a stamp for some releases.
            let is_rebuild = change.is_of_template_metadata() && self.releases >= MIN_RELEASES_OF_SETTING;
            let is_by_pipeline = is_rebuild || releases.contains(&change.time);
            change.is_stamp = is_by_pipeline && self.fields.contains(&change.field);
        }
    }
}
