use opsdeck_masking::{Credentials, text};
use proptest::prelude::*;
use serde_json::{Value, json};

fn known(password: &str) -> Credentials {
    Credentials::of([&json!({"env": [{"name": "DB_PASSWORD", "value": password}]})])
}

/// Also checks the text as a string of JSON, as in a response or a structured log.
#[track_caller]
fn assert_masked(form: &str, value: &str) {
    let (given, masked) = (form.replace('§', value), form.replace('§', "***"));
    assert_eq!(text(&given), masked);
    assert_eq!(text(&masked), masked);
    assert_eq!(text(&json!(given).to_string()), json!(masked).to_string());
}

#[test]
fn cut_off_credential_is_masked() {
    for (password, kept) in [
        ("Kq7Zx2Lm9Vb4Nc8Rt5Yw3P", "Kq7Zx2Lm9Vb4Nc8"),
        ("Kq7Zx2Lm9Vb4Nc8Rt5Yw3P", "Kq7Zx2Lm"),
        ("correct horse battery staple", "correct horse b"),
        ("überraschungsei-im-mai", "überraschungsei"),
    ] {
        for form in [
            "open('db', '§...')",
            "got \"§\"... 7 more characters",
            "as shop:§… failed",
        ] {
            let (mut given, masked) = (form.replace('§', kept), form.replace('§', "***"));
            assert_eq!(
                known(password).mask(&json!(given).to_string()),
                json!(masked).to_string()
            );
            known(password).mask_repeats(&mut given);
            assert_eq!(given, masked);
        }
    }
    let credentials = known("Kq7Zx2Lm9Vb4Nc8Rt5Yw3P");
    assert_eq!(credentials.mask("assert 'Kq7Zx2Lm9V...Yw3P'"), "assert '***...***'");
}

#[test]
fn mask_confirms_no_further_character() {
    let credentials = known("Kq7Zx2Lm9Vb4Nc8Rt5Yw3P");
    assert_eq!(credentials.mask("Kq7Zx2Lm9... Kq7Zx2LmA..."), "***... ***...");
}

#[test]
fn words_before_ellipsis_stay() {
    for (password, given) in [
        ("postgres123456", "Waiting for postgres..."),
        ("postgres123456", "postgres is starting up..."),
        ("connection-pool-7", "connection refused, retrying..."),
        ("Kq7Zx2Lm9Vb4Nc8Rt5Yw3P", "Kq7Z..."),
    ] {
        assert_eq!(known(password).mask(given), given);
    }
}

#[test]
fn start_of_variable_hides_no_image() {
    let container = json!({"image": "evil/web2:v1...", "env": [{"name": "A_TOKEN", "value": "evil/web2:v1-and-more"}]});
    let credentials = Credentials::of([&container]);
    assert_eq!(credentials.mask("image: evil/web2:v1..."), "image: evil/web2:v1...");
    assert_eq!(credentials.mask("evil/web2:v1-and-more"), "***");
}

#[test]
fn password_among_arguments_is_masked() {
    for form in [
        "#0 /app/db.php(7): mysqli_connect('db', 'shop', '§...', 'orders')",
        "#0 /app/db.php(7): PDO->__construct('mysql:host=db;d...', 'shop', '§', Array)",
        "#1 [internal function]: mysqli->real_connect('db', 'shop', '§', NULL, 3306)",
        r"#2 /app/q.php(9): PhpAmqpLib\Connection\AMQPStreamConnection->__construct('mq', 5672, 'shop', '§')",
        r"#0 /app/a.php(3): ldap_bind(Object(LDAP\Connection), 'cn=shop,dc=acme', '§')",
        "#0 /app/a.php(3): ftp_login(Resource id #5, 'shop', '§')",
        "#0 /app/a.php(3): password_verify('§', '§')",
        r#"DBI::connect("dbi:Pg:host=db", "shop", "§") called at /app/db.pl line 4"#,
        r#"DBI::connect("DBI", "dbi:Pg:host=db", "shop", "§") called at /app/db.pl line 4"#,
        "#0 /app/db.php(7): mysqli_connect(NULL, 'shop', '§', 'orders')",
        r#"    smtp.login("shop", "§")"#,
        "    requests.get(url, auth=('shop', '§'))",
    ] {
        for value in ["swordfish", "Kq7Zx2Lm9Vb4Nc8", "p(a, s)/4.5"] {
            assert_masked(form, value);
        }
    }
    assert_masked("#0 /app/db.php(7): mysqli_connect('db', 'shop', '§')", "it's4me");
    assert_masked("#0 /app/db.php(7): mysqli_connect('db', 'shop', '§", "swordf");
    assert_masked("#0 /app/db.php(7): oci_connect('shop', '§')", "hunter22");
    assert_masked("#0 /app/cache.php(7): Redis->auth('§')", "hunter22");
}

#[test]
fn random_argument_of_frame_is_masked() {
    assert_masked(
        r"#3 /app/pay.php(9): App\Pay->charge(12, '§...', 'EUR')",
        "Kq7Zx2Lm9Vb4Nc8",
    );
    assert_masked(r#"Pay::charge("§") called at /app/pay.pl line 4"#, "4f9a77b01c3d5e6f");
}

#[test]
fn password_behind_user_is_masked() {
    for form in [
        "  auth: 'shop:§',",
        r#"{"proxyAuth":"ana@example.com:§","port":443}"#,
        "[CURLOPT_USERPWD] => 'shop:§'",
    ] {
        for value in ["swordfish", "Kq7Zx2:Lm9/Vb4"] {
            assert_masked(form, value);
        }
    }
    assert_masked("basic_auth=shop:§ host=db", "hunter22");
}

#[test]
fn header_value_in_list_is_masked() {
    for form in [
        "'x-api-key': [ 'x-api-key', '§' ],",
        "'x-api-key': [\n  'X-Api-Key',\n  '§'\n],",
        "authorization: [ 'Authorization', 'SSWS §' ]",
        "cookie: [ 'Cookie', '§' ]",
        r#"{"X-Auth-Token":["§","§"],"Accept":["*/*"]}"#,
    ] {
        for value in ["swordfish", "k-4f9a/77+b"] {
            assert_masked(form, value);
        }
    }
    assert_masked(
        "rawHeaders: [\n  'Host',\n  'pay',\n  'X-Api-Key',\n  '§',\n  'Accept'\n]",
        "k-4f9a77",
    );
}

#[test]
fn ordinary_frames_stay() {
    for given in [
        "#0 /app/pricing.php(2): json_decode('{', NULL, 512, 4194304)",
        r"#1 /app/Container.php(80): Container->bind('App\Cache', 'App\RedisCache')",
        "#2 /app/Router.php(12): Router->dispatch('GET', '/orders/4711', 'OAuth2Controller')",
        "#3 /app/Db.php(31): Connection->query('SELECT * FROM o...', 'orders', 'id')",
        "#4 /app/cache.php(5): Redis->connect('redis', 6379)",
        "#5 /app/Users.php(5): Users->login('ana@example.com')",
        "#6 /app/db.php(7): PDO->__construct('mysql:host=db', 'shop', Object(SensitiveParameterValue))",
        "\tat org.postgresql.Driver.connect(Driver.java:297)",
        "    at TCPConnectWrap.afterConnect [as oncomplete] (node:net:1611:16)",
        "net.(*Dialer).connect(0xc000112000, {0x7a1b20, 0x3})",
        "    sock.connect(('db', 5432))",
        "auth: 'keycloak:8080/realms/shop'",
        "auth: 'https://login.example.com'",
        "auth: dial: connection refused",
        "auth: 'error: expired'",
        "image: acme/auth:v2:x86-64",
        "allowedHeaders: [ 'Authorization', 'Content-MD5', 'X-Api-Key', 'X-B3-TraceId', 'Cookie', 'Accept' ]",
        "'x-request-id': [ 'x-request-id', '4f9a77b01c' ]",
        r#"{"api-key":["must not be blank"]}"#,
    ] {
        assert_eq!(text(given), given);
    }
}

#[test]
fn long_repetitions_take_linear_time() {
    let credentials = known("Kq7Zx2Lm9Vb4Nc8Rt5Yw3P");
    for part in [
        "('",
        "(\"a",
        "login(a,",
        "x-token:['",
        "auth=a:",
        "auth='a:",
        "a...",
        "\\",
    ] {
        let repeated = part.repeat(20_000);
        assert!(!credentials.mask(&repeated).is_empty());
    }
}

proptest! {
    #[test]
    fn json_with_calls_stays_valid(
        texts in prop::array::uniform3(r#"(login\(|connect\(|auth|x-token|a:|Kq7Zx2Lm|\.\.\.|[=:,()\[\] "'\\\né]){0,12}"#),
    ) {
        let [a, b, c] = &texts;
        let json = json!([{a: b}, {b: [1]}, {c: [a]}, texts]).to_string();
        prop_assert!(serde_json::from_str::<Value>(&text(&json)).is_ok(), "{}", text(&json));
    }
}
