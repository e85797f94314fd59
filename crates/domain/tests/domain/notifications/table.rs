//! Properties of the table that turns a need into requests.

use super::*;
use opsdeck_domain::notifications::{
    pagers::{
        Need,
        table::{AlertRequest, Answer, Facts, Role, Row, Step, step},
    },
    record::{
        alert::{AlertKey, AlertState, Batch, Outage, PagerAlert},
        unsent::Reason,
    },
};
use opsdeck_resources::Severity;
use proptest::{option, prelude::*, sample::select};

fn time() -> impl Strategy<Value = Timestamp> {
    (-1..2i64).prop_map(minutes)
}

fn outage() -> impl Strategy<Value = Outage> {
    let severity = select(vec![Severity::Critical, Severity::High]);
    (time(), severity).prop_map(|(opened_at, severity)| Outage { opened_at, severity })
}

fn alert() -> impl Strategy<Value = PagerAlert> {
    let state = prop_oneof![
        Just(AlertState::Unsent),
        Just(AlertState::Acknowledged),
        time().prop_map(|retry_at| AlertState::Refused { retry_at }),
        option::of(time()).prop_map(|repeat_at| AlertState::Open { repeat_at }),
    ];
    (time(), outage(), state).prop_map(|(due, outage, state)| PagerAlert {
        key: AlertKey::of_summary(Batch::Storm(due)),
        outage,
        state,
        triggered_at: Some(minutes(-1)),
        rang_at: Some(minutes(-1)),
        refused_since: None,
    })
}

fn facts() -> impl Strategy<Value = Facts> {
    let needs = vec![
        Need::End,
        Need::Acknowledged,
        Need::Wait(Reason::Silenced),
        Need::Wait(Reason::Recovering),
        Need::Relapse,
        Need::Page,
    ];
    let sent = alert().prop_filter("sent", |alert| {
        matches!(alert.state, AlertState::Open { .. } | AlertState::Acknowledged)
    });
    let first = (any::<bool>(), option::of(sent.prop_map(Box::new)))
        .prop_map(|(repeats, inheritance)| Role::First { repeats, inheritance });
    let role = prop_oneof![first, Just(Role::Further)];
    let answers = vec![
        Answer::Pending,
        Answer::Accepted(noon()),
        Answer::Refused(noon()),
        Answer::Dropped,
    ];
    let all = (select(needs), outage(), role, any::<(bool, bool)>(), select(answers));
    all.prop_map(|(need, outage, role, (is_called, has_new_settings), answer)| Facts {
        need,
        outage,
        role,
        called_at: is_called.then(noon),
        answer,
        has_new_settings,
        now: noon(),
    })
}

fn new_key() -> AlertKey {
    AlertKey::of_summary(Batch::Storm(minutes(5)))
}

fn run(facts: &Facts, alert: Option<PagerAlert>) -> Step {
    step(facts, alert, |_| new_key())
}

fn rings(step: &Step) -> bool {
    step.requests.contains(&AlertRequest::Ring(new_key()))
}

proptest! {
    #[test]
    fn page_never_rests_on_a_quiet_alert(facts in facts(), alert in option::of(alert())) {
        let facts = Facts { need: Need::Page, ..facts };
        if matches!(facts.role, Role::First { .. }) {
            let alert = run(&facts, alert).alert.unwrap();
            prop_assert_ne!(alert.state, AlertState::Acknowledged);
            prop_assert!(alert.outage.opened_at >= facts.outage.opened_at);
            prop_assert!(alert.outage.severity <= facts.outage.severity);
        }
    }

    #[test]
    fn later_call_takes_a_new_key(facts in facts(), alert in option::of(alert())) {
        let facts = Facts { need: Need::Page, role: Role::Further, called_at: Some(noon()), ..facts };
        let is_about_to_ring = alert.as_ref().is_some_and(|alert| alert.state == AlertState::Unsent)
            && matches!(facts.answer, Answer::Pending | Answer::Accepted(_));
        prop_assert_eq!(rings(&run(&facts, alert)), !is_about_to_ring);
    }

    #[test]
    fn sent_alert_is_kept_or_left(facts in facts(), alert in alert()) {
        if matches!(alert.state, AlertState::Open { .. } | AlertState::Acknowledged) {
            let step = run(&facts, Some(alert.clone()));
            let is_left = step.requests.contains(&AlertRequest::Leave(alert.key.clone()));
            prop_assert_eq!(is_left, facts.need == Need::End || rings(&step));
            prop_assert_eq!(is_left, step.alert.is_none_or(|next| next.key != alert.key));
        }
    }

    #[test]
    fn only_a_need_for_a_person_triggers(facts in facts(), alert in option::of(alert())) {
        let step = run(&facts, alert);
        let triggers = rings(&step) || step.requests.iter().any(|it| matches!(it, AlertRequest::Repeat(_)));
        prop_assert!(!triggers || matches!(facts.need, Need::Page | Need::Relapse));
    }

    #[test]
    fn second_step_sends_nothing(facts in facts(), alert in option::of(alert())) {
        let first = run(&facts, alert);
        if first.reason != Row::Forget {
            let facts = Facts { answer: Answer::Pending, has_new_settings: false, ..facts };
            let second = run(&facts, first.alert.clone());
            prop_assert_eq!((second.alert, second.requests), (first.alert, vec![]));
        }
    }
}
