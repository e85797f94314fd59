//! The record of a run, and its tokens.

use crate::{
    after, approved, cipher, claimed, minute, object, published, ready, requested, stopped, stored, uploaded, written,
};
use opsdeck_api::code_fix::{CodeFixState, MAX_NOTE_CHARS};
use opsdeck_code_fixes::{
    protocol::{Holder, MAX_SUMMARY_BYTES, Token},
    record,
    run::{Event, Run},
    task,
};
use opsdeck_domain::{
    fixes::signature::Signer,
    storage::stored::{MAX_ANNOTATIONS_BYTES, keys},
};
use opsdeck_gitops::forge::Original;
use opsdeck_resources::{AIInsight, Typed as _};
use serde_json::{Value, json};

fn state(object: &AIInsight) -> Option<CodeFixState> {
    record::read(object, &cipher()).map(|run| run.state.name())
}

#[test]
fn record_is_encrypted() {
    let object = written(&object("shop", "a"), &ready());
    assert_eq!(record::read(&object, &cipher()), Some(ready()));
    let text = json!(object).to_string();
    assert!(!text.contains("cart.py") && !text.contains("divisor"), "{text}");
}

#[test]
fn forged_record_is_no_run() {
    let real = written(&object("shop", "a"), &ready());
    assert_eq!(record::read(&real, &Signer::new(b"other").code_fix_cipher()), None);
    assert_eq!(record::read(&real, &Signer::new(b"key").run_cipher()), None);
    let [mut plain, mut moved, mut renamed] = [real.clone(), real.clone(), real];
    plain.metadata.annotations = Some([(keys::CODE_FIX.into(), json!({"run": ready()}).to_string())].into());
    moved.metadata.namespace = Some("bank".into());
    renamed.metadata.name = Some("b".into());
    for forged in [plain, moved, renamed] {
        assert!(record::is_taken(&forged));
        assert_eq!(state(&forged), None);
    }
}

#[test]
fn replayed_or_restored_run_fails() {
    let mut publishing = ready();
    publishing.apply(approved(), minute(2)).unwrap();
    for run in [requested(), after([claimed("first")]), ready(), publishing] {
        let first = written(&object("shop", "a"), &run);
        let [mut replayed, mut restored] = [written(&first, &run), first.clone()];
        replayed.metadata.annotations = first.metadata.annotations;
        restored.metadata.uid = Some("other".into());
        assert_eq!([state(&replayed), state(&restored)], [Some(CodeFixState::Failed); 2]);
    }
}

#[test]
fn restored_run_keeps_its_final_state() {
    for run in [
        after([stopped()]),
        after([claimed("first"), uploaded("b\n"), approved(), published()]),
    ] {
        let mut restored = written(&object("shop", "a"), &run);
        restored.metadata.uid = Some("other".into());
        assert_eq!(record::read(&restored, &cipher()), Some(run));
    }
}

#[test]
fn hash_names_one_diff_of_one_run() {
    let hash = |name, run: &Run| record::hash(&object("shop", name), run);
    let mut decided = ready();
    decided.apply(approved(), minute(2)).unwrap();
    assert_eq!(hash("a", &decided), hash("a", &ready()));
    assert_ne!(hash("b", &ready()), hash("a", &ready()));
    assert_ne!(
        hash("a", &after([claimed("first"), uploaded("b\n")])),
        hash("a", &ready())
    );
    assert_eq!(hash("a", &requested()), None);
}

/// A tenant can remove the record of a run, whose object then gets the next one.
#[test]
fn next_run_in_same_object_has_own_job() {
    let mut next = requested();
    next.requested_at = minute(5);
    assert_ne!(stored("shop", "a", &next).id(), stored("shop", "a", &requested()).id());
    assert_eq!(
        stored("shop", "a", &ready()).id(),
        stored("shop", "a", &requested()).id()
    );
}

#[test]
fn largest_run_fits_its_object() {
    let patches = (0..20).map(|step| uploaded(&"\"\"\n".repeat(7000 - 50 * step)));
    let is_accepted = |event: &Event| matches!(event, Event::Uploaded { patch: Ok(_), .. });
    let mut patches = patches.peekable();
    assert!(!is_accepted(patches.peek().unwrap()));
    let mut run = after([claimed("first"), patches.find(is_accepted).unwrap(), approved()]);
    run.apply(Event::NotPublished("a".repeat(1000).into()), minute(2))
        .unwrap();
    (run.title, run.text) = ("𝄞".repeat(255), "\"".repeat((20 << 10) - 1));
    run.note = task::checked_note(&run.text, &"𝄞".repeat(MAX_NOTE_CHARS)).unwrap();
    (run.summary, run.paths) = ("\"".repeat(MAX_SUMMARY_BYTES), vec!["a".repeat(250); 20]);
    let object = written(&object("shop", "a"), &run);
    assert!(json!(object.metadata.annotations).to_string().len() < MAX_ANNOTATIONS_BYTES);
}

#[test]
fn tokens_are_not_interchangeable() {
    let own = object("shop", "a");
    let mut recreated = own.clone();
    recreated.metadata.uid = Some("other".into());
    for (holder, other) in [(Holder::Agent, Holder::Opsdeck), (Holder::Opsdeck, Holder::Agent)] {
        let text = Token::issue(&own, holder, &cipher());
        let token = Token::verify(&text, holder, &cipher()).unwrap();
        assert!(token.address() == own.address() && token.is_for(&own) && !token.is_for(&recreated));
        assert!(Token::verify(&text, other, &cipher()).is_none());
        assert!(Token::verify(&text, holder, &Signer::new(b"other").code_fix_cipher()).is_none());
    }
}

/// The file has an object as an earlier release has stored it. Never change it.
#[test]
fn released_record_opens_whole() {
    let mut released: Value = serde_json::from_str(include_str!("released.json")).unwrap();
    let run = record::read(&serde_json::from_value(released["object"].take()).unwrap(), &cipher()).unwrap();
    let mut lost = json_patch::diff(&released["decrypted"], &json!(run)).0;
    lost.retain(|operation| !matches!(operation, json_patch::PatchOperation::Add(_)));
    assert_eq!(lost, []);
    let texts = run
        .patch
        .unwrap()
        .apply(&[Original::Text("a = 1\nb = 0\n".into())])
        .unwrap();
    assert_eq!(texts["src/cart.py"].as_deref(), Some("a = 1\nb = 2\n"));
}
