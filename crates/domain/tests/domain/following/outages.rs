use super::minute;
use opsdeck_domain::{
    postmortem::tracker::outages::of_fault,
    storage::object::{MANAGED_BY_LABEL, MANAGER},
};
use opsdeck_resources::{
    Issue,
    issue::{CAUSE_LABEL, annotation::RECOVERED_AT},
};
use opsdeck_testkit::fixtures::{Fixture, incident};

fn diagnosed(name: &str, cause: &str) -> Fixture<Issue> {
    (incident().named(name).labelled(MANAGED_BY_LABEL, MANAGER)).labelled(CAUSE_LABEL, cause)
}

#[test]
fn later_incident_is_same_other_or_unknown() {
    let (crash, alert) = (diagnosed("first", "OutOfMemory"), incident().named("first"));
    let other_alert = incident().with(|it| it.spec.description = "Disk full".into());
    for (original, later, expected) in [
        (Some(&crash), diagnosed("second", "ImageNotFound"), None),
        (Some(&crash), diagnosed("second", "OutOfMemory"), Some(false)),
        (Some(&alert), incident(), Some(true)),
        (Some(&alert), other_alert, Some(false)),
        (None, diagnosed("second", "ImageNotFound"), Some(false)),
    ] {
        let periods = of_fault(original.map(|it| (&**it, None)), &[(&*later, None)]);
        let of_later = periods.get(usize::from(original.is_some()));
        assert_eq!(of_later.map(|it| it.is_same_fault), expected, "{periods:?}");
    }
}

#[test]
fn resolving_by_hand_does_not_end_fault() {
    let open = || diagnosed("first", "OutOfMemory");
    let recovered = |issue: Fixture<Issue>| issue.annotated(RECOVERED_AT, &minute(5).to_string());
    for (issue, expected) in [
        (open(), (true, true)),
        (recovered(open()), (false, true)),
        (open().resolved(), (true, false)),
        (recovered(open().resolved()), (false, false)),
    ] {
        let periods = of_fault(Some((&*issue, None)), &[(&*issue, None)]);
        let found = Vec::from_iter(periods.iter().map(|it| (it.persists, it.is_open)));
        assert_eq!(found, [expected]);
    }
}
