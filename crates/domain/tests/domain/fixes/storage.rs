//! The record in its plan: encrypted values, size, and the records of other releases.

use super::{approved, fix, mira, record, stored, with_incident};
use hmac::{Hmac, KeyInit as _, Mac as _};
use opsdeck_domain::fixes::{
    Execution, FixRecord, FixState, Origin, StepKind, mirror,
    signature::{self, Signer},
    view, waiting,
};
use opsdeck_domain::storage::stored::keys::FIX;
use opsdeck_domain::views::analytics::{Scope, runbook_stats};
use opsdeck_remediation::{DiffLine, FieldChange, LineChange, PreparedFix, Request, Risk, fields};
use opsdeck_resources::{ActionType, RemediationPlan, Typed as _, Verb};
use opsdeck_testkit::fixtures::{self, action, noon};
use serde_json::{Value, json};
use sha2::Sha256;

const SIGNATURE: &str = "opsdeck.io/fix-signature";

pub(super) fn signer() -> Signer {
    Signer::new(b"one")
}

/// Returns the signature of the last release without encryption.
fn released_signature(plan: &RemediationPlan, json: &str) -> String {
    let signed = format!("{}\na\n{}\n{json}", plan.address(), plan.metadata.generation.unwrap());
    let mac = Hmac::<Sha256>::new_from_slice(b"one").unwrap();
    hex::encode(mac.chain_update(signed).finalize().into_bytes())
}

pub(super) fn signed(record: &Value) -> RemediationPlan {
    let (mut plan, json) = (RemediationPlan::clone(&fixtures::plan()), record.to_string());
    (plan.metadata.uid, plan.metadata.generation) = (Some("a".into()), Some(4));
    let signature = released_signature(&plan, &json);
    plan.metadata.annotations = Some([(FIX.into(), json), (SIGNATURE.into(), signature)].into());
    plan
}

pub(super) fn written(plan: &RemediationPlan, record: &FixRecord) -> RemediationPlan {
    let Verb::Patch(patch) = signer().store(plan, record).unwrap().verb else {
        panic!("not a patch");
    };
    let mut object = json!(plan);
    json_patch::merge(&mut object, &patch);
    object["metadata"]["generation"] = (plan.metadata.generation.unwrap() + 1).into();
    serde_json::from_value(object).unwrap()
}

/// Returns a fix that replaces the variables of a container, with the values in its diff.
fn change_of_variables(from: (&str, &str), to: (&str, &str)) -> PreparedFix {
    let [old, new] = [from, to].map(|(name, value)| json!([{"name": name, "value": value}]));
    let change = FieldChange {
        path: fields::keys("spec.env"),
        from: Some(old),
        to: Some(new),
    };
    let line = |change, (name, value): (&str, &str)| DiffLine {
        change,
        text: format!("{name}: {value}"),
    };
    let mut fix = fix(Risk::Low);
    fix.operations[0].request = Request::Patch { fields: vec![change] };
    fix.operations[0].diff = vec![line(LineChange::Removed, from), line(LineChange::Added, to)];
    fix.commands = vec![format!("kubectl set env {}={}", to.0, to.1)];
    fix.undo_commands = vec![format!("kubectl set env {}={}", from.0, from.1)];
    fix
}

#[test]
fn released_values_are_encrypted_and_kept() {
    with_incident(&[], |incident| {
        let rename = change_of_variables(("DB_PASSWORD", "swordfish"), ("NOTE", "swordfish"));
        let waiting = FixRecord::clone(&approved(rename.clone(), &incident).record);
        let mut ended = waiting.clone();
        fixtures::force_state(&mut ended, FixState::Refused);
        ended.end(
            FixState::Refused,
            r#"patch: Invalid value: "{\"a\":\"tunafish\"}": no"#,
            noon(),
        );
        for (record, next) in [(waiting, FixState::Applying), (ended, FixState::Refused)] {
            let released = signed(&json!(record));
            let read = signer().verify(&released).unwrap();
            assert!(read.needs_rewrite);
            let object = written(&released, &read);
            let plan = stored(signer().verify(&object).unwrap(), 1);
            assert!(!plan.record.needs_rewrite);
            assert_eq!(plan.record.fix().unwrap().operations, rename.operations);
            assert!(plan.record.has_ended() || waiting::next(&plan, &incident).state() == next);
            let shown = json!([object, view::fix(&plan, &mira()), mirror::request(&plan)]);
            let all = format!(
                "{shown} {:?} {:?}",
                mirror::audit_events(&plan),
                mirror::plan_write(&plan)
            );
            assert!(!all.contains("swordfish") && !all.contains("tunafish"), "{all}");
            assert_eq!(signature::unverified(&object).unwrap().state(), record.state());
            // That release would apply the outline.
            let accepted = released_signature(&object, object.annotation(FIX).unwrap());
            assert_ne!(object.annotation(SIGNATURE).unwrap(), accepted);
        }
    });
}

#[test]
fn proposal_is_encrypted_before_dry_run() {
    let mut proposal = record(Origin::Rules);
    let params = [("field", "spec.env[NOTE]"), ("value", "swordfish")];
    proposal.proposal.actions = vec![action(ActionType::RevertField, &params)];
    let plan = written(&signed(&json!(record(Origin::Rules))), &proposal);
    assert!(!json!(plan).to_string().contains("swordfish"));
    assert_eq!(signer().verify(&plan), Some(proposal));
}

#[test]
fn record_without_values_keeps_released_format() {
    let record = record(Origin::Rules);
    let mut later = json!(record);
    later["ofLaterRelease"] = 1.into();
    let plan = written(&signed(&later), &record);
    let json = plan.annotation(FIX).unwrap();
    assert_eq!(serde_json::from_str::<Value>(json).unwrap(), later);
    assert_eq!(plan.annotation(SIGNATURE).unwrap(), released_signature(&plan, json));
}

#[test]
fn unreadable_record_is_not_overwritten() {
    let record = record(Origin::Rules);
    for (member, value) in [("state", json!("Paused")), ("recordVersion", json!(2))] {
        let mut later = json!(record);
        later[member] = value;
        let mut plan = signed(&later);
        assert!(signer().read(&plan).is_err() && signer().store(&plan, &record).is_err());
        plan.metadata.generation = Some(5);
        assert_eq!(signer().read(&plan), Ok(None));
    }
}

#[test]
fn largest_fix_has_room_for_undo() {
    with_incident(&[], |incident| {
        let [old, new] = ["a", "b"].map(|letter| letter.repeat(15_000));
        let change = change_of_variables(("TEXT", &old), ("TEXT", &new));
        let undo = change_of_variables(("TEXT", &new), ("TEXT", &old));
        let mut record = FixRecord::clone(&approved(change.clone(), &incident).record);
        for _ in 0..20 {
            let vote = record.log(StepKind::Voted, "", noon());
            vote.details.insert("reason".into(), "🧊".repeat(4096));
        }
        fixtures::force_state(&mut record, FixState::Applying);
        record.finish_operation(None, noon());
        fixtures::force_state(&mut record, FixState::Undoing);
        record.set_state(FixState::Undoing, "x".repeat(300_000));
        record.undo = Some(Execution::new(undo.clone()));
        let plan = written(&signed(&json!(super::record(Origin::Rules))), &record);
        assert!(plan.annotation(FIX).unwrap().len() < 255 * 1024);
        let read = signer().verify(&plan).unwrap();
        assert_eq!(read.fix().unwrap().operations, change.operations);
        assert_eq!(read.next_operation(), undo.operations.first());
    });
}

#[test]
fn oversized_hand_made_plan_is_refused() {
    with_incident(&[], |incident| {
        let mut plan = RemediationPlan::clone(&fixtures::plan());
        (plan.status, plan.spec.strategy) = (None, "x".repeat(300_000));
        (plan.metadata.uid, plan.metadata.generation) = (Some("a".into()), Some(1));
        plan.spec.actions = vec![action(ActionType::RestartDeployment, &[("note", &plan.spec.strategy)])];
        let adopted = written(&plan, &incident.adopt(&plan).unwrap());
        assert_eq!(signer().verify(&adopted).unwrap().state(), FixState::Refused);
    });
}

#[test]
fn hand_made_plan_reads_no_config_map() {
    with_incident(&[], |incident| {
        let mut record = record(Origin::Manifest);
        record.proposal.actions = vec![action(ActionType::ReplaceCronJobTemplate, &[("configmap", "app")])];
        let refusal = opsdeck_remediation::Refusal::new("unknown field \"swordfish\"");
        let refused = waiting::prepared(&record, Err(refusal), "a".into(), &incident);
        assert!(!json!(refused).to_string().contains("swordfish"));
    });
}

#[test]
fn outside_fix_is_kept_from_tenant() {
    for (kind, namespace) in [("ConfigMap", "kube-system"), ("Namespace", "")] {
        let mut outside = record(Origin::Rules);
        outside.proposal.target = opsdeck_diagnosis::ResourceRef::new(kind, namespace, "shop");
        outside.proposal.actions = vec![action(
            ActionType::RevertField,
            &[("field", "data.a"), ("value", "swordfish")],
        )];
        outside.alternatives = vec![outside.proposal.clone()];
        with_incident(&[], |incident| {
            let mut prepared = waiting::prepared(&outside, Ok(fix(Risk::Low)), "a".into(), &incident);
            assert!(!prepared.approval.as_ref().unwrap().terms.allows_automatic);
            let plan = written(&signed(&json!(record(Origin::Rules))), &prepared);
            assert!(!json!(plan).to_string().contains("swordfish"));
            assert_eq!(signature::unverified(&plan).unwrap().visibility().as_key(), "");
            assert_eq!(signer().verify(&plan).as_ref(), Some(&prepared));
            assert!(incident.is_in_scope(&prepared.proposal));
            prepared.proposal.origin = Origin::Person(mira());
            assert!(!incident.is_in_scope(&prepared.proposal));
        });
    }
}

#[test]
fn reason_of_person_names_no_runbook() {
    for (steps_of, reason, expected) in [
        (Some("restart"), "It has helped before.", &["restart"][..]),
        (None, "Steps of the runbook restart.", &["restart"]),
        (None, "Unlike the runbook 'restart', this keeps the pods.", &[]),
    ] {
        let mut record = record(Origin::Person(mira()));
        (record.proposal.steps_of, record.proposal.reason) = (steps_of.map(Into::into), reason.into());
        let mut plan = written(&signed(&json!(record)), &record);
        plan.status = serde_json::from_value(json!({"state": "Completed", "startedAt": noon()})).unwrap();
        let stats = runbook_stats([&plan], &Scope::default());
        assert_eq!(
            Vec::from_iter(stats.iter().map(|stat| &stat.action)),
            expected,
            "{reason}"
        );
    }
}

/// Kubernetes would delete the plan at once, perhaps while its fix runs.
#[test]
fn incident_in_memory_owns_no_plan() {
    for (uid, is_owner) in [("a", true), ("memory-a", false)] {
        let mut record = record(Origin::Person(mira()));
        record.incident.uid = uid.into();
        let Verb::Create(manifest) = signer().create(fixtures::plan().address(), 1, &record).unwrap().verb else {
            panic!("not a creation");
        };
        assert_eq!(manifest["metadata"]["ownerReferences"].is_array(), is_owner);
    }
}
