//! Fixes that are saved as runbooks.

use super::{fix, record};
use opsdeck_domain::fixes::{Execution, FixState, Origin, runbook::of_fix};
use opsdeck_remediation::Risk;
use opsdeck_resources::{Action, ActionType};
use opsdeck_testkit::fixtures::incident;

#[test]
fn only_proven_fix_without_credentials_is_saved() {
    let issue = incident().with(|issue| issue.spec.signal_type = "oom_kill".into());
    for (state, field, is_saved) in [
        (
            FixState::Fixed,
            "spec.template.spec.containers[app].env[MODE].value",
            true,
        ),
        (
            FixState::Fixed,
            "spec.template.spec.containers[app].env[DB_PASSWORD].value",
            false,
        ),
        (FixState::Fixed, "object", false),
        (
            FixState::Verifying,
            "spec.template.spec.containers[app].env[MODE].value",
            false,
        ),
    ] {
        let params = [("field", field), ("value", "\"fast\"")].map(|(name, value)| (name.into(), value.into()));
        let mut record = record(Origin::Rules);
        opsdeck_testkit::fixtures::force_state(&mut record, state);
        record.change = Some(Execution::new(fix(Risk::Low)));
        record.proposal.actions = vec![Action {
            action: ActionType::RevertField,
            params: params.clone().into(),
        }];
        let saved = of_fix(&record, &issue).map(|runbook| runbook.steps[0].params.clone());
        assert_eq!(saved.ok(), is_saved.then(|| params.into()), "{field}");
    }
}
