//! The JSON of `--code-fixes`.

use crate::Target;
use opsdeck_code_fixes::settings::Settings;
use serde_json::json;
use std::ptr;

pub const TARGET: Target = Target {
    name: "agent_settings",
    check,
    seeds,
};

/// A run stores the URL of its repository, which must lead back to its agent.
fn check(bytes: &[u8]) {
    let Ok(settings) = Settings::parse(&String::from_utf8_lossy(bytes)) else {
        return;
    };
    for agent in &settings.agents {
        assert!(!agent.team().is_empty() && !agent.namespaces.contains(&settings.namespace));
        for namespace in &agent.namespaces {
            assert!(ptr::eq(
                settings.agent_at(namespace, &agent.repository()).unwrap(),
                agent
            ));
        }
    }
}

fn seeds() -> Vec<Vec<u8>> {
    let agent = |url| json!({"namespaces": ["shop", "b"], "url": url, "paths": ["src/"], "image": "a", "command": "a"});
    let agents = [
        "https://git.example.com/acme/web.git",
        "http://git.example.com:3000/acme/web/a",
    ]
    .map(agent);
    crate::seeds([json!({"namespace": "work", "image": "a", "service": "a", "agents": agents})])
}
