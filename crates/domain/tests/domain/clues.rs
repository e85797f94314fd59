//! The clues and the checks that a short text adds to its cause and its evidence.

use opsdeck_api::{
    ResourceRef,
    clue::{
        Check,
        ClueReason::{self, AlsoWhenHealthy, EndedBySuccess, Error, FollowsEarlierError, NotInHealthyPods, Specific},
        IncidentCheck, IncidentClue,
    },
    diagnosis::{
        Certainty::{self, Likely, Shown, Unknown},
        EvidenceOrigin,
    },
};
use opsdeck_domain::incidents::evidence::report::{Additions, Told, headline};

const EVIDENCE: &str = "request 17 failed: unknown key";
const CHECKS: &str = "Memory: 41% of the limit";

fn told(certainty: Certainty) -> Told<'static> {
    Told {
        certainty: Some(certainty),
        text: EVIDENCE,
        evidence: EVIDENCE,
        is_bare_log: false,
    }
}

/// Returns the texts of the selected clues, and the line of the checks if there is one.
fn added(told: Told<'_>, clues: &[(&str, &[ClueReason])]) -> Vec<String> {
    let object = ResourceRef::new("Pod", "shop", "web");
    let clues = clues.iter().map(|(text, reasons)| IncidentClue {
        source: "log".into(),
        text: (*text).into(),
        origin: EvidenceOrigin::Log,
        object: object.clone(),
        count: 1,
        first_time: None,
        last_time: None,
        reasons: reasons.to_vec(),
    });
    let clues: Vec<_> = clues.collect();
    let checks = [IncidentCheck {
        check: Check::Memory,
        text: "41% of the limit".into(),
        object,
    }];
    let additions = Additions::select(told, &clues, &checks);
    let texts = additions.clues.iter().map(|clue| clue.text.clone());
    let texts = texts.chain([additions.ruled_out_line()]);
    texts.filter(|text| !text.is_empty()).collect()
}

#[test]
fn only_shown_cause_hides_first_clue() {
    let clues = [("queue full", &[Error][..]), (EVIDENCE, &[Error])];
    assert_eq!(added(told(Shown), &clues), [""; 0]);
    assert_eq!(added(told(Likely), &clues), ["queue full"]);
    assert_eq!(added(told(Unknown), &clues), ["queue full", CHECKS]);
}

#[test]
fn weak_clues_add_nothing_to_evidence() {
    let with = |reasons: &[ClueReason]| added(told(Unknown), &[(EVIDENCE, &[Specific]), ("queue full", reasons)]);
    for reason in [FollowsEarlierError, AlsoWhenHealthy, EndedBySuccess] {
        assert_eq!(with(&[Specific, reason]), [""; 0], "{reason:?}");
    }
    assert_eq!(with(&[Error]), [""; 0]);
    assert_eq!(with(&[NotInHealthyPods, Error]), ["queue full", CHECKS]);
}

#[test]
fn error_without_reason_gets_the_checks() {
    assert_eq!(added(told(Unknown), &[(EVIDENCE, &[Error])]), [CHECKS]);
    assert_eq!(added(told(Unknown), &[]), [CHECKS]);
}

#[test]
fn other_line_of_evidence_is_no_addition() {
    let clue = ("request 99 failed: unknown key", &[Specific][..]);
    assert_eq!(added(told(Likely), &[clue]), [""; 0]);
}

#[test]
fn bare_log_gets_all_errors() {
    let told = Told {
        is_bare_log: true,
        ..told(Likely)
    };
    let clues = [
        (EVIDENCE, &[Specific][..]),
        ("queue full", &[FollowsEarlierError]),
        ("no disk", &[Error]),
    ];
    assert_eq!(added(told, &clues), ["queue full", "no disk"]);
}

#[test]
fn headline_keeps_messages_of_stack_trace() {
    for (text, expected) in [
        (
            "Traceback:\n  File \"a.py\"\n    b[a]\nKeyError: 'a'",
            "Traceback: … KeyError: 'a'",
        ),
        (
            "IOException: a\n\tat b\nCaused by: c\n\tat d",
            "IOException: a … Caused by: c",
        ),
        (
            "panic: nil map\n\ngoroutine 1 [running]:\nmain.main()\n\tmain.go:7",
            "panic: nil map",
        ),
        (
            "3 errors occurred:\n\t* no key\n\t* no disk\n\t* no port",
            "3 errors occurred: … * no key",
        ),
        ("cannot load a\n- needs b", "cannot load a - needs b"),
        (
            "FATAL: no login\nDETAIL: expired\nrule: 7",
            "FATAL: no login DETAIL: expired rule: 7",
        ),
    ] {
        assert_eq!(headline(text), expected);
    }
}

#[test]
fn evidence_behind_label_is_no_clue() {
    let (labeled, explained) = (format!("Error: {EVIDENCE}"), format!("{EVIDENCE}: expired"));
    let clues = [(&*labeled, &[Specific][..]), (&*explained, &[Specific])];
    assert_eq!(added(told(Likely), &clues), [explained]);
}
