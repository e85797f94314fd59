use opsdeck_masking::{Credentials, Unmasked, text};
use serde_json::json;

/// Writes the markers for `<` and `>`, and a full line of Base64 for `§`.
fn pem(form: &str) -> String {
    form.replace('<', "-----BEGIN EC PRIVATE KEY-----")
        .replace('>', "-----END EC PRIVATE KEY-----")
        .replace('§', &"Made0/Up".repeat(8))
}

fn assert_masked(cases: &[(&str, &str)]) {
    for (form, masked) in cases {
        assert_eq!(text(&pem(form)), *masked);
        assert_eq!(text(&json!(pem(form)).to_string()), json!(masked).to_string());
    }
}

#[test]
fn key_is_masked_to_its_end() {
    assert_masked(&[
        ("a\n<\nMII\n>\nb\n<\nMII\n>\nc", "a\n***\nb\n***\nc"),
        ("SECRET_KEY=<\nMII\n>\nb", "SECRET_KEY=***\nb"),
        ("got < § § Q== > twice", "got *** twice"),
        ("  <\r\n  §\r\n  >\r\nb", "  ***\r\nb"),
        ("<\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-128-CBC,0A\n\n§\n>", "***"),
        (r#"{"a":"<\\nM\/I\\n>\\nb"}"#, r#"{"a":"***\\nb"}"#),
    ]);
    assert_eq!(text(&pem("MII\nQ==\n>\nb")), "***\nb");
}

#[test]
fn mask_ends_at_first_other_line() {
    assert_masked(&[
        (
            "expected <\nretrying\nFATAL no key",
            "expected ***\nretrying\nFATAL no key",
        ),
        (
            "no < in tls.key\nFATAL no key\nno >",
            "no *** in tls.key\nFATAL no key\nno ***",
        ),
        ("<\n§\n§\nMade0/UpMa\nFATAL no key", "***\n***\nFATAL no key"),
        ("<\n§\nnext try\n<\n§\n>\nb", "***\nnext try\n***\nb"),
    ]);
}

#[test]
fn prefixed_or_interrupted_key_is_masked() {
    assert_masked(&[
        ("I: <\nI: §\nI: MadeUpQ=\nI: >\nb", "I: ***\nI: ***\nI: ***\nI: ***\nb"),
        ("<\n§\nGET /\n§\nGET /\n§\n>", "***\nGET /\n***\nGET /\n***\n***"),
        ("I: §\nI: >", "I: ***\nI: ***"),
    ]);
}

#[test]
fn known_key_does_not_uncover_another() {
    let credentials = Credentials::of([&json!({"pem": pem("<\nMII\n>")})]);
    assert_eq!(credentials.mask(&pem("<\n§\n>")), "***");
}

#[test]
fn lines_after_key_keep_their_positions() {
    let lines = Unmasked::from(pem("a\n<\n§\n>\nb").as_str()).mask(&Credentials::default());
    assert_eq!(lines, [(0, "a".into()), (1, "***".into()), (4, "b".into())]);
}
