//! Old problems, and alerts that stand for several incidents.

use super::*;
use opsdeck_domain::{
    notifications::{batches::PageLimit, notice_escalation, paging::covered_channels},
    stored::keys::IMPACT,
};
use opsdeck_resources::{
    ChannelType::{Pagerduty, Slack},
    EscalationPolicy, Severity,
};
use serde_json::json;
use std::sync::Arc;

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

#[test]
fn policy_of_affected_team_escalates_notice() {
    use EventKind::{Escalated, Opened, Resolved};
    let levels = json!([
        {"name": "team", "timeoutMinutes": 10, "targets": []},
        {"name": "lead", "targets": [], "notifyChannels": [Pagerduty.to_string()]},
    ]);
    for (namespace, is_acknowledged, is_escalated) in
        [("bank", false, true), ("bank", true, false), ("blog", false, false)]
    {
        let policy =
            json!({"metadata": {"name": "own", "namespace": namespace}, "spec": {"enabled": true, "levels": levels}});
        let policy: Arc<EscalationPolicy> = Arc::new(serde_json::from_value(policy).unwrap());
        let mut case = Case::new(&[Slack, Pagerduty]);
        case.routes
            .iter_mut()
            .for_each(|route| route.namespace = Some("bank".into()));
        case.routes[1].rules.clear();
        let send = |case: &mut Case| {
            case.advance();
            let mut record = case.record.clone();
            notice_escalation::advance(
                &mut record,
                &case.incident(),
                [&policy].into_iter(),
                &case.routes,
                case.now,
            );
            case.record = record;
            case.send_all()
        };
        let mut spread =
            json!({"severity": "critical", "isOfTenant": true, "namespaces": {"bank": [["Deployment", "web"]]}});
        case.annotate(IMPACT, &json!({"spread": spread}).to_string());
        assert_eq!(send(&mut case), [vec![Opened], vec![]]);
        assert!(send(case.at(9)).concat().is_empty());
        if is_acknowledged {
            case.acknowledge();
        }
        let if_escalated = |event| if is_escalated { vec![event] } else { vec![] };
        assert_eq!(send(case.at(10)), [vec![], if_escalated(Escalated)]);
        assert!(send(case.at(60)).concat().is_empty());
        spread["endedAt"] = json!(minutes(60));
        case.annotate(IMPACT, &json!({"spread": spread}).to_string());
        assert_eq!(send(case.at(70)), [vec![Resolved], if_escalated(Resolved)]);
    }
}
