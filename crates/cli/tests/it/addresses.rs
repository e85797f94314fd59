//! The masking of addresses and of an admin's patterns for a model.

use opsdeck_domain::masking::{Scrubber, for_model};
use regex::Regex;

#[test]
fn addresses_become_placeholders() {
    let placeholder = Regex::new(r"\[(ip|email)-[0-9a-f]{6}\]").unwrap();
    for (text, expected) in [
        ("to <joão.o'neil+a@mail.example.com>.", "to <email>."),
        ("GET /?u=jane%40example.com&a=1", "GET /?u=email&a=1"),
        (
            "tcp 192.0.2.7:80->192.0.2.8.443, 192.0.2.0/24.",
            "tcp ip:80->ip.443, ip/24.",
        ),
        ("[2001:db8::1]:80 peer:2001:db8::2: reset", "[ip]:80 peer:ip: reset"),
        ("2001:db8:0:0:0:0:0:1:54321 ::ffff:192.0.2.7", "ip:54321 ::ffff:ip"),
    ] {
        assert_eq!(placeholder.replace_all(&for_model(text), "$1"), expected);
    }
}

#[test]
fn similar_texts_stay() {
    let text = "2026-09-23T12:00:00Z std::bad_alloc Face::add 1.34.3 1.3.6.1.4.1 127.0.0.1:80 0.0.0.0 [::1] :::80 \
        ::1:5432 web@sha256:ab12 react@18.2.0 postgres://app:***@db.shop.svc/a 00:1a:2b:3c:4d:5e";
    assert_eq!(for_model(text), text);
}

#[test]
fn equal_addresses_stay_equal() {
    assert_eq!(
        for_model("Jane@Example.com 2001:DB8:0::1"),
        for_model("jane@example.com 2001:db8::1")
    );
    assert_ne!(for_model("192.0.2.7"), for_model("192.0.2.8"));
}

#[test]
fn patterns_split_outside_of_brackets() {
    let scrubber = Scrubber::new("card-\\d{2,4}, id=[^,(]+,\nx\\,y,z*", true).unwrap();
    assert_eq!(scrubber.scrub("card-123 id=7, x,y 192.0.2.7"), "*** ***, *** 192.0.2.7");
    assert_eq!(
        Scrubber::new("a,(hunter2", false).unwrap_err(),
        "pattern 2 is invalid: unclosed group"
    );
}
