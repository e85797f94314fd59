//! The proposals that come from a model: on other workloads, and by the name of a prepared fix.

use super::{enabled_policy, fix, mira, opinions::with_plans, record, restraint::with_finding, stored, with_incident};
use jiff::SignedDuration;
use opsdeck_api::{finding::SuggestedFix, fix::Suggester};
use opsdeck_diagnosis::{Cluster, Diagnosis, Finding, Hold, ResourceRef};
use opsdeck_domain::fixes::{
    FixRecord, FixState, FixSubject, Observed, Origin, incident::Incident, proposal, view, waiting,
};
use opsdeck_remediation::Risk;
use opsdeck_resources::{ActionType, Invalid};
use opsdeck_testkit::fixtures::{action, noon};
use serde_json::{Value, json};

fn proposed(suggested: Value, incident: &Incident<'_>) -> Result<FixRecord, Invalid> {
    let suggested: SuggestedFix = serde_json::from_value(suggested).unwrap();
    let proposal = proposal::by_model(&suggested, "large", "mark", &mira(), incident)?;
    Ok(FixRecord::new(record(Origin::Rules).incident, proposal, noon()))
}

fn suspension(namespace: &str) -> Value {
    let target = json!({"kind": "Job", "namespace": namespace, "name": "export"});
    json!({"target": target, "actions": [{"type": "SuspendJob", "params": {}}]})
}

#[test]
fn other_target_has_its_own_policy() {
    let policy = enabled_policy("jobs", 2).with(|policy| {
        policy.spec.rules[0].matches.action_types.clear();
        policy.spec.rules[0].matches.resource_kinds = vec!["Job".into()];
    });
    for (policies, required) in [(vec![], 1), (vec![&*policy], 2)] {
        with_incident(&policies, |incident| {
            let terms = incident.terms(&proposed(suspension("shop"), &incident).unwrap(), &fix(Risk::Low));
            assert_eq!((terms.required, terms.allows_automatic), (required, false));
            assert!(proposed(suspension("bank"), &incident).is_err());
        });
    }
}

#[test]
fn stopped_culprit_needs_a_proof() {
    with_incident(&[], |incident| {
        let actions = json!([{"type": "ScaleDeployment", "params": {"replicas": "0", "containment": "true"}}]);
        let other = json!({"kind": "Deployment", "namespace": "shop", "name": "crawler"});
        for target in [Value::Null, other] {
            let record = proposed(json!({"target": target, "actions": actions}), &incident).unwrap();
            assert_eq!(record.is_containment(), target.is_null());
        }
    });
}

#[test]
fn held_remedy_is_refused() {
    let hold = |finding: &mut Finding| {
        let remedy = finding.remedies.remove(0);
        finding.holds.push(Hold {
            remedy,
            text: "It has unsaved data.".into(),
            does_harm: true,
        });
    };
    with_finding(hold, &[], |incident| {
        let restart = json!({"actions": [{"type": "RestartDeployment", "params": {}}]});
        for (suggested, state) in [
            (restart, FixState::Refused),
            (suspension("shop"), FixState::WaitingForApproval),
        ] {
            let record = proposed(suggested, incident).unwrap();
            assert_eq!(
                waiting::prepared(&record, Ok(fix(Risk::Low)), "a".into(), incident).state(),
                state
            );
        }
    });
}

#[test]
fn prepared_fix_keeps_its_value_hidden() {
    with_incident(&[], |incident| {
        let mut of_rules = record(Origin::Rules);
        of_rules.proposal.target = ResourceRef::new("ConfigMap", "shop", "settings");
        of_rules.proposal.actions = vec![action(
            ActionType::RevertField,
            &[("field", "data.mode"), ("value", "zebra")],
        )];
        let plans = [stored(of_rules.clone(), 1)];
        let choice = with_plans(&plans, &incident).choices().remove(0);
        let suggested = json!({"prepared": choice.name});
        let chosen = proposed(suggested.clone(), &with_plans(&plans, &incident)).unwrap();
        assert!(chosen.proposal.is_same(&of_rules.proposal));
        let shown = json!([choice.summary, view::fix(&stored(chosen, 2), &mira())]);
        assert!(!shown.to_string().contains("zebra"), "{shown}");

        opsdeck_testkit::fixtures::force_state(&mut of_rules, FixState::Rejected);
        of_rules.end(FixState::Rejected, "", noon());
        assert!(proposed(suggested, &with_plans(&[stored(of_rules, 1)], &incident)).is_err());
    });
}

#[test]
fn fix_withdrawn_by_rules_is_not_offered() {
    with_incident(&[], |incident| {
        for (unsupported_since, count) in [(None, 1), (Some(noon()), 0)] {
            let mut of_rules = record(Origin::Rules);
            of_rules.proposal.target = ResourceRef::new("Deployment", "shop", "web");
            opsdeck_testkit::fixtures::force_state(&mut of_rules, FixState::Withdrawn);
            of_rules.unsupported_since = unsupported_since;
            let plans = [stored(of_rules, 1)];
            assert_eq!(with_plans(&plans, &incident).choices().len(), count);
        }
    });
}

#[test]
fn annotated_target_is_refused() {
    let metadata = json!({"name": "export", "namespace": "shop", "annotations": {"opsdeck.io/hold": "FIN-7"}});
    let mut cluster = Cluster::default();
    cluster.add("Job", vec![json!({"metadata": metadata})]).unwrap();
    let observed = Observed::new(cluster, Diagnosis::default(), Vec::new(), noon());
    with_incident(&[], |incident| {
        let incident = Incident {
            observed: Some(&observed),
            ..incident
        };
        let record = proposed(suspension("shop"), &incident).unwrap();
        let record = waiting::prepared(&record, Ok(fix(Risk::Low)), "a".into(), &incident);
        assert_eq!(record.state(), FixState::Refused);
        assert!(record.message.contains("opsdeck.io/hold"), "{}", record.message);
    });
}

#[test]
fn agent_cannot_replace_reviewed_suggestion() {
    with_incident(&[], |incident| {
        for (suffix, is_refused) in [("/3", false), (proposal::REVIEWED_SUFFIX, true)] {
            let mut record = proposed(suspension("shop"), &incident).unwrap();
            record.proposal.run = Some(format!("{}{suffix}", noon()));
            let plans = [stored(record, 1)];
            assert_eq!(
                proposal::refusal(&with_plans(&plans, &incident), true).is_some(),
                is_refused
            );
        }
    });
}

#[test]
fn agent_limit_without_incident_is_daily() {
    let subject = FixSubject::standalone(&fix(Risk::Low).target);
    let mut by_agent = record(Origin::Person(mira()));
    by_agent.incident = subject.reference();
    by_agent.proposal.suggested_by = Some(Suggester::Agent);
    with_incident(&[], |incident| {
        for (count, hours, expected) in [(19, 0, None), (20, 23, Some(true)), (20, 24, None)] {
            let plans = vec![stored(by_agent.clone(), 1); count];
            let incident = Incident {
                name: &by_agent.incident.name,
                subject: Some(subject.clone()),
                now: noon() + SignedDuration::from_hours(hours),
                ..with_plans(&plans, &incident)
            };
            let refusal = proposal::refusal(&incident, true);
            assert_eq!(refusal.map(|it| it.contains("within 24 hours")), expected);
        }
    });
}
