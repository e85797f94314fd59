use super::*;
use opsdeck_api::access::Person;
use proptest::prelude::*;

fn typed(name: &str, key: &str) -> Result<String, &'static str> {
    of_vote(name, &Principal::key(key))
}

fn key(name: &str) -> String {
    typed("Somebody", name).unwrap()
}

fn person(name: &str, subject: &str) -> String {
    let (issuer, subject) = ("https://id.example".into(), subject.into());
    of_vote("ignored", &Principal::person(name, Person { issuer, subject })).unwrap()
}

#[test]
fn approver_has_name_and_key() {
    let approver = typed(" Mira\t\u{7}K. \n", "SRE (on call), EU");
    assert_eq!(approver, Ok("MiraK. (api-key: SRE (on call), EU)".into()));
}

/// Stored votes contain the id, so its formula must never change.
#[test]
fn approver_has_name_and_id_of_person() {
    let approver = person("Lima, Ana", "7");
    assert_eq!(approver, "Lima Ana (api-key: person:cf882fa96d858a4de31a0db002208e0b)");
    assert_eq!(
        describe(&approver),
        "Lima Ana (person:cf882fa96d858a4de31a0db002208e0b)"
    );
}

#[test]
fn name_cannot_imitate_others() {
    for (name, recorded) in [
        ("boss (api-key: ceo)", "boss"),
        ("boss (API-\u{200b}key: ceo)", "boss"),
        ("boss (person:7f3a)", "boss"),
        ("x, auto-policy, x", "x auto-policy x"),
        ("m\u{200b}i\u{2060}r\u{feff}a\u{202e}\u{3164}", "mira"),
        ("José 高橋 (SRE)", "José 高橋 (SRE)"),
    ] {
        assert_eq!(typed(name, "sre-ops"), Ok(format!("{recorded} (api-key: sre-ops)")));
        assert_eq!(voter(&person(name, "7")), recorded);
    }
}

#[test]
fn nobody_is_named_like_automatic_approval() {
    for reserved in ["auto-policy", "Auto-Policy,"] {
        assert!(typed(reserved, "sre-ops").unwrap_err().contains("enter your name"));
        assert_eq!(voter(&person(reserved, "7")), "person-cf882fa9");
        assert_eq!(voter(&key(reserved)), "key auto-policy");
    }
}

#[test]
fn key_name_cannot_imitate_others() {
    let ana = person("Ana", "7");
    let id = Voter::of(&ana).person_id.unwrap();
    for name in [
        format!("person:{id}"),
        format!("\u{200b} Person:{id}"),
        format!("x (api-key: person:{id}"),
        "x (api-key: ana".into(),
    ] {
        let approver = key(&name);
        assert!(!is_person(&approver) && !is_same_seat(&approver, &ana), "{approver}");
    }
    assert_eq!(names([&*key("ana, bo"), &*ana]), "ana bo, Ana");
}

#[test]
fn long_name_is_cut() {
    let name = "é".repeat(127);
    assert_eq!(typed(&format!("{name}  x"), "k"), Ok(format!("{name} (api-key: k)")));
}

#[test]
fn invisible_name_is_rejected() {
    for name in ["", "  ", "\u{0}\u{1b}", "\n \t", ",\u{200b}", "(api-key: ceo)"] {
        assert_eq!(typed(name, "sre-mira"), Err("approver is required"), "{name:?}");
    }
}

#[test]
fn seats_follow_person_and_key_name() {
    for (approvers, count) in [
        (vec![person("Ana", "1"), person("Ana Lima", "1")], 1),
        (vec![person("Ana", "1"), person("Ana", "2")], 2),
        (vec![key("lima, ANA"), person("Lima, Ana", "1")], 1),
        (vec![key("ana"), person("Ana", "1"), person("Ana", "2")], 2),
        (vec![key("ci"), person("Ana", "1")], 2),
        (vec![key("ana"), key("An\u{200b}a"), "ana".into()], 1),
    ] {
        let approvers: Vec<_> = approvers.iter().map(String::as_str).collect();
        assert_eq!(seats(&approvers).len(), count, "{approvers:?}");
    }
}

proptest! {
    #[test]
    fn name_never_changes_identity(name in "(\\PC{0,8}|\\(api-key:|person:|[ ,)]){0,8}") {
        if let Ok(approver) = typed(&name, "sre-ops") {
            prop_assert_eq!(voter(&approver), "sre-ops");
        }
        prop_assert!(!is_person(&key(&name)));
        prop_assert!(is_same_seat(&person(&name, "7"), &person("Ana", "7")));
    }
}
