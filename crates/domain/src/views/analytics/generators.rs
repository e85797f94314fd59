//! Helpers for the tests of reports. The generators give objects with equal names in two
//! namespaces, and times around noon of 2026-09-23.

use super::Scope;
use jiff::{SignedDuration, Timestamp, ToSpan as _};
use opsdeck_resources::{ActionType, Issue, IssueState, PlanState, RemediationPlan, Severity, Typed};
use opsdeck_testkit::fixtures::{Fixture, action, incident, noon, plan};
use proptest::prelude::*;

const NAMESPACES: [&str; 2] = ["shop", "edge"];

pub(super) fn all<K>(fixtures: &[Fixture<K>]) -> impl Iterator<Item = &K> {
    fixtures.iter().map(|fixture| &**fixture)
}

pub(super) fn find<'a, K: Typed>(fixtures: &'a [Fixture<K>], namespace: &str, name: &str) -> Option<&'a K> {
    all(fixtures).find(|object| object.namespace() == namespace && object.name() == name)
}

pub(super) fn within(namespaces: &[&str]) -> Scope {
    Scope {
        namespaces: namespaces.iter().map(|name| (*name).to_owned()).collect(),
        ..Scope::default()
    }
}

pub(super) fn between(from: Option<Timestamp>, to: Option<Timestamp>) -> Scope {
    Scope {
        from,
        to,
        ..Scope::default()
    }
}

/// Places objects with the same name in both namespaces.
fn place<K: opsdeck_testkit::fixtures::Meta>(object: Fixture<K>, index: usize, prefix: &str) -> Fixture<K> {
    object
        .named(&format!("{prefix}-{}", index / 2))
        .in_namespace(NAMESPACES[index % 2])
}

/// Returns times from 20 days before noon to one day after.
fn times() -> impl Strategy<Value = Timestamp> {
    (-480..24i64, prop::sample::select(vec![0, 0, 1, 1800]))
        .prop_map(|(hours, seconds)| noon() + hours.hours() + seconds.seconds())
}

fn durations() -> impl Strategy<Value = Option<SignedDuration>> {
    prop::option::of((-60..7200i64).prop_map(SignedDuration::from_secs))
}

pub(super) fn incidents() -> impl Strategy<Value = Vec<Fixture<Issue>>> {
    let row = (
        times(),
        prop::sample::select(vec!["critical", "high", "low", "odd"]),
        prop::sample::select(vec!["", "Detected", "Resolved", "Escalated", "Failed"]),
        (durations(), durations()),
        prop::sample::select(vec![
            ("Deployment", "checkout"),
            ("Deployment", "cart"),
            ("Service", "cart"),
        ]),
        prop::sample::select(vec!["", "response", "resolution", "response,resolution"]),
        (0..4i32, prop::bool::weighted(0.2)),
    );
    prop::collection::vec(row, 0..12).prop_map(|rows| {
        (rows.into_iter().enumerate())
            .map(
                |(
                    index,
                    (created, severity, state, (detected, resolved), (kind, name), violated, (attempts, chaos)),
                )| {
                    let issue = place(incident(), index, "incident").created(&created.to_string());
                    let issue = issue
                        .severity(Severity::from(severity))
                        .state(IssueState::from(state))
                        .on(kind, name);
                    let issue = issue.with(|issue| {
                        issue.spec.resource.namespace = NAMESPACES[index % 2].into();
                        let status = issue.status.get_or_insert_default();
                        status.detected_at = detected.map(|duration| created + duration);
                        status.resolved_at = resolved.map(|duration| created + duration);
                        status.remediation_attempts = attempts;
                    });
                    let issue = if chaos {
                        issue.raised_by_experiment("kill")
                    } else {
                        issue
                    };
                    if violated.is_empty() {
                        issue
                    } else {
                        issue.annotated("platform.chatcli.io/sla-violated", violated)
                    }
                },
            )
            .collect()
    })
}

/// Generates plans for the incidents above, and for missing rows.
pub(super) fn plans() -> impl Strategy<Value = Vec<Fixture<RemediationPlan>>> {
    let row = (
        times(),
        0..6usize,
        prop::sample::select(vec!["", "Executing", "Completed", "Failed", "RolledBack"]),
        durations(),
        prop::sample::subsequence(vec![ActionType::ScaleDeployment, ActionType::DeletePod], 0..=2),
        any::<bool>(),
    );
    prop::collection::vec(row, 0..12).prop_map(|rows| {
        (rows.into_iter().enumerate())
            .map(|(index, (created, target, state, took, actions, agentic))| {
                let plan = place(plan(), index, "plan").created(&created.to_string());
                let plan = plan
                    .for_incident(&format!("incident-{target}"))
                    .state(PlanState::from(state));
                plan.with(|plan| {
                    plan.spec.actions = actions
                        .into_iter()
                        .map(|action_type| action(action_type, &[]))
                        .collect();
                    plan.spec.agentic_mode = agentic;
                    let status = plan.status.get_or_insert_default();
                    status.started_at = took.map(|_| created);
                    status.completed_at = took.map(|duration| created + duration);
                })
            })
            .collect()
    })
}

pub(super) fn scopes() -> impl Strategy<Value = Scope> {
    let namespaces = prop::sample::subsequence(vec!["shop", "edge", "nowhere"], 0..=3);
    (namespaces, prop::option::of(times()), prop::option::of(times())).prop_map(|(namespaces, from, to)| Scope {
        namespaces: namespaces.into_iter().map(str::to_owned).collect(),
        from,
        to,
        ..Scope::default()
    })
}

/// `issue` finds an incident by its namespace and name.
pub(super) fn reported<'a>(
    plan: &'a RemediationPlan,
    issue: impl Fn(&str, &str) -> Option<&'a Issue>,
) -> super::ReportedPlan<'a> {
    let namespace = plan.namespace();
    super::ReportedPlan::new(plan, issue(namespace, &plan.spec.issue_ref.name))
}
