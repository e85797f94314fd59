use opsdeck_masking::{Credentials, unmasks};
use serde_json::{Value, json};

fn container(variables: &[(&str, &str)]) -> Value {
    let env = variables
        .iter()
        .map(|(name, value)| json!({"name": name, "value": value}));
    json!({"image": "postgres:16", "env": Value::from_iter(env)})
}

#[test]
fn masked_value_is_masked_elsewhere() {
    let mut object = container(&[
        ("DB_PASSWORD", "correct \"horse\""),
        ("PIN", "4711"),
        ("SMTP", "Tr0ub4dor&3"),
        ("DSN", "postgres://a:first-one@db,redis://b:second-one@cache"),
    ]);
    object["args"] = json!(["--token", "from-flag"]);
    object["file"] = "level: debug\n  password: 'from-file'\n".into();
    object["applied"] = container(&[("OLD_PASSWORD", "from-json")]).to_string().into();
    let credentials = Credentials::of([&object]);
    for (given, masked) in [
        ("is correct \"horse\".", "is ***."),
        (r#"{"a":"correct \"horse\""}"#, r#"{"a":"***"}"#),
        ("4711, not 47110", "***, not 47110"),
        ("xTr0ub4dor&3x", "x***x"),
        ("first-one second-one db", "*** *** db"),
        ("from-flag from-file from-json debug", "*** *** *** debug"),
    ] {
        assert_eq!(credentials.mask(given), masked);
    }
}

#[test]
fn config_map_has_variables_and_files() {
    let data = json!({"APP_KEY": "sunshine", "redis.conf": "port 6379\nrequirepass swordfish\n"});
    let credentials = Credentials::of([&json!({"kind": "ConfigMap", "data": data})]);
    assert_eq!(credentials.mask("sunshine 6379 swordfish"), "*** 6379 ***");
}

#[test]
fn overlapping_values_are_masked_whole() {
    let object = container(&[("A_TOKEN", "NOTE: swo"), ("B_TOKEN", "swordfish")]);
    assert_eq!(Credentials::of([&object]).mask("NOTE: swordfish!"), "***!");
}

#[test]
fn variable_cannot_mask_image() {
    let object = container(&[("A_TOKEN", "postgres:16"), ("B_TOKEN", "postgres")]);
    assert_eq!(
        Credentials::of([&object]).mask("image: postgres:16"),
        "image: postgres:16"
    );
}

#[test]
fn only_harmless_name_unmasks() {
    for value in ["x", "swordfish"] {
        let before = container(&[("DB_PASSWORD", value)]);
        assert!(unmasks(&before, &container(&[("NOTE", value)])));
        assert!(!unmasks(&before, &container(&[("DATABASE_PASSWORD", value)])));
        assert!(!unmasks(&before, &container(&[("DB_PASSWORD", "other")])));
        assert!(!unmasks(&before, &container(&[])));
    }
    let args = |flag: &str| json!({"args": [flag, "swordfish"]});
    let copy = ("PLAIN", "x-sunshine");
    assert!(unmasks(
        &container(&[("DB_PASSWORD", "sunshine"), copy]),
        &container(&[copy])
    ));
    assert!(unmasks(&args("--password"), &args("--note")));
}

#[test]
fn escapes_of_loggers_hide_no_value() {
    let credentials = Credentials::of([&container(&[("DB_PASSWORD", "&sword/fïsh+")])]);
    for escaped in [r"\u0026sword/fïsh+", r"&sword\/f\u00efsh\u002B"] {
        assert_eq!(credentials.mask(&format!(r"\u003c{escaped}\/")), r"\u003c***\/");
    }
}

#[test]
fn choice_of_implementation_masks_no_word() {
    let choice = container(&[("TOKEN_STORE", "memory")]);
    let applied = json!({"applied": choice.to_string()});
    let config = json!({"kind": "ConfigMap", "data": {"TOKEN_STORE": "memory"}});
    assert_eq!(
        Credentials::of([&choice, &applied, &config]).mask("out of memory"),
        "out of memory"
    );
    assert!(unmasks(&choice, &container(&[("NOTE", "memory")])));
    for (name, value) in [
        ("TOKEN_STORE", "hunter2"),
        ("TOKEN_PROD", "memory"),
        ("PASSWORD_STORE", "memory"),
    ] {
        assert_eq!(
            Credentials::of([&choice, &container(&[(name, value)])]).mask(value),
            "***"
        );
    }
}
