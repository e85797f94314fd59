//! The groups and the name of a person.

use crate::{Fixture, StandIn};
use serde_json::json;

fn with_groups_claims(claims: &[&str]) -> Fixture {
    Fixture::with(StandIn::start(), |settings| {
        settings.groups_claims = claims.iter().map(|&claim| claim.into()).collect();
    })
}

#[tokio::test]
async fn groups_come_from_names_and_paths() {
    let fixture = with_groups_claims(&["https://example.test/groups", "realm.roles", "hd", "hd.missing"]);
    let claims = json!({
        "https://example.test/groups": ["sre", 7, "", "/Shop "],
        "realm": { "roles": ["admin", "sre"] },
        "hd": "example.test",
        "groups": ["ignored"],
    });
    let groups = fixture.verify_claims(claims).await.unwrap().groups;
    assert_eq!(groups, ["sre", "/Shop ", "admin", "example.test"]);

    let claims = json!({ "realm.roles": "exact", "realm": { "roles": "nested" } });
    assert_eq!(fixture.verify_claims(claims).await.unwrap().groups, ["exact"]);
}

#[tokio::test]
async fn only_verified_email_is_a_group() {
    let fixture = with_groups_claims(&["email"]);
    for (verified, count) in [
        (json!(true), 1),
        (json!("true"), 1),
        (json!(false), 0),
        (json!(null), 0),
    ] {
        let claims = json!({ "email": "ana@example.test", "email_verified": verified });
        assert_eq!(fixture.verify_claims(claims).await.unwrap().groups.len(), count);
    }
}

#[tokio::test]
async fn overage_counts_only_for_claim_groups() {
    let (groups, roles) = (Fixture::new(), with_groups_claims(&["roles"]));
    for claims in [
        json!({ "_claim_names": { "groups": "src1" } }),
        json!({ "hasgroups": true }),
    ] {
        assert!(groups.verify_claims(claims.clone()).await.unwrap().has_too_many_groups);
        assert!(!roles.verify_claims(claims).await.unwrap().has_too_many_groups);
    }
}

#[tokio::test]
async fn name_is_first_usable_claim() {
    let fixture = Fixture::new();
    for (claims, name) in [
        (json!({ "email": "a@b.test", "preferred_username": "a.b" }), "a@b.test"),
        (json!({ "email": "ceo@b.test", "email_verified": false }), "ana"),
        (json!({ "preferred_username": "a.b", "name": "Ana B" }), "a.b"),
        (
            json!({ "email": "\u{200b}", "name": " Jo\u{202e}ão\n\u{3164}" }),
            "João",
        ),
        (json!({ "name": "é".repeat(500) }), &"é".repeat(128)),
        (json!({ "sub": "\u{200b}" }), "unnamed"),
    ] {
        assert_eq!(fixture.verify_claims(claims).await.unwrap().name, name);
    }
}
