//! The senders whose key is refused.

use jiff::SignedDuration;
use opsdeck_api::access::Scope;
use opsdeck_domain::incidents::alerts::senders::{Admission, Sender, Senders};
use opsdeck_testkit::fixtures::noon;

const ALERTMANAGER: &str = "Alertmanager/0.28.1";

fn accepted(key: &str, scope: &Scope, user_agent: &str) -> Admission {
    Admission::Accepted(Sender::new(key.into(), key, scope, user_agent, noon()))
}

fn refused(key: &str) -> Admission {
    Admission::Refused {
        key_id: key.into(),
        user_agent: ALERTMANAGER.into(),
        at: noon(),
    }
}

/// Returns a list in which `old` is refused, and `other` works.
fn with_refusal() -> Senders {
    let mut senders = Senders::default();
    for key in ["old", "other"] {
        assert!(senders.note(&accepted(key, &Scope::Cluster, ALERTMANAGER)));
    }
    assert!(senders.note(&refused("old")));
    senders
}

#[test]
fn stranger_and_repetition_change_nothing() {
    let mut senders = with_refusal();
    for admission in [
        refused("stranger"),
        refused("old"),
        accepted("other", &Scope::Cluster, ALERTMANAGER),
    ] {
        assert!(!senders.note(&admission));
    }
    assert_eq!(senders, with_refusal());
}

#[test]
fn only_same_sender_ends_warning() {
    let shop = Scope::Namespaces(vec!["shop".into()]);
    for (admission, ends) in [
        (accepted("old", &Scope::Cluster, ALERTMANAGER), true),
        (accepted("new", &Scope::Cluster, "Alertmanager/0.29.0"), true),
        (accepted("new", &Scope::Cluster, "curl/8.5.0"), false),
        (accepted("new", &shop, ALERTMANAGER), false),
        (accepted("other", &Scope::Cluster, ALERTMANAGER), false),
    ] {
        let mut senders = with_refusal();
        senders.note(&admission);
        assert_eq!(senders.refused(noon()).count(), usize::from(!ends), "{admission:?}");
    }
}

#[test]
fn warning_ends_after_a_quiet_day() {
    let count = |hours| {
        with_refusal()
            .refused(noon() + SignedDuration::from_hours(hours))
            .count()
    };
    assert_eq!([count(23), count(24)], [1, 0]);
}

#[test]
fn team_displaces_no_other_sender() {
    let (mut senders, shop) = (with_refusal(), Scope::Namespaces(vec!["shop".into()]));
    for number in 0..500 {
        senders.note(&accepted(&format!("key-{number}"), &shop, ALERTMANAGER));
    }
    assert_eq!(senders.refused(noon()).count(), 1);
    assert!(!senders.note(&refused("key-0")));
}
