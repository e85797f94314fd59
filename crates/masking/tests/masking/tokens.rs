use opsdeck_masking::text;

#[test]
fn known_shapes_are_masked() {
    for (given, masked) in [
        (
            "-H 'Authorization: Basic YWRtaW4=' x",
            "-H 'Authorization: Basic ***' x",
        ),
        ("sent Bearer abc.def-123 twice", "sent Bearer *** twice"),
        ("Set-Cookie: a=b; Path=/", "Set-Cookie: ***"),
        ("-H 'X-API-Key: abc'", "-H 'X-API-Key: ***'"),
        ("psql password=x host=db", "psql password=*** host=db"),
        ("DB_PASSWORD='x' run", "DB_PASSWORD='***' run"),
        (r#"{"apiKey": "x", "a": 1}"#, r#"{"apiKey": "***", "a": 1}"#),
        ("login --token x --user y", "login --token *** --user y"),
        ("dial postgres://app:x@db/shop", "dial postgres://app:***@db/shop"),
        (
            "-----BEGIN RSA PRIVATE KEY-----\nMII\n-----END RSA PRIVATE KEY-----",
            "***",
        ),
        (
            "https://0123456789abcdef@sentry.example/1",
            "https://***@sentry.example/1",
        ),
        (
            "dial app:x@db.shop.svc:5432: refused",
            "dial app:***@db.shop.svc:5432: refused",
        ),
        ("DSN=app:x@db.example/shop", "DSN=app:***@db.example/shop"),
        ("cannot parse app:x@db", "cannot parse app:***@db"),
        ("root:x@tcp(db:3306)/shop", "root:***@tcp(db:3306)/shop"),
        ("jdbc:oracle:thin:app/x@db:1521", "jdbc:oracle:thin:app/***@db:1521"),
        ("Server=db;Pwd=x;", "Server=db;Pwd=***;"),
        ("https://a.example/b?sv=1&sig=x", "https://a.example/b?sv=1&sig=***"),
        ("Config{User:a Password:x}", "Config{User:a Password:***}"),
        ("--requirepass x", "--requirepass ***"),
        ("redis-cli -h r -a x ping", "redis-cli -h r -a *** ping"),
        ("curl -s -u app:x host", "curl -s -u app:*** host"),
        ("mysql -uroot -px", "mysql -uroot -p***"),
        (
            "['mysqldump', '-uroot', '-px', 'shop']",
            "['mysqldump', '-uroot', '-p***', 'shop']",
        ),
        ("['redis-cli', '-a', 'x']", "['redis-cli', '-a', '***']"),
        ("got eyJhbGci.eyJzdWIi.c-2_x", "got ***"),
        ("AKIAIOSFODNN7EXAMPLE denied", "*** denied"),
        ("ghp_abcdefghijklmnopqrstuvwxyz0123456789", "***"),
        ("glpat-abcdefghij0123456789", "***"),
        ("AIzaSyA1234567890abcdefghijklmnopqrstuv", "***"),
        ("got opsdeck_abcdefghij0123456789_ABCDEFGHIJ-0123456789a", "got ***"),
        ("xoxb-1234567890-abc", "***"),
        (
            "https://hooks.slack.com/services/T0/B0/x",
            "https://hooks.slack.com/***",
        ),
        ("sk_live_abcdefghij0123456789", "***"),
        ("sk-ant-abcdefghij0123456789", "***"),
        ("npm_abcdefghijklmnopqrstuvwxyz0123456789", "***"),
        ("pypi-AgEIcHlwaS5vcmcCJ", "***"),
        ("SG.abcdefghij0123456789.abcdefghij0123456789", "***"),
        ("hvs.abcdefghij0123456789", "***"),
        ("Ana (api-key: key-2e7d2c03a950)", "Ana (api-key: key-***)"),
    ] {
        assert_eq!(text(given), masked);
    }
}

#[test]
fn ordinary_texts_stay() {
    for given in [
        "invalid token: expired",
        "the bearer of this message",
        "password is missing",
        "secret edge-tls was rotated",
        "see https://docs.example/auth?page=2",
        "opsdeck_notification_delivery_duration_seconds_count 1",
        "max tokens: 4096",
        "pull nginx:1.27@sha256:0134e292db09e347",
        "granted to oidc:ana@example.com",
        "pod api-key-2e7d2c03a950 failed",
    ] {
        assert_eq!(text(given), given);
    }
}

#[test]
fn json_stays_valid() {
    let json = r#"{"a":"Cookie: x\n","b":"-----BEGIN PRIVATE KEY-----\nx y\n","c":"{\"token\":\"x\"}"}"#;
    let masked = r#"{"a":"Cookie: ***\n","b":"***\nx y\n","c":"{\"token\":\"***\"}"}"#;
    assert_eq!(text(json), masked);
}

#[test]
fn encoded_credentials_are_masked() {
    for form in [
        "GET /cb?u=postgres%3A%2F%2Fapp%3A§%40db",
        "GET /cb?n=%2Flogin%3Fpassword%3D§%26page%3D2",
        "GET /cb?q=%7B%22token%22%3A%22§%22%7D",
        r#"{"msg":"failed postgres:\/\/app:§@db\/x"}"#,
        "GET /cb?u=http%3A%2F%2Fshop%3A8080%2Fusers%2Fana%40example.com",
    ] {
        let line = form.replace('§', "Hx4mPw82Qa");
        assert_eq!(text(&line), form.replace('§', "***"));
    }
}
