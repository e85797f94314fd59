//! The texts that people read about a fix.

use super::{approved, fix, mira, opened_at_noon, record, stored, with_incident};
use jiff::SignedDuration;
use opsdeck_api::access::Scope;
use opsdeck_api::phrase;
use opsdeck_domain::history::Sources;
use opsdeck_domain::shares::AnyIncident;
use opsdeck_domain::{
    fixes::{
        FixRecord, FixState, Origin, mirror,
        requests::{ApprovalContext, item::approval_item},
        view, waiting,
    },
    postmortem::{
        content::Facts,
        writing::{PostMortemWrite, next_write},
    },
    storage::stored::keys::FIX,
};
use opsdeck_remediation::{PreparedFix, Risk};
use opsdeck_resources::{ActionType, PlanState, RemediationPlan, Verb, moment};
use opsdeck_testkit::fixtures::{self, action, noon};
use serde_json::json;

fn plan_with(record: &FixRecord) -> RemediationPlan {
    let plan = fixtures::plan().state(PlanState::Completed);
    let mut plan = RemediationPlan::clone(&plan.annotated(FIX, &json!(record).to_string()));
    plan.spec.actions = vec![action(ActionType::RestartDeployment, &[])];
    plan.status.as_mut().unwrap().started_at = Some(noon());
    plan
}

#[test]
fn diff_masks_credentials() {
    let container = |secret: &str| {
        let env = [
            ("DB_PASSWORD", secret.to_owned()),
            ("DB", format!("Tr0ub4dor&3{secret}")),
            ("HOST", secret[..1].to_owned()),
        ];
        let env = env.map(|(name, value)| serde_json::json!({"name": name, "value": value}));
        serde_json::json!({
            "args": ["--password", secret],
            "env": env,
            "pem": format!("-----BEGIN PRIVATE KEY-----\n{secret}\n"),
            "secretName": &secret[..1],
            "token": format!("{secret}\n"),
        })
    };
    let diff = opsdeck_remediation::diff::lines(&container("old"), &container("new"), |_| {});
    let masked: Vec<_> = view::masked_diff(&diff, &Default::default())
        .into_iter()
        .map(|line| line.text)
        .collect();
    let text = masked.join("\n");
    assert!(!text.contains("old") && !text.contains("new"), "{text}");
    assert!(
        text.contains("  HOST: o\n  HOST: n\n") && text.contains("secretName: n"),
        "{text}"
    );
}

#[test]
fn hunk_within_private_key_is_masked() {
    let masked = |key_line: &str, last_line: &str| {
        let file = |first: &str, key_line: &str, last: &str| {
            let (plain, key) = ("plain\n".repeat(10), "keypart\n".repeat(10));
            let key = format!("-----BEGIN PRIVATE KEY-----\n{key}{key_line}\n{key}-----END PRIVATE KEY-----\n");
            serde_json::json!({"file": format!("{first}\n{plain}{key}{plain}{last}\n")})
        };
        let (before, after) = (file("a", "keyold", "end"), file("b", key_line, last_line));
        let diff = opsdeck_remediation::diff::lines(&before, &after, |_| {});
        let lines = view::masked_diff(&diff, &Default::default()).into_iter();
        lines.map(|line| line.text).collect::<String>()
    };
    let (within, after) = (masked("keynew", "end"), masked("keyold", "edited"));
    assert!(within.contains("plain") && !within.contains("key"), "{within}");
    assert!(after.contains("edited") && !after.contains("key"), "{after}");
}

#[test]
fn postmortem_names_approvers_and_undo() {
    let issue = fixtures::incident().critical().resolved().with(|issue| {
        issue.spec.description = "checkout: hangs".into();
        let status = issue.status.as_mut().unwrap();
        (status.resolved_at, status.resolution) = (Some(noon()), "fixed: Restart".into());
    });
    let postmortem = fixtures::postmortem().labelled("app.kubernetes.io/managed-by", "opsdeck");
    let content = |record: &FixRecord| {
        let mut plan = plan_with(record);
        plan.metadata.labels = postmortem.metadata.labels.clone();
        plan.status
            .as_mut()
            .unwrap()
            .started_at
            .take_if(|_| record.state() == FixState::Withdrawn);
        let facts = Facts {
            sources: Sources {
                plans: vec![&plan],
                ..Sources::new(AnyIncident::Stored(&issue), Scope::Namespaces(vec!["shop".into()]))
            },
            cluster: "prod",
            evidence: "FATAL no heap".into(),
        };
        let Some(PostMortemWrite::Content(_, write)) = next_write(&facts, Some(&postmortem), noon(), noon()) else {
            panic!("the content is not written");
        };
        let Verb::PatchStatus(mut patch) = write.verb else {
            panic!("not a status");
        };
        patch["status"].take()
    };
    with_incident(&[], |incident| {
        let restart = PreparedFix {
            title: "Restart".into(),
            ..fix(Risk::Low)
        };
        let mut record = FixRecord::clone(&approved(restart, &incident).record);
        let mut withdrawn = record.clone();
        withdrawn.end(FixState::Withdrawn, "The problem is gone.", noon());
        let never_run = content(&withdrawn);
        assert_eq!(never_run["actionsExecuted"], json!([]));
        assert!(
            never_run["timeline"]
                .to_string()
                .contains("Fix withdrawn: Restart. The problem is gone.")
        );

        record.change.as_mut().unwrap().results.push(None);
        fixtures::force_state(&mut record, FixState::Fixed);
        record.end(FixState::Fixed, "It has helped.", noon());
        let fixed = content(&record);
        let last_line =
            |status: &serde_json::Value| status["summary"].as_str().unwrap().lines().last().unwrap().to_owned();
        assert!(
            fixed["summary"]
                .as_str()
                .unwrap()
                .starts_with("checkout: hangs. The outage lasted ")
        );
        assert_eq!(last_line(&fixed), "Fix: Restart. Approved by ines, tomasz.");
        assert_eq!(fixed["actionsExecuted"][0]["result"], "success");

        record.end(FixState::Undone, "Undone at the request of mira.", noon());
        let undone = content(&record);
        assert_eq!(
            last_line(&undone),
            "Undone fix: Restart. Approved by ines, tomasz. Undone at the request of mira."
        );
        assert_eq!(undone["actionsExecuted"][0]["result"], "undone");
        let detail = &undone["actionsExecuted"][0]["detail"];
        assert_eq!(detail, "Restart. Undone at the request of mira.");
    });
}

#[test]
fn postmortem_outlasts_deleted_fix() {
    let issue = fixtures::incident().critical().resolved();
    let issue = issue.with(|issue| issue.status.as_mut().unwrap().resolved_at = Some(noon()));
    let postmortem = fixtures::postmortem().labelled("app.kubernetes.io/managed-by", "opsdeck");
    let next = |plans: Vec<&RemediationPlan>, postmortem: &opsdeck_resources::PostMortem| {
        let sources = Sources {
            plans,
            ..Sources::new(AnyIncident::Stored(&issue), Scope::Cluster)
        };
        let facts = Facts {
            sources,
            cluster: "prod",
            evidence: String::new(),
        };
        next_write(&facts, Some(postmortem), noon(), noon())
    };
    with_incident(&[], |incident| {
        let mut record = FixRecord::clone(&approved(fix(Risk::Low), &incident).record);
        record.change.as_mut().unwrap().results.push(None);
        fixtures::force_state(&mut record, FixState::Fixed);
        record.end(FixState::Fixed, "It has helped.", noon());
        let mut plan = plan_with(&record);
        plan.metadata.labels = postmortem.metadata.labels.clone();
        let Some(PostMortemWrite::Content(_, write)) = next(vec![&plan], &postmortem) else {
            panic!("the content is not written");
        };
        let mut stored = json!(*postmortem);
        for verb in [Some(write.verb), write.follow_up].into_iter().flatten() {
            let (Verb::Patch(patch) | Verb::PatchStatus(patch)) = verb else {
                panic!("not a patch");
            };
            json_patch::merge(&mut stored, &patch);
        }
        let timeline = stored["status"]["timeline"].to_string();
        assert!(timeline.contains("Fix completed"), "{timeline}");
        assert!(next(Vec::new(), &serde_json::from_value(stored).unwrap()).is_none());
    });
}

#[test]
fn pull_request_withdraws_the_request() {
    with_incident(&[], |incident| {
        let item = |record: &FixRecord| {
            let (request, plan) = (mirror::request(&stored(record.clone(), 1)).unwrap(), plan_with(record));
            let context = ApprovalContext {
                plan: Some(&plan),
                ..ApprovalContext::default()
            };
            approval_item(&request, &context, noon())
        };
        let mut record = waiting::prepared(&record(Origin::Manifest), Ok(fix(Risk::Low)), "a".into(), &incident);
        assert!(!item(&record).withdrawn);
        record.add_pull_request(opened_at_noon(), &mira(), noon());
        fixtures::force_state(&mut record, FixState::Fixed);
        record.end(
            FixState::Fixed,
            "It has helped.",
            noon() + SignedDuration::from_hours(1),
        );
        let item = item(&record);
        assert_eq!((item.withdrawn, item.decided_at), (true, Some(moment::format(noon()))));
    });
}

#[test]
fn undo_promises_no_further_undo() {
    with_incident(&[], |incident| {
        let reversible = PreparedFix {
            undo: "An undo restores the old values.".into(),
            ..fix(Risk::Low)
        };
        let mut record = FixRecord::clone(&approved(reversible, &incident).record);
        let text = |record: &FixRecord| view::fix(&stored(record.clone(), 1), &mira()).undo;
        assert!(text(&record).starts_with("An undo restores"));
        record.proposal.undoes = Some("checkout-oom-plan-0".into());
        assert!(text(&record).starts_with("An undo cannot be undone"));
    });
}

#[test]
fn success_names_the_soak_time() {
    with_incident(&[], |incident| {
        let plan = approved(fix(Risk::Low), &incident);
        for (seconds, end) in [(120, "for 2 minutes."), (90, "for 90 seconds.")] {
            let text = view::proof_condition(&plan.record, SignedDuration::from_secs(seconds)).unwrap();
            assert!(text.ends_with(end), "{text}");
        }
    });
}

#[test]
fn stored_message_translates_all_but_names() {
    with_incident(&[], |incident| {
        let mut record = FixRecord::clone(&approved(fix(Risk::Low), &incident).record);
        fixtures::force_state(&mut record, FixState::Applying);
        record.fail(phrase!("the pod {} is gone", "café-{}"), noon());
        let record: FixRecord = serde_json::from_value(serde_json::json!(record.storable())).unwrap();
        assert_eq!(record.message, "The pod café-{} is gone. Nothing was applied.");
        let translated = record
            .phrases
            .get(&record.message)
            .translate(&|template| Some(template.to_uppercase()));
        assert_eq!(translated, "THE POD café-{} IS GONE. NOTHING WAS APPLIED.");
    });
}

#[test]
fn masked_message_leaves_no_phrase() {
    with_incident(&[], |incident| {
        let mut record = FixRecord::clone(&approved(fix(Risk::Low), &incident).record);
        fixtures::force_state(&mut record, FixState::Applying);
        record.fail(phrase!("{} is down", "postgres://app:hunter2secret@db/shop"), noon());
        assert!(!serde_json::json!(record.storable()).to_string().contains("hunter2"));
    });
}
