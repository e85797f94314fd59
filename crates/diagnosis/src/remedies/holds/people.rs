//! The annotation that pins an object, and plain prohibitions.

use opsdeck_api::{Phrase, phrase};

use super::{Review, effect::Effect};
use crate::{
    facts::{
        Workload,
        pod::{has_restarted, is_active, phase},
        pod_context::needs_check,
    },
    logs::prohibitions::{Act, forbidden_by},
    model::note::Note,
    remedies::{remarks::notes::is_hold, surroundings::Surroundings},
};

impl Review<'_, '_> {
    pub(super) fn prohibition(&self, effect: &Effect<'_, '_>, around: &Surroundings<'_, '_>) -> Option<Phrase> {
        let is_done = |act: Act| match act {
            Act::Undo => !around.undone.is_empty(),
            Act::Start => effect.starts,
            // A pod that crashes is restarted anyway.
            Act::Restart => effect.restarted.iter().any(|it| self.runs(it)),
        };
        let forbids = |note: &Note| forbidden_by(note.text.real_value()).into_iter().any(is_done);
        // A note on a database, or for the whole namespace, can be about anything else.
        let is_about_fix = |note: &Note| {
            let is_other_workload =
                self.index.workload(&note.object).is_some() && !around.fix.objects.contains(&note.object);
            (around.related.contains(&note.object) && !is_other_workload) || around.is_named_in(note.text.real_value())
        };
        let standing = around
            .standing_notes()
            .into_iter()
            .find(|it| is_hold(it) || forbids(it));
        let note = standing.or_else(|| {
            around
                .new_notes()
                .into_iter()
                .find(|it| forbids(it) && is_about_fix(it))
        })?;

        let (object, place) = (effect.remedy.resource(), &note.object);
        if object.kind != "Node" && object.namespace != self.namespace {
            return Some(phrase!(
                "Opsdeck does not propose to change {object}, because a note forbids it."
            ));
        }
        if around.is_restricted(&note) {
            return Some(phrase!(
                "Opsdeck does not propose to change {object}, because a text in {place} forbids it."
            ));
        }
        let text = around.quote(&object.namespace, &around.masked(&note));
        if is_hold(&note) {
            return Some(phrase!(
                "Opsdeck does not propose this fix, because {place} has the annotation opsdeck.io/hold: “{text}”."
            ));
        }
        Some(phrase!(
            "Opsdeck does not propose to change {object}, because a note says: “{text}”."
        ))
    }

    /// Returns whether no pod crashes or waits for its start.
    fn runs(&self, workload: &Workload<'_>) -> bool {
        let mut pods = workload.pods.iter().filter(|pod| is_active(pod));
        pods.all(|pod| phase(pod) == "Running" && !(has_restarted(pod) && needs_check(self.index, pod)))
    }
}
