use super::*;
use opsdeck_domain::notifications::{record::page_key::PageKey, texts::briefing::Briefing};
use proptest::{collection::vec, prelude::*, sample::select, test_runner::TestRunner};

/// These grow when they are escaped or encoded, or vanish when they are cleaned.
pub(super) const PIECES: &[&str] = &[
    "a",
    " ",
    "&",
    "<a",
    "{",
    "\"",
    "\\",
    "a\n",
    "\r\n",
    "\0",
    "\u{1b}[31m",
    "\u{85}",
    "\u{2028}",
    "é",
    "日",
    "👩‍🚒",
    "<!channel>",
    "/?#%",
    "",
];

/// Returns an incident, its resolve and a summary, with `text` in every place.
pub(super) fn messages(text: &str, link_length: usize, count: usize) -> [Message; 3] {
    let link = Some(format!("{LINK}{}", "&".repeat(link_length)));
    let text = || text.to_owned();
    let facts = IncidentFacts {
        waits_for: None,
        page_key: PageKey::Plain,
        buttons: Default::default(),
        briefing: Briefing {
            remarks: vec![text(); 8],
            effects: vec![text(); 4],
        },
        owner: text(),
        on_call: text(),
        mentions: [text()].into(),
        namespace: text(),
        name: text(),
        number: text(),
        description: text() + ".",
        severity: text().as_str().into(),
        state: text().as_str().into(),
        signal: text(),
        source: text(),
        risk_score: i32::MIN,
        correlation_id: text(),
        resource: ResourceRef {
            kind: text(),
            name: text(),
            namespace: text(),
        },
        acknowledged_by: text(),
        impact: text(),
        cause: text(),
        correction: text() + ";",
        is_cause_corrected: true,
        certainty: Some(opsdeck_api::diagnosis::Certainty::Unknown),
        changes: vec![text(); count.min(12)],
        other_changes: vec![text(); count.min(3)],
        fix: text() + "!",
        is_over: false,
        evidence: text() + "?",
        clues: vec![text(); count.min(3)],
        ruled_out: text(),
        fix_stage: FixStage::Proposed,
        has_card: false,
        affected: text(),
        unchecked: text(),
        background: text(),
        votes: text(),
        approval_link: link.as_ref().map(|link| link.replace("incidents", "approvals")),
        approved_by: text(),
        outage: text(),
    };
    let line = SummaryLine {
        severity: Severity::Critical,
        text: text(),
        link: link.clone(),
    };
    let subjects = [
        Subject::Incident(EventKind::Reopened, facts.clone().into()),
        Subject::Incident(EventKind::Resolved, facts.clone().into()),
        Subject::Summary(Summary {
            lines: vec![line; count],
            omitted: 1,
            facts: facts.into(),
        }),
    ];
    subjects.map(|subject| Message {
        cluster: text(),
        text: text(),
        link: link.clone(),
        ..message(&text(), subject)
    })
}

async fn deliver_everywhere(fixtures: &[Fixture], messages: &[Message]) {
    for fixture in fixtures {
        let mut reference = None;
        for message in messages {
            let outcome = fixture
                .channel
                .send(&fixture.client, message, reference.as_deref(), NOW)
                .await;
            match outcome.verdict {
                Verdict::Accepted { reference: new } => reference = new,
                Verdict::Skipped => continue,
                _ => panic!("{}: {outcome:?}", fixture.receiver.kind()),
            }
            let body = fixture.last().body;
            assert!(!body.contains("\\u0000") && !body.contains("\\u001b"), "{body}");
        }
    }
}

#[tokio::test]
async fn largest_messages_fit_every_limit() {
    let fixtures = VENDORS.map(Fixture::new);
    for piece in PIECES {
        let text = piece.repeat(1600 / piece.len().max(1));
        deliver_everywhere(&fixtures, &messages(&text, 1000 - LINK.len(), 12)).await;
    }
    for (length, count) in [(10, 60), (200, 60), (30_000, 1)] {
        deliver_everywhere(&fixtures, &messages(&"a".repeat(length), 10, count)).await;
    }
}

#[test]
fn any_text_fits_every_limit() {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .unwrap();
    let fixtures = VENDORS.map(Fixture::new);
    let piece = prop_oneof![
        select(PIECES).prop_map(String::from),
        any::<char>().prop_map(String::from)
    ];
    let run = (piece, prop_oneof![0..4usize, 0..300usize]).prop_map(|(piece, count)| piece.repeat(count));
    let input = (vec(run, 0..8), 0..1200usize, 0..25usize);
    let config = ProptestConfig {
        failure_persistence: None,
        ..ProptestConfig::with_cases(24)
    };
    let result = TestRunner::new(config).run(&input, |(runs, link_length, count)| {
        runtime.block_on(deliver_everywhere(
            &fixtures,
            &messages(&runs.concat(), link_length, count),
        ));
        Ok(())
    });
    result.unwrap();
}
