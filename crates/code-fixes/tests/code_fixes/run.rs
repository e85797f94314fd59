//! The states of a run, its budget, and its view.

use crate::{after, approved, claimed, minute, published, ready, requested, stopped, stored, uploaded};
use opsdeck_api::code_fix::{CodeFixState, MAX_NOTE_CHARS};
use opsdeck_code_fixes::{
    patch::Refusal,
    run::{Event, MAX_MODEL_REQUESTS, Run, Unexpected, Wait},
    task, view,
};
use serde_json::json;

fn discarded() -> Event {
    Event::Discarded { by: "ines".into() }
}

fn refused() -> Event {
    Event::Uploaded {
        summary: "Changed the private pipeline.".into(),
        patch: Err(Refusal::Dotfile(".private".into())),
    }
}

#[test]
fn second_pod_loses_the_claim() {
    let mut run = after([claimed("first"), claimed("first")]);
    assert_eq!(run.apply(claimed("second"), minute(2)), Err(Unexpected::Claimed));
    assert_eq!(run.claim.unwrap().pod, "first");
}

#[test]
fn first_result_stays() {
    assert_eq!(
        after([claimed("first"), uploaded("a = 1\nb = 2\n"), uploaded("c\n"), refused()]),
        ready()
    );
}

#[test]
fn only_a_ready_diff_is_approved() {
    for mut run in [requested(), after([claimed("first")])] {
        assert_eq!(run.apply(approved(), minute(2)), Err(Unexpected::Changed));
    }
    assert_eq!(ready().apply(published(), minute(2)), Err(Unexpected::Changed));
}

#[test]
fn refused_pull_request_needs_new_decision() {
    let mut run = ready();
    run.apply(approved(), minute(2)).unwrap();
    assert_eq!(run.apply(discarded(), minute(2)), Err(Unexpected::Changed));
    run.apply(Event::NotPublished("The token has expired.".into()), minute(2))
        .unwrap();
    assert_eq!((run.state.name(), run.patch), (CodeFixState::Ready, ready().patch));
}

#[test]
fn no_event_changes_a_final_state() {
    let (edit, failure) = (|| uploaded("b\n"), || Event::failure("Lost."));
    for ended in [
        after([stopped()]),
        after([claimed("first"), failure()]),
        after([claimed("first"), refused()]),
        after([claimed("first"), uploaded("a = 1\nb = 0\n")]),
        after([claimed("first"), edit(), discarded()]),
        after([claimed("first"), edit(), approved(), published()]),
    ] {
        let of_pod = [
            Event::Waits(Wait::Turn),
            claimed("first"),
            Event::Obstructed(None),
            edit(),
            failure(),
        ];
        let of_people = [
            stopped(),
            approved(),
            discarded(),
            published(),
            Event::NotPublished("No.".into()),
        ];
        for event in of_pod.into_iter().chain(of_people) {
            let mut run = ended.clone();
            let _ = run.apply(event, minute(9));
            assert_eq!(run, ended);
        }
    }
}

#[test]
fn parallel_requests_share_the_budget() {
    let mut budget = requested().budget;
    assert!(budget.reserve(600) && !budget.is_exhausted);
    assert!(!budget.reserve(401) && !budget.reserve(u64::MAX) && budget.is_exhausted);
    budget.settle(600, 100);
    assert!(!budget.reserve(901) && budget.reserve(900));
}

#[test]
fn free_requests_are_limited_too() {
    let mut budget = requested().budget;
    assert!((0..MAX_MODEL_REQUESTS).all(|_| budget.reserve(0)));
    assert!(!budget.reserve(0));
}

#[test]
fn lost_response_counts_after_the_end() {
    let mut run = after([claimed("first")]);
    let used = |run: &Run| view::of(&stored("shop", "a", run), true).used_tokens;
    run.budget.reserve(600);
    assert_eq!(used(&run), 0);
    run.apply(stopped(), minute(2)).unwrap();
    assert_eq!(used(&run), 600);
}

#[test]
fn viewer_gets_nothing_of_the_agent() {
    let failed = Event::Failed {
        reason: "Lost.".into(),
        log: "private".into(),
    };
    let unpublished = Event::NotPublished("private".into());
    for events in [
        vec![uploaded("private\n")],
        vec![refused()],
        vec![failed],
        vec![uploaded("b\n"), approved(), unpublished],
    ] {
        let stored = stored("shop", "a", &after([claimed("first")].into_iter().chain(events)));
        assert!(json!(view::of(&stored, true)).to_string().contains("private"));
        let shown = view::of(&stored, false);
        assert!(!json!(shown).to_string().contains("private"), "{shown:?}");
        assert_eq!((shown.task, shown.summary, shown.hash), (None, None, None));
    }
}

#[test]
fn task_has_paths_note_and_text() {
    let mut run = requested();
    (run.paths, run.note) = (vec!["src".into(), "tests".into()], "Keep the signature.".into());
    for part in ["only files in: src, tests.", &run.note, &run.title, &run.text] {
        assert!(task::of(&run).contains(part), "{part}");
    }
}

#[test]
fn note_is_masked_and_limited() {
    assert_eq!(
        task::checked_note("", " a\u{202e} password=hunter2 ").unwrap(),
        "a password=***"
    );
    assert!(task::checked_note("", &"é".repeat(MAX_NOTE_CHARS + 1)).is_err());
    assert!(task::checked_note(&"\"".repeat(21_000), "").is_err());
}
