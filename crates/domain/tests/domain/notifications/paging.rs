//! Old problems, and alerts that stand for several incidents.

use super::*;
use opsdeck_domain::{
    notifications::{batches::PageLimit, paging::covered_channels},
    stored::keys::IMPACT,
};
use opsdeck_resources::{ChannelType::Pagerduty, Severity};

#[test]
fn more_severe_old_problem_leaves_summary() {
    let (mut case, mut limit) = (Case::new(&[Pagerduty]), PageLimit::default());
    case.annotate(IMPACT, r#"{"old": {"severity": "high", "affected": 0}}"#);
    for (severity, expected) in [
        (Severity::High, vec![(EventKind::Opened, true)]),
        (
            Severity::Critical,
            vec![(EventKind::Resolved, true), (EventKind::MoreSevere, false)],
        ),
    ] {
        let stored = case.record.clone();
        case.issue.spec.severity = severity;
        case.advance();
        limit.assign(&mut case.record, &stored, &case.issue, &case.routes[0], case.now);
        assert_eq!(
            Vec::from_iter(case.record.pending().map(|it| (it.event, it.alert.is_some()))),
            expected
        );
        case.send();
    }
}

#[test]
fn acknowledged_foreign_page_covers_no_root() {
    let [mut root, mut merged] = [(); 2].map(|()| Case::new(&[Pagerduty]));
    root.annotate(IMPACT, r#"{"spread": {"root": "a"}}"#);
    root.issue.metadata.namespace = Some("data".into());
    merged.annotate(IMPACT, r#"{"merge": {"root": "a", "isForeign": true}}"#);
    for expected in [1, 0] {
        merged.send();
        let covered = covered_channels(&root.issue, [&merged.issue].into_iter(), &root.routes, "opsdeck");
        assert_eq!(covered.len(), expected);
        merged.acknowledge();
    }
}
