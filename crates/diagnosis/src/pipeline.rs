//! Runs the stages. The submodules have what a caller reads before a run, and keeps after it.

mod past;
pub(crate) mod recoveries;
pub(crate) mod scope;
pub(crate) mod screen;
pub(crate) mod targets;
pub(crate) mod wanted_logs;

use jiff::Timestamp;

use crate::{
    clues, expected,
    facts::{Cluster, Index},
    remedies,
    report::{Diagnosis, Report},
    roots,
    rules::{self, Checked},
    suspects::{self, Candidates},
};

/// Returns the problems of a cluster at the time `now`.
pub fn diagnose(cluster: &Cluster, now: Timestamp) -> Diagnosis {
    let index = &Index::new(cluster, now);
    let mut decisions = Vec::new();

    let Checked { symptoms, starting } = rules::check(index);
    let assessed = expected::assess(index, symptoms, &mut decisions);
    let (roots, clients) = roots::find(index, assessed, &mut decisions);

    let candidates = Candidates::new(index, &roots);
    let mut report = Report::new(index, decisions, clients);
    for mut root in roots {
        let mut clues = clues::collect(index, &root);
        let suspects = suspects::search(index, &candidates, &root);
        suspects::callee::lead_with_reason(index, &mut root.symptom, &mut clues, &suspects);
        let remedies = remedies::choose(index, &root, &suspects);
        report.add(root, clues, suspects, remedies);
    }
    report.finish(starting)
}
