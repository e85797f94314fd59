//! The copy of the freezes that tenants may read. It has no people and no reasons, and shows a
//! namespace only to somebody who knows or guesses its name.

use opsdeck_api::fix::Freeze;
use sha2::{Digest as _, Sha256};

const WHOLE_CLUSTER: &str = "*";

/// Returns one line for each freeze.
pub fn encode(freezes: &[Freeze]) -> String {
    let lines = freezes.iter().map(|freeze| line(freeze.namespace.as_deref()));
    lines.collect::<Vec<_>>().join("\n")
}

/// Returns the freezes of a copy that apply to `namespace`.
pub fn decode(copy: &str, namespace: &str) -> Vec<Freeze> {
    let is_frozen = |scope: &Option<&str>| copy.lines().any(|text| text == line(*scope));
    let freeze = |scope: Option<&str>| Freeze {
        namespace: scope.map(Into::into),
        by: "Somebody".into(),
        reason: String::new(),
        since: None,
    };
    [None, Some(namespace)]
        .into_iter()
        .filter(is_frozen)
        .map(freeze)
        .collect()
}

fn line(namespace: Option<&str>) -> String {
    namespace.map_or(WHOLE_CLUSTER.into(), |name| hex::encode(Sha256::digest(name)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn copy_freezes_only_its_scope() {
        let shop = encode(&decode(&line(Some("shop")), "shop"));
        let cluster = encode(&decode(WHOLE_CLUSTER, "shop"));
        let counts = |copy: &str| ["shop", "bank", ""].map(|namespace| decode(copy, namespace).len());
        assert_eq!(
            [counts(""), counts(&shop), counts(&cluster)],
            [[0; 3], [1, 0, 0], [1; 3]]
        );
    }
}
