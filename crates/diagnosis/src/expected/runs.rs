//! Single runs, such as those of CI. Whoever has started one reads its result.

use crate::{
    facts::{
        Index,
        metadata::{HOOK_ANNOTATIONS, annotation},
        pod::runs_to_completion,
    },
    graph::Relation,
    model::{Cause, Expectation, Reason, Symptom},
};

pub(super) fn single_run(index: &Index<'_>, symptom: &Symptom) -> Option<Expectation> {
    let run = index.workload(&symptom.resource)?;
    let is_single = match run.resource.kind.as_str() {
        "Job" => true,
        "Pod" => {
            run.services.is_empty()
                && run
                    .pods
                    .iter()
                    .all(|pod| runs_to_completion(pod) || symptom.cause == Cause::PodFailed)
        }
        _ => false,
    };
    let hooks = HOOK_ANNOTATIONS.iter().filter_map(|key| annotation(run.metadata?, key));
    let blocks_release = (hooks.flat_map(|phases| phases.split(','))).any(|phase| !phase.trim().starts_with("test"));
    let is_needed = || blocks_release || !index.users(&run.resource, Relation::WaitsFor).is_empty();
    (is_single && symptom.cause != Cause::DeletionStuck && !is_needed()).then_some(Expectation {
        reason: Reason::SingleRun,
        until: None,
    })
}
