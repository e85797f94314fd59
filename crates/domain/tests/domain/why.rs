//! The answers about joined problems and missing incidents.

use opsdeck_api::{
    access::Scope,
    why::{NO_SETTING, Why, WhyAnswer, WhyQuestion},
};
use opsdeck_diagnosis::{
    Cause, Cluster, Decision, Diagnosis, FoldReason, Outcome, Reason, ResourceRef, WithholdReason,
};
use opsdeck_domain::{
    fixes::Observed,
    incidents::{
        lifecycle::{NoIncident, SkippedFinding},
        record::origin,
    },
    notifications::silences::Silences,
    views::{why, workloads::View},
};
use opsdeck_resources::{IssueState, issue::CAUSE_LABEL};
use opsdeck_testkit::fixtures::{self, noon};
use serde_json::json;

fn cart() -> ResourceRef {
    ResourceRef::new("Deployment", "shop", "cart")
}

fn team() -> Scope {
    Scope::Namespaces(vec!["shop".into()])
}

fn observed(outcomes: impl IntoIterator<Item = (ResourceRef, Outcome)>) -> Observed {
    let (mut cluster, mut diagnosis) = (Cluster::default(), Diagnosis::default());
    let deployment =
        json!({"metadata": {"namespace": "shop", "name": "cart"}, "spec": {"selector": {}, "template": {}}});
    cluster.add("Deployment", vec![deployment]).unwrap();
    for (resource, outcome) in outcomes {
        diagnosis.decisions.push(Decision {
            resource,
            cause: Cause::ApplicationCrash,
            outcome,
        });
    }
    Observed::new(cluster, diagnosis, Vec::new(), noon())
}

fn of_cart(observed: &Observed, scope: &Scope) -> Vec<WhyAnswer> {
    let view = View {
        observed,
        scope,
        silences: Silences::NONE,
        incidents: Vec::new(),
        is_stale: false,
        now: noon(),
    };
    why::of_workload(&view, &view.workloads()[0], "").1
}

fn folded(root: ResourceRef) -> Outcome {
    Outcome::Folded {
        root,
        link: FoldReason::Dependency,
    }
}

#[test]
fn problem_without_incident_names_its_setting() {
    for (outcome, setting) in [
        (Outcome::Withheld(WithholdReason::Ignored), "opsdeck.io/ignore"),
        (Outcome::Expected(Reason::SingleRun), "incidents.singleRuns"),
        (Outcome::Withheld(WithholdReason::Unsettled), NO_SETTING),
    ] {
        let [answer] = of_cart(&observed([(cart(), outcome)]), &team()).try_into().unwrap();
        assert_eq!(answer.question, WhyQuestion::NoIncident);
        assert!(answer.setting.contains(setting), "{answer:?}");
    }
}

#[test]
fn closed_incident_explains_failing_workload() {
    let mut observed = observed([]);
    assert_eq!(of_cart(&observed, &team()), []);
    observed.skipped.push(SkippedFinding {
        resource: cart(),
        cause: Cause::ApplicationCrash,
        reason: NoIncident::StaysClosed,
    });
    assert!(of_cart(&observed, &team())[0].setting.contains("reopen"));
}

#[test]
fn foreign_root_is_not_named() {
    let observed = observed([(cart(), folded(ResourceRef::new("Service", "bank", "vault")))]);
    assert_eq!(of_cart(&observed, &Scope::Cluster)[0].subjects, ["Service bank/vault"]);
    let hidden = WhyQuestion::PartOf.answer("A problem outside your namespaces.", NO_SETTING);
    assert_eq!(of_cart(&observed, &team()), [hidden]);
}

#[test]
fn open_incident_counts_only_visible_members() {
    let issue = |state| {
        let managed = fixtures::incident().labelled("app.kubernetes.io/managed-by", "opsdeck");
        managed.labelled(CAUSE_LABEL, "OutOfMemory").state(state)
    };
    let open = issue(IssueState::Detected);
    let foreign = (0..49).map(|number| ResourceRef::new("Deployment", "bank", &format!("api-{number}")));
    let observed = observed(
        foreign
            .chain([cart()])
            .map(|member| (member, folded(origin::problem(&open)))),
    );
    for (scope, counts) in [(Scope::Cluster, (3, 47)), (team(), (1, 0))] {
        let all: Why = why::joined(&open, Some(&observed), &scope).into_iter().collect();
        let [answer] = all.answers.try_into().unwrap();
        assert_eq!((answer.subjects.len(), answer.more_subjects), counts);
    }
    assert_eq!(why::joined(&issue(IssueState::Resolved), Some(&observed), &team()), []);
}
