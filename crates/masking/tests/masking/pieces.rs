use opsdeck_masking::{Credentials, Unmasked, text};
use serde_json::json;

#[test]
fn error_repeats_no_piece_of_password() {
    for (given, masked) in [
        (
            r#"parse "mysql://shop:Lake4Tree/Moss9@db:3306/shop": invalid port ":Lake4Tree" after host"#,
            r#"parse "mysql://shop:***@db:3306/shop": invalid port ":***" after host"#,
        ),
        (
            "amqp://shop:winter/shop@queue\nport is no integer: 'winter' for shop",
            "amqp://shop:***@queue\nport is no integer: '***' for shop",
        ),
        (
            "redis://:cold@summer@cache: unknown host summer@cache",
            "redis://:***@cache: unknown host ***@cache",
        ),
        (
            r#"parse "mysql://shop:Lake4Tree": invalid port ":Lake4Tree" after host"#,
            r#"parse "mysql://shop:***": invalid port ":***" after host"#,
        ),
        ("password=Lake4Tree$x, read Lake4Tree", "password=***, read ***"),
    ] {
        assert_eq!(text(given), masked);
        let lines = Unmasked::from(given).mask(&Credentials::default());
        assert_eq!(
            Vec::from_iter(lines.into_iter().map(|(_, line)| line)).join("\n"),
            masked
        );
    }
}

#[test]
fn piece_of_known_credential_is_masked() {
    let variables = json!({"env": [
        {"name": "DB_PASSWORD", "value": "winter1987/Lake4Tree#port"},
        {"name": "TOKEN_URL", "value": "https://Login01.example.com/oauth2"},
    ]});
    let masked = Credentials::of([&variables]).mask("invalid port :winter1987, Lake4Tree, at Login01");
    assert_eq!(masked, "invalid port :***, ***, at Login01");
}

#[test]
fn password_hides_no_word_of_others() {
    assert_eq!(
        text("postgres://postgres:postgres@postgres:5432 http://web:http"),
        "postgres://postgres:***@postgres:5432 http://web:http"
    );
    let response = json!(["a://b:ledger/x@c", "ledger"]).to_string();
    assert_eq!(text(&response), r#"["a://b:***@c","ledger"]"#);
}
