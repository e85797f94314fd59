//! Lets the new error of a callee lead a problem that is named by the error of its caller.
//!
//! A caller knows only how its call has ended. The advice for that error is a guess at the reason,
//! which the callee can know.

use std::collections::BTreeSet;

use opsdeck_api::{clue::ClueReason, phrase};

use super::Suspects;
use crate::{
    changes::{Blame, topics::Topic},
    clues::{Clues, logs::is_failed_call},
    facts::{Index, PodContext, pod::containers},
    graph::errors::logged_line,
    logs::{servers::has_address, words::informative},
    model::{Cause, Evidence, Fix, ResourceRef, Symptom, clue::Clue},
    rules::logs::{command, places},
};

/// With fewer words of its own, a line only repeats the error of the caller.
const MIN_FURTHER_WORDS: usize = 3;

/// Puts the reason of a callee first in the evidence and the clues, and drops the rule's advice.
pub(crate) fn lead_with_reason(index: &Index<'_>, symptom: &mut Symptom, clues: &mut Clues, suspects: &Suspects) {
    let has_remedy = symptom.fix.as_ref().is_some_and(|fix| !fix.remedies.is_empty());
    if has_remedy || suspects.blame() == Some(Blame::Evidence) {
        return;
    }
    let Some(error) = error_of_call(symptom) else { return };
    let Some(position) = clues.best.iter().position(|clue| gives_reason(clue, error)) else {
        return;
    };
    let clue = &clues.best[position];
    let Some(callee) = author(index, clue) else { return };
    let is_other_server = |named: &ResourceRef| !index.with_backends(named).contains(&callee.workload.resource);
    if symptom.blames.as_ref().is_some_and(is_other_server) {
        return;
    }
    let mut all = containers(callee.pod);
    let Some(container) = all.find(|it| Some(&it.status.name) == clue.container.as_ref()) else {
        return;
    };

    let evidence = Evidence::log(clue.object.clone(), clue.text.clone()).in_container(&container.status.name);
    symptom
        .evidence
        .insert(0, evidence.named(clue.source.clone()).at(clue.first_time));
    let sentence = phrase!("It calls {}, whose log has a new message.", callee.workload.resource);
    symptom.detail = phrase!("{} {sentence}", symptom.detail.trim_end());
    symptom.fix = Some(Fix {
        rules_out_rollback: symptom.rules_out_rollback(),
        ..Fix::new(places(&callee, &container, &clue.text)).command(command(&container))
    });
    symptom.is_led_by_callee = true;
    clues.best[..=position].rotate_right(1);
}

/// Returns the line on which a symptom rests, if a server can have caused that error.
fn error_of_call(symptom: &Symptom) -> Option<&str> {
    if symptom.cause == Cause::TeamRuleMatched || !symptom.evidence.first()?.is_from_log() {
        return None;
    }
    let line = logged_line(symptom)?;
    let is_of_call = matches!(
        Topic::of_line(line),
        Some(Topic::Tls | Topic::Login | Topic::Delay | Topic::LostConnection)
    );
    (is_of_call || is_failed_call(line) || symptom.blames.is_some()).then_some(line)
}

fn gives_reason(clue: &Clue, error: &str) -> bool {
    let has = |reason| clue.reasons.contains(&reason);
    let is_new = has(ClueReason::NotInEarlierLog) || has(ClueReason::NotInHealthyPods);
    if !(has(ClueReason::OfCallee) && has(ClueReason::Specific) && is_new) {
        return false;
    }
    // A server also notes each call that fails, with the address of its client.
    let is_same_topic = Topic::of_line(error).is_some_and(|topic| Topic::of_line(&clue.text) == Some(topic));
    if is_same_topic && has_address(&clue.text) && clue.text.lines().count() == 1 {
        return false;
    }
    let known: BTreeSet<String> = informative(error).collect();
    informative(&clue.text).filter(|word| !known.contains(word)).count() >= MIN_FURTHER_WORDS
}

fn author<'i, 'a>(index: &'i Index<'a>, clue: &Clue) -> Option<PodContext<'i, 'a>> {
    index.workloads_in(&clue.object.namespace).find_map(|workload| {
        let pod = workload
            .pods
            .iter()
            .copied()
            .find(|pod| ResourceRef::of(*pod) == clue.object)?;
        Some(PodContext { index, workload, pod })
    })
}
