//! The steps, endings and records of investigations.

use super::mira;
use jiff::SignedDuration;
use opsdeck_api::{
    fix::{Fix, FixOperation, FixState},
    investigation::{RunEnding, RunLimits},
};
use opsdeck_domain::{
    fixes::signature::Signer,
    investigations::{Call, MAX_STEPS, Next, PROPOSE_FIX, Run, Situation, is_confined, record},
    storage::{cipher::Cipher, stored::MAX_ANNOTATIONS_BYTES},
};
use opsdeck_resources::{AIInsight, Issue, Verb};
use opsdeck_testkit::fixtures::{self, noon};
use serde_json::{Value, json};

fn run() -> Run {
    Run::new("web", "small", mira(), RunLimits::DEFAULT, noon())
}

fn after(seconds: i64) -> Situation {
    Situation {
        is_open: true,
        is_fix_running: false,
        now: noon() + SignedDuration::from_secs(seconds),
    }
}

fn call(run: &mut Run, tool: &str, arguments: Value) -> Next {
    let tool = tool.into();
    run.add_step("I look.".into(), Some(Call { tool, arguments }), noon());
    run.next(after(0))
}

fn end_fix(run: &mut Run, state: FixState) {
    let fix = Fix {
        state,
        ..Fix::default()
    };
    run.set_outcome(&fix, state == FixState::Fixed);
}

fn cipher() -> Cipher {
    Signer::new(b"key").run_cipher()
}

fn stored(object: &AIInsight, run: &Run) -> AIInsight {
    let mut json = json!(object);
    if let Verb::Patch(patch) = record::write(object, run, &cipher()).unwrap().verb {
        json_patch::merge(&mut json, &patch);
    }
    assert_ne!(json["spec"], json!(object.spec));
    json["metadata"]["generation"] = (object.metadata.generation.unwrap_or_default() + 1).into();
    serde_json::from_value(json).unwrap()
}

#[test]
fn last_step_gets_its_result() {
    let mut run = run();
    run.limits.steps = 1;
    assert!(matches!(call(&mut run, PROPOSE_FIX, json!({})), Next::Propose(_)));
    end_fix(&mut run, FixState::Rejected);
    assert_eq!(run.next(after(0)), Next::End(RunEnding::StepLimit));
}

#[test]
fn wait_for_approval_ends_at_deadline() {
    let mut run = run();
    call(&mut run, PROPOSE_FIX, json!({}));
    run.steps[0].fix = Some("web-plan-1".into());
    assert_eq!(run.next(after(0)), Next::Wait(after(30).now));
    assert_eq!(run.next(after(3599)), Next::Wait(after(3600).now));
    assert_eq!(run.next(after(3600)), Next::Ask);
    run.conclude("A lock.".into(), None, run.coming_ending(after(3600).now), noon());
    assert!(run.steps[0].result.is_some());
    assert_eq!(run.next(after(3600)), Next::End(RunEnding::TimeLimit));
}

#[test]
fn lost_question_counts_once() {
    let mut run = run();
    run.reserved_tokens = Some(60_000);
    run.count_lost_question();
    run.count_lost_question();
    assert_eq!([40_000, 40_001].map(|tokens| run.allows(tokens)), [true, false]);
}

#[test]
fn fix_allows_same_reads_but_not_itself() {
    let mut run = run();
    let mut round = |reason: &str, target: &str| {
        for _ in 0..2 {
            assert!(matches!(call(&mut run, "read_logs", json!({})), Next::Read(_)));
            run.set_result("{}");
        }
        let next = call(
            &mut run,
            PROPOSE_FIX,
            json!({"reason": reason, "target": target, "actions": [1]}),
        );
        let ending = run.coming_ending(noon());
        end_fix(&mut run, FixState::Failed);
        (next, ending)
    };
    assert!(matches!(round("first", "Job/a"), (Next::Propose(_), None)));
    assert!(matches!(round("second", "Job/b"), (Next::Propose(_), None)));
    assert_eq!(round("third", "Job/a"), (Next::Ask, Some(RunEnding::Repeated)));
}

#[test]
fn proven_fix_allows_only_a_conclusion() {
    let mut run = run();
    call(&mut run, PROPOSE_FIX, json!({}));
    let resolved = Situation {
        is_open: false,
        ..after(0)
    };
    assert_eq!(run.next(resolved), Next::End(RunEnding::Resolved));
    assert!(matches!(
        run.next(Situation {
            is_fix_running: true,
            ..resolved
        }),
        Next::Wait(_)
    ));
    end_fix(&mut run, FixState::Fixed);
    assert_eq!(run.next(resolved), Next::Ask);
    assert_eq!(run.coming_ending(noon()), Some(RunEnding::Fixed));
    assert_eq!(call(&mut run, PROPOSE_FIX, json!({})), Next::End(RunEnding::Concluded));
    run.end(RunEnding::Concluded, noon());
    assert_eq!(run.end.unwrap().ending, RunEnding::Fixed);
}

#[test]
fn containment_demands_conclusion() {
    let mut run = run();
    call(&mut run, PROPOSE_FIX, json!({}));
    run.set_outcome(
        &Fix {
            contained: true,
            ..Fix::default()
        },
        false,
    );
    assert_eq!(run.coming_ending(noon()), Some(RunEnding::Concluded));
}

#[test]
fn third_failure_of_model_ends_run() {
    let mut run = run();
    for delay in [5, 60] {
        run.add_failure("busy".into(), noon());
        assert_eq!(
            [0, delay].map(|at| run.next(after(at))),
            [Next::Wait(after(delay).now), Next::Ask]
        );
    }
    run.add_failure("busy".into(), noon());
    assert_eq!(run.view("", "", true).message, "busy");
}

#[test]
fn reply_after_stop_is_dropped() {
    let mut run = run();
    run.stop("ines", noon());
    assert_eq!(call(&mut run, PROPOSE_FIX, json!({})), Next::Done);
    assert_eq!(run.steps, []);
}

#[test]
fn foreign_object_is_not_confined() {
    let mut issue = Issue::clone(&fixtures::incident());
    assert!(is_confined(&issue));
    issue.spec.resource.namespace = "bank".into();
    assert!(!is_confined(&issue));
}

#[test]
fn only_current_record_continues() {
    let first = stored(&fixtures::insight(), &run());
    assert_eq!(record::read(&first, &cipher()), Some(run()));
    assert_eq!(record::read(&first, &Signer::new(b"other").run_cipher()), None);
    let [mut replayed, mut recreated, mut copied] = [stored(&first, &run()), first.clone(), first.clone()];
    replayed.metadata.annotations = first.metadata.annotations;
    recreated.metadata.uid = Some("other".into());
    for object in [replayed, recreated] {
        assert_eq!(record::read(&object, &cipher()).unwrap().next(after(0)), Next::Done);
    }
    copied.metadata.namespace = Some("bank".into());
    assert_eq!(record::read(&copied, &cipher()), None);
}

#[test]
fn longest_run_fits_its_object() {
    let mut run = run();
    for _ in 0..MAX_STEPS {
        call(&mut run, "read_logs", json!({"pod": "\"".repeat(1000)}));
        run.set_result(&format!("{}the crash", "\u{1}é".repeat(2000)));
    }
    let object = stored(&fixtures::insight(), &run);
    assert!(json!(object).to_string().len() < MAX_ANNOTATIONS_BYTES);
    let steps = record::read(&object, &cipher()).unwrap().steps;
    assert_eq!(steps[MAX_STEPS - 1], run.steps[MAX_STEPS - 1]);
    assert!(steps[0].result.as_ref().unwrap().starts_with("Left out"));
}

#[test]
fn outcome_is_scrubbed_before_escaping() {
    let (mut run, mut fix) = (run(), Fix::default());
    call(&mut run, PROPOSE_FIX, json!({}));
    fix.message = "peer\r2001:db8::1".into();
    fix.operations.push(FixOperation {
        output: Some(fix.message.clone()),
        ..FixOperation::default()
    });
    run.set_outcome(&fix, false);
    let result = run.steps[0].result.as_ref().unwrap();
    assert_eq!(result.matches(r"peer\r[ip-").count(), 2, "{result}");
}

#[test]
fn run_of_earlier_release_continues() {
    let step = json!({"at": noon(), "said": "", "call": {"tool": "read_logs", "arguments": {}}, "result": "{ […] }"});
    let stored = json!({
        "incident": "web", "model": "small", "startedAt": noon(), "steps": [step], "reservedTokens": null,
        "end": null, "isProven": false, "isContained": false, "failures": 0, "retryAt": null,
    });
    let run: Run = serde_json::from_value(stored).unwrap();
    assert_eq!(run.next(after(0)), Next::Ask);
    let shown = run.view("", "", false);
    assert!(shown.steps[0].hidden && shown.finding.is_none() && !shown.automatic);
}

#[test]
fn long_output_is_cut_between_lines() {
    let (mut run, mut fix) = (run(), Fix::default());
    call(&mut run, PROPOSE_FIX, json!({}));
    fix.operations.push(FixOperation {
        output: Some("a process\n".repeat(500)),
        ..FixOperation::default()
    });
    run.set_outcome(&fix, false);
    assert!(run.steps[0].result_for_model().contains(r"a process\n[100 more lines"));
}
