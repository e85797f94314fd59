//! Properties of the table that turns a need into a request.

use super::*;
use opsdeck_domain::notifications::{
    pagers::{Need, Step, step},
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
        key: AlertKey::Summary(Batch::Storm(due)),
        outage,
        state,
        triggered_at: None,
    })
}

proptest! {
    #[test]
    fn page_never_rests_on_a_quiet_alert(outage in outage(), alert in option::of(alert()), is_urged: bool) {
        let can_ring = alert.as_ref().is_some_and(|alert| {
            alert.state != AlertState::Acknowledged
                && alert.outage.opened_at >= outage.opened_at
                && alert.outage.severity <= outage.severity
        });
        let step = step(&Need::Page, &outage, alert.as_ref(), is_urged, noon());
        prop_assert!(can_ring || step == Step::Ring);
        prop_assert!([Step::Ring, Step::Repeat, Step::Nothing].contains(&step));
    }

    #[test]
    fn only_the_end_leaves_an_alert(outage in outage(), alert in option::of(alert()), is_urged: bool) {
        let step = |need| step(&need, &outage, alert.as_ref(), is_urged, noon());
        prop_assert_eq!(step(Need::End), Step::Leave);
        prop_assert!([Step::Forget, Step::Nothing].contains(&step(Need::Wait(Reason::Silenced))));
        prop_assert!([Step::Ring, Step::Repeat, Step::Nothing].contains(&step(Need::Relapse)));
        prop_assert_ne!(step(Need::Acknowledged), Step::Leave);
    }

    #[test]
    fn acknowledged_outage_wakes_nobody(outage in outage(), alert in option::of(alert())) {
        let step = step(&Need::Acknowledged, &outage, alert.as_ref(), false, noon());
        let is_open = alert.is_some_and(|alert| matches!(alert.state, AlertState::Open { .. }));
        prop_assert_eq!(step == Step::Acknowledge, is_open);
        prop_assert!(![Step::Ring, Step::Repeat].contains(&step));
    }
}
