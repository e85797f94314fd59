//! The counts of fixes and requests on the page Analytics.

use super::{applied, approved, fix, record, stored, with_incident};
use opsdeck_domain::{
    fixes::{FixRecord, FixState, Origin, Plan, mirror, signature::Signer},
    views::analytics::{ComplianceObjects, Period, Scope, compliance, fix_stats},
};
use opsdeck_remediation::Risk;
use opsdeck_resources::{RemediationPlan, Verb};
use opsdeck_testkit::fixtures::noon;
use serde_json::json;

/// Returns the object of a fix with its record and status.
fn object(plan: &Plan) -> RemediationPlan {
    let mut object = json!(plan.object);
    for change in [
        Signer::new(b"key").store(&plan.object, &plan.record).unwrap(),
        mirror::plan_write(plan).unwrap(),
    ] {
        if let Verb::Patch(patch) | Verb::PatchStatus(patch) = change.verb {
            json_patch::merge(&mut object, &patch);
        }
    }
    object["status"]["startedAt"] = json!(noon());
    serde_json::from_value(object).unwrap()
}

#[test]
fn only_ended_fixes_count() {
    let mut undo = record(Origin::Rules);
    undo.proposal.undoes = Some("first".into());
    let fixes =
        [FixState::Fixed, FixState::Failed, FixState::Verifying].map(|it| applied(record(Origin::Rules), it, 1));
    let plans = Vec::from_iter(fixes.iter().chain([&applied(undo, FixState::Fixed, 1)]).map(object));
    let stats = fix_stats(&plans, &Scope::default());
    assert_eq!(
        Vec::from_iter(stats.iter().map(|it| (it.total, it.successful))),
        [(2, 1)]
    );
}

#[test]
fn withdrawn_request_is_counted_apart() {
    let mut record = FixRecord::clone(&with_incident(&[], |incident| approved(fix(Risk::Low), &incident)).record);
    record.end(FixState::Withdrawn, "", noon());
    let (plan, scope) = (stored(record, 1), Scope::default());
    let (object, mut request) = (object(&plan), mirror::request(&plan).unwrap());
    request.metadata.clone_from(&object.metadata);
    let objects = ComplianceObjects {
        issues: Vec::<&opsdeck_resources::Issue>::new(),
        plans: [&object],
        approvals: [&request],
        events: Vec::<&opsdeck_resources::AuditEvent>::new(),
        slas: [],
    };
    let counts = compliance(objects, &scope, &Period::of(&scope, 7, noon())).approval_metrics;
    assert_eq!((counts.expired, counts.withdrawn), (1, Some(1)));
}
