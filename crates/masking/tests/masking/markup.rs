use opsdeck_masking::text;
use proptest::prelude::*;
use serde_json::{Value, json};

#[test]
fn credential_is_masked_in_any_markup() {
    for form in [
        "<user>app</user><password>§</password>",
        r#"<wsse:Password Type="PasswordText">§</wsse:Password>"#,
        "<db-password>\n    §\n  </db-password>",
        "<secret><![CDATA[§]]></secret>",
        "<password><value>§</value></password>",
        r#"<property name="db.password" value="§"/>"#,
        "<add value='§'\n  key='ApiKey' />",
        r#"<entry key="password">§</entry>"#,
        "<name>fs.s3a.secret.key</name>\n<value>§</value><name>port</name><value>1</value>",
        r#"<Realm user="app" bindCredential="§">"#,
        "&lt;password&gt;§&lt;/password&gt;",
        r"\u003cpassword\u003e§\u003c/password\u003e",
    ] {
        for value in ["swordfish", "p@ss w/0rd>"] {
            let (given, masked) = (form.replace('§', value), form.replace('§', "***"));
            assert_eq!(text(&given), masked);
            assert_eq!(text(&masked), masked);
            assert_eq!(text(&json!(given).to_string()), json!(masked).to_string());
        }
    }
}

#[test]
fn markup_without_credentials_stays() {
    for given in [
        "usage: login <user> <password> [<host>]",
        "usage: load --user <name> -p <password> FILE",
        "expected <user>:<password>@<host> or [<token>]",
        "<Code>InvalidToken</Code><Message>The token has expired</Message>",
        "<passwordFile>/etc/db</passwordFile><useToken>true</useToken>",
        r#"<property name="user" value="app"/>"#,
        r#"<input name="password"/><value>3</value>"#,
    ] {
        assert_eq!(text(given), given);
    }
}

#[test]
fn broken_element_is_masked() {
    for (given, masked) in [
        ("near <password>sword<fish9</password>", "near <password>***</password>"),
        ("near <password><swordfish</password>", "near <password>***</password>"),
        ("near <password>swordfish", "near <password>***"),
        (
            "<password> or <password>swordfish</password>",
            "<password> or <password>***</password>",
        ),
    ] {
        assert_eq!(text(given), masked);
        assert_eq!(text(&json!(given).to_string()), json!(masked).to_string());
    }
}

#[test]
fn unclosed_names_hide_no_credential() {
    let names = "<name><![CDATA[".repeat(10_000);
    let element = |value: &str| format!("{names}<name><![CDATA[password]]></name><value>{value}</value>");
    assert_eq!(text(&element("swordfish")), element("***"));
}

proptest! {
    #[test]
    fn json_with_markup_stays_valid(
        texts in prop::array::uniform3(r#"(<secret>|</secret>|<a pwd=|<!\[CDATA\[|\]\]|[x>, "'\\\né]){0,7}"#),
    ) {
        let [a, b, c] = &texts;
        let json = json!([{a: b}, {b: 1}, {c: [a]}, texts]).to_string();
        prop_assert!(serde_json::from_str::<Value>(&text(&json)).is_ok(), "{}", text(&json));
    }
}
