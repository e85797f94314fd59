//! The error of a caller has a rule, and its callee logs the reason.

use opsdeck_diagnosis::{Certainty, Finding};

use super::{FAILED, FAULT, OK, Shop};

const ERROR: &str = "ERROR Get \"https://store:80\": x509: certificate signed by unknown authority";
const REASON: &str = "ERROR renewal refused: the issuer account is suspended, serving the built-in fallback pair";

/// The callee logs a line once, some seconds before now.
fn with_line_of_callee(line: &str, age: i64) -> Finding {
    let shop = Shop::unchanged().breaks("orders", OK, &format!("{FAILED}\n{ERROR}"));
    let shop = shop.log("store", 300, |second| {
        if second == age { line } else { "INFO tick" }.into()
    });
    shop.findings().remove(0)
}

#[test]
fn new_reason_of_callee_leads() {
    let finding = with_line_of_callee(REASON, FAULT + 2);
    assert_eq!(finding.evidence[0].text, REASON, "{finding:#?}");
    assert_eq!(finding.clues[0].text, REASON);
    assert_eq!(finding.certainty, Certainty::Unknown);
    crate::assert_no_advice(&finding);
}

#[test]
fn old_line_and_echo_keep_the_advice() {
    let echo = "ERROR http: TLS handshake error from 10.0.0.7:51234: remote error: tls: bad certificate";
    for finding in [with_line_of_callee(REASON, 290), with_line_of_callee(echo, FAULT)] {
        assert_eq!(finding.evidence[0].text, ERROR);
        assert!(!finding.fix.unwrap().text.is_empty());
    }
}

#[test]
fn other_side_of_error_is_a_clue() {
    let line = "ERROR TLS handshake error from 10.0.0.7:51234: the certificate has another key usage";
    assert!(
        with_line_of_callee(line, FAULT)
            .clues
            .iter()
            .any(|clue| clue.text == line)
    );
}
