//! Each text of each finding of these tests must have a whole translation.

use opsdeck_api::{Phrase, Phrases, StringMap, phrase};
use opsdeck_diagnosis::{Cause, Change, Finding, Remedy, log_translations};
use std::sync::LazyLock;

const FILES: [&str; 3] = [
    include_str!("../../../../app/locales/pt-BR.json"),
    include_str!("../../../../server/locales/pt-BR.json"),
    include_str!("../../../../server/locales/pt-BR.stored.json"),
];
static CATALOGS: LazyLock<[StringMap; 2]> = LazyLock::new(|| {
    let [app, mut server, stored]: [StringMap; 3] = FILES.map(|json| serde_json::from_str(json).unwrap());
    server.extend(stored);
    server.extend(log_translations());
    [app, server]
});

fn look_up(template: &str) -> Option<String> {
    let mut key = template.to_owned();
    key.get_mut(..1)?.make_ascii_uppercase();
    let [app, server] = &*CATALOGS;
    let translation = server.get(&key).or(app.get(template)).or(app.get(&key))?;
    Some(translation.replace("{tr}", "{}").replace("{quote}", "{}"))
}

#[track_caller]
pub(crate) fn check(finding: &Finding) {
    let is_of_team = finding.cause == Cause::TeamRuleMatched;
    let title = match finding.title().split_once(": ") {
        Some((_, problem)) if finding.resource.has_parts() => problem,
        _ => finding.title(),
    };
    assert!(is_of_team || CATALOGS[0].contains_key(title), "{title}");
    let changes: Vec<_> = finding.changes.iter().map(Change::summary).collect();
    let mut texts = vec![&finding.detail];
    texts.extend(finding.fix.iter().map(|fix| &fix.text).chain(&changes));
    for fact in &finding.evidence {
        texts.push(&fact.source);
        texts.extend(fact.text.has_values().then_some(&fact.text));
    }
    for clue in &finding.clues {
        texts.push(&clue.source);
        texts.extend(clue.text.has_values().then_some(&clue.text));
    }
    texts.extend(
        finding
            .ruled_out
            .iter()
            .chain(&finding.inconclusive)
            .map(|result| &result.text),
    );
    for remedy in &finding.remedies {
        if let Remedy::Correct { reason, .. } = remedy {
            texts.push(reason);
        }
    }
    for text in texts {
        assert!(text.try_translate(&look_up).is_some(), "no translation: {text}");
    }
}

#[test]
fn only_marked_values_are_translated() {
    let (name, resource) = ("memory", "memory");
    let text = phrase!("The container {name} needs more {resource:tr} than its limit.");
    assert_eq!(
        text.translate(&look_up),
        "O contêiner memory precisa de mais memória do que seu limite."
    );
}

#[test]
fn unknown_part_stays_english() {
    let text = phrase!("Otherwise: {}", Phrase::from("Ask a colleague."));
    assert_eq!(text.translate(&look_up), "Caso contrário: Ask a colleague.");
}

#[test]
fn redacted_text_does_not_regain_values() {
    let text = phrase!("The address belongs to {}.", "Pod bank/vault");
    let redacted = "The address belongs to ***.";
    assert_eq!(text.slots().of(redacted.into()).translate(&look_up), redacted);
    assert_eq!(Phrases::from_iter([text]).get(redacted).translate(&look_up), redacted);
}

#[test]
fn each_cause_has_a_translated_title() {
    for cause in Cause::ALL {
        assert!(CATALOGS[0].contains_key(cause.title()), "{}", cause.title());
    }
}
