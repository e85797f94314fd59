//! The weight of a suspect, and the values that reopen access.

use jiff::SignedDuration;
use opsdeck_diagnosis::{Blame, Distance, Facts, Fit, Reopening, reopening, weigh};

fn facts(fit: Fit, distance: Distance, seconds: i64) -> Facts {
    Facts::new(fit, distance, Some(SignedDuration::from_secs(seconds)))
}

#[test]
fn later_proven_and_own_changes_are_cleared() {
    let own_fix = Facts {
        is_by_opsdeck: true,
        ..facts(Fit::Direct, Distance::Own, 5)
    };
    for cleared in [
        facts(Fit::Direct, Distance::Own, -30),
        facts(Fit::Direct, Distance::Own, 1000),
        facts(Fit::Unrelated, Distance::Own, 5),
        own_fix,
    ] {
        assert_eq!(weigh(&cleared), None, "{cleared:?}");
    }
}

#[test]
fn fit_and_nearness_outweigh_distance() {
    let own = weigh(&facts(Fit::Possible, Distance::Own, 200));
    assert!(weigh(&facts(Fit::Possible, Distance::Dependency, 10)) > own);
    assert!(weigh(&facts(Fit::Topical, Distance::Neighbor, 200)) > own);
    assert_eq!(own.unwrap().blame, Blame::Time);
}

#[test]
fn working_old_pods_outweigh_age() {
    let old = Facts {
        splits_pods: true,
        ..facts(Fit::Possible, Distance::Own, 90_000)
    };
    assert_eq!(weigh(&old).unwrap().blame, Blame::Evidence);
}

#[test]
fn reopening_is_found_in_any_syntax() {
    let [off, accepted, credential] = [
        Reopening::Authentication,
        Reopening::AcceptedCredential,
        Reopening::Credential,
    ]
    .map(Some);
    let cases = [
        (
            "data[broker.conf]",
            "listener 1883\nallow_anonymous false",
            "listener 1883\nallow_anonymous true",
            off,
        ),
        (
            "data[grafana.ini]",
            "[auth.anonymous]\nenabled = false",
            "[auth.anonymous]\nenabled = true",
            off,
        ),
        (
            "data[app.yaml]",
            "auth:\n  enabled: true",
            "auth:\n  enabled: false",
            off,
        ),
        (
            "data[app.json]",
            r#"{"auth": {"enabled": true}}"#,
            r#"{"auth": {"enabled": false}}"#,
            off,
        ),
        (
            "data[pg_hba.conf]",
            "host all all all scram-sha-256",
            "host all all all trust",
            off,
        ),
        (
            "data[site.conf]",
            "listen 80;\nauth_basic \"staff\";",
            "listen 80;\n",
            off,
        ),
        ("args", "--port 6379 --requirepass hunter22", "--port 6379", off),
        ("env[DISABLE_AUTH].value", "false", "true", off),
        ("env[REQUIRE_API_KEY].value", "1", "0", off),
        ("env[ALLOW_EMPTY_PASSWORD]", "", "yes", off),
        ("args", "--requirepass hunter22", "--requirepass swordfish", accepted),
        ("env[DB_PASSWORD].value", "hunter22", "swordfish", credential),
        (
            "env[API_TOKEN].valueFrom.secretKeyRef.name",
            "token-2",
            "token-1",
            credential,
        ),
        ("env[AUTH_ENABLED].value", "false", "true", None),
        ("env[AUTH_URL]", "http://auth", "", None),
        (
            "env[MODE].valueFrom",
            "",
            r#"{"configMapKeyRef":{"key":"MODE","name":"web"}}"#,
            None,
        ),
        ("env[TOKEN_TTL].value", "5", "500", None),
        (
            "data[site.conf]",
            "listen 80;\nproxy_pass http://old;",
            "listen 80;\nproxy_pass http://new;",
            None,
        ),
        (
            "data[app.yaml]",
            "auth:\n  url: http://old",
            "auth:\n  url: http://new",
            None,
        ),
        ("data[app.conf]", "port 1\n# allow_anonymous false", "port 2\n", None),
        ("spec.selector.auth", "true", "", None),
    ];
    let wrong = cases.iter().filter(|(field, present, new, expected)| {
        let [present, new] = [*present, *new].map(|text| Some(text).filter(|it| !it.is_empty()));
        reopening(&(*field).into(), present, new) != *expected
    });
    let wrong: Vec<_> = wrong.collect();
    assert!(wrong.is_empty(), "{wrong:?}");
}
