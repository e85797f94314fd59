//! Words the decisions about incidents and fixes, and names the settings that change them.

use super::workloads::{Row, View};
use crate::{
    fixes::{FixState, NoFix, Observed, incident::Incident},
    incidents::{
        evidence::{redaction, report::resource},
        lifecycle::NoIncident,
        record::{
            impact::Impact,
            origin,
            status::{is_open, outage},
        },
    },
    shares::AnyIncident,
};
use opsdeck_api::{
    Phrase,
    access::Scope,
    phrase,
    why::{NO_SETTING, WhyAnswer, WhyQuestion as Question},
};
use opsdeck_diagnosis::{Cause, Decision, FoldReason, Outcome, Reason, ResourceRef, WithholdReason};
use opsdeck_resources::{Issue, Typed as _};

const ADD_RUNBOOK: &str = "A runbook can add a fix.";

/// Tells which problems an incident stands for, or that another one stands for it. `observed` is
/// None without a current diagnosis.
pub fn joined(issue: &Issue, observed: Option<&Observed>, scope: &Scope) -> Vec<WhyAnswer> {
    if !is_open(issue) && Impact::of(issue).merge.is_some() {
        return vec![Question::PartOf.answer("Another incident, whose cause explains this one.", NO_SETTING)];
    }
    // A later problem of the same object says nothing about this incident.
    if outage(issue).ended_at.is_some() || !origin::is_diagnosed(issue) {
        return Vec::new();
    }
    let (problem, mut answers) = (origin::problem(issue), Vec::new());
    for (member, root, link) in observed.into_iter().flat_map(folds) {
        if root.key() == problem.key() && is_visible(member, scope) {
            let answer = Question::Joined.answer(link_text(link), NO_SETTING);
            answers.push(about(answer, member, issue.namespace()));
        }
    }
    answers
}

/// Names the open incident that stands for a merged one.
pub fn continued_in(root: AnyIncident<'_>) -> WhyAnswer {
    let number = root.number().unwrap_or(root.name());
    let answer = Question::PartOf.answer(
        "The outage is tracked in that incident, which is still open.",
        NO_SETTING,
    );
    answer.about(&format!("{number}: {}", root.description()))
}

/// Returns the incident that stands for a workload, and the answers about the workload itself.
/// `notice` tells why the server opens no incidents, and is empty if it does.
pub fn of_workload<'a>(view: &View<'a>, row: &Row<'_>, notice: &str) -> (Option<AnyIncident<'a>>, Vec<WhyAnswer>) {
    if view.is_stale {
        return (view.incident(row), Vec::new());
    }
    let (own, mut answers) = (&row.member.resource, Vec::new());
    let mut roots: Vec<_> = row.member.problems.iter().map(|problem| &problem.root).collect();
    for (_, root, link) in folds(view.observed).filter(|(member, ..)| *member == own) {
        roots.push(root);
        if is_visible(root, view.scope) {
            answers.push(about(
                Question::PartOf.answer(link_text(link), NO_SETTING),
                root,
                &own.namespace,
            ));
        }
    }
    let has_hidden_root = roots.iter().any(|root| !is_visible(root, view.scope));
    if has_hidden_root && view.incident(row).is_none() {
        answers.push(Question::PartOf.answer("A problem outside your namespaces.", NO_SETTING));
    }
    roots.retain(|root| is_visible(root, view.scope));
    roots.push(own);
    let is_of_root = |incident: &AnyIncident<'_>| {
        let subject = incident.subject();
        (roots.iter()).any(|root| root.key() == (&*subject.kind, &*subject.namespace, &*subject.name))
    };
    let incident = view
        .incident(row)
        .or_else(|| view.incidents.iter().copied().find(is_of_root));
    // A hidden root can have an incident.
    if incident.is_none() && !has_hidden_root {
        answers.extend(no_incident(view.observed, &roots));
        if row.health.needs_attention() && !notice.is_empty() {
            answers.push(Question::NoIncident.answer(notice, ""));
        }
    }
    (incident, answers)
}

/// Returns None if the question does not arise, because a fix is open or has worked.
pub fn no_fix(incident: &Incident<'_>, reason: &NoFix) -> Option<WhyAnswer> {
    let latest = incident.plans().next_back();
    let is_fixed = latest.is_some_and(|plan| plan.record.state() == FixState::Fixed);
    let setting = match reason {
        NoFix::Busy | NoFix::AlreadyOpen | NoFix::NotOpen => return None,
        _ if is_fixed && incident.finding().is_none() => return None,
        NoFix::NoRemedy => {
            let text = missing_remedy(incident).unwrap_or_else(|| reason.phrase());
            return Some(Question::NoFix.answer(text, ADD_RUNBOOK));
        }
        NoFix::NoFinding | NoFix::NoAction | NoFix::NotDiagnosed => ADD_RUNBOOK,
        NoFix::Hold => "Remove the annotation `opsdeck.io/hold` if the object has it, or propose the fix yourself.",
        NoFix::Escalated => "The limit is `spec.aiops.maxRemediationAttempts` of the Instance in `--aiops-instance`.",
        NoFix::Repairing | NoFix::TurnedDown | NoFix::Expired | NoFix::RepeatsRestart | NoFix::SameChange => {
            "No setting changes this, but a person can propose a fix."
        }
        NoFix::TooManyPlans | NoFix::NoDiagnosis | NoFix::Contained | NoFix::OutOfScope => NO_SETTING,
        NoFix::Unreadable(_) => "",
    };
    Some(Question::NoFix.answer(reason.phrase(), setting))
}

fn missing_remedy(incident: &Incident<'_>) -> Option<Phrase> {
    let (finding, decisions) = (incident.finding()?, &incident.observed?.diagnosis.decisions);
    let mut own = decisions
        .iter()
        .filter(|it| it.resource == finding.resource && it.cause == finding.cause);
    own.find(|it| matches!(it.outcome, Outcome::NoRemedy(_))).map(sentence)
}

fn no_incident(observed: &Observed, objects: &[&ResourceRef]) -> Vec<WhyAnswer> {
    let mut answers = Vec::new();
    let mut add = |cause: Cause, text: Phrase, setting: &str| {
        let answer = Question::NoIncident.answer(text, setting);
        answers.push(if cause == Cause::UnknownCause {
            answer
        } else {
            answer.about(cause.name())
        });
    };
    for decision in observed
        .diagnosis
        .decisions
        .iter()
        .filter(|it| objects.contains(&&it.resource))
    {
        let setting = match decision.outcome {
            Outcome::Expected(Reason::SingleRun) => "Set the chart value `incidents.singleRuns`.",
            Outcome::Withheld(WithholdReason::Ignored) => "Remove the annotation `opsdeck.io/ignore`.",
            Outcome::Withheld(WithholdReason::NotSelected) => "Change the chart value `watchNamespaces`.",
            Outcome::Expected(_) | Outcome::Withheld(_) => NO_SETTING,
            Outcome::Folded { .. } | Outcome::NoRemedy(_) => continue,
        };
        add(decision.cause, sentence(decision), setting);
    }
    for skipped in observed.skipped.iter().filter(|it| objects.contains(&&it.resource)) {
        let setting = match skipped.reason {
            NoIncident::StaysClosed => "No setting changes this, but a person can reopen the incident.",
            _ => NO_SETTING,
        };
        add(skipped.cause, skipped.reason.phrase(), setting);
    }
    answers
}

fn sentence(decision: &Decision) -> Phrase {
    let clause = match &decision.outcome {
        Outcome::Folded { root, link } => phrase!("{:tr}, see {root}", link.text()),
        outcome => outcome.to_string().into(),
    };
    clause.into_sentence()
}

/// Returns each object whose problem is part of another object's, with that root and their link.
fn folds(observed: &Observed) -> impl Iterator<Item = (&ResourceRef, &ResourceRef, FoldReason)> {
    observed
        .diagnosis
        .decisions
        .iter()
        .filter_map(|decision| match &decision.outcome {
            Outcome::Folded { root, link } if *root != decision.resource => Some((&decision.resource, root, *link)),
            _ => None,
        })
}

/// Returns a sentence that fits both ends of a link, and any number of members.
pub fn link_text(link: FoldReason) -> &'static str {
    match link {
        FoldReason::DeeperCause => "One problem causes the other.",
        FoldReason::Dependency | FoldReason::Affected => "The failure spreads to its dependents.",
        FoldReason::NamedInError => "The errors name the server that fails.",
        FoldReason::FailedTogether => "Workloads that use the same dependency began to fail together.",
        FoldReason::SameChange => "The failures follow the same change.",
        FoldReason::SameError => "The failures have the same error.",
        FoldReason::SameLoad => "The same load keeps the autoscaler at its maximum.",
    }
}

fn about(answer: WhyAnswer, object: &ResourceRef, home: &str) -> WhyAnswer {
    answer.about(&resource(object).label(home))
}

fn is_visible(object: &ResourceRef, scope: &Scope) -> bool {
    redaction::contains(scope, &object.kind, &object.namespace, &object.name)
}
