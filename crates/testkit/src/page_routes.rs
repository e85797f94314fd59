//! Reads the routes of the pages from their source, so that the tests of tenants and passwords
//! request every new page without a list of their own.

use opsdeck_api::{kinds::KINDS, operation::WorkloadOperation};
use opsdeck_resources::Address;
use regex::Regex;
use std::collections::BTreeSet;

const OBJECT: &str = "/:namespace/:name";
/// These routes of the server show no objects.
const NO_PAGES: [&str; 6] = ["/act", "/docs/api", "/index.html", "/pkg-", "/session", "/sign-in/"];

fn routes() -> BTreeSet<String> {
    let find = |pattern: &str, source: &str| {
        let pattern = Regex::new(pattern).unwrap();
        let found = pattern.captures_iter(source);
        let routes: Vec<_> = found.map(|it| it[1].replace("/{namespace}/{name}", OBJECT)).collect();
        assert!(!routes.is_empty(), "{pattern} finds no route");
        routes
    };
    let of_app = find(r#"path!\("([^"]+)"\)"#, include_str!("../../../app/src/routes.rs"));
    let of_server = find(r#"\.route\(\s*"([^"]+)""#, include_str!("../../../server/src/pages.rs"));
    let mut routes: BTreeSet<_> = of_app.into_iter().chain(of_server).collect();
    routes.extend(WorkloadOperation::ALL.map(|it| format!("/workloads{OBJECT}/{}", it.as_str())));
    let (_, tabs) = include_str!("../../../app/src/pages/workloads.rs")
        .split_once("const TABS")
        .unwrap();
    let tabs = find(r#"\("(\w+)", "#, tabs.split_once("\n];").unwrap().0);
    routes.extend(tabs.iter().map(|tab| format!("/workloads{OBJECT}?tab={tab}")));
    routes.retain(|route| !NO_PAGES.iter().any(|start| route.starts_with(start)));
    routes
}

/// Returns each page for each of these objects, for the workloads, which are namespace and name,
/// and for the node. Panics if a route is of an unknown form.
pub fn pages(objects: &[Address], workloads: &[(&str, &str)], node: &str) -> BTreeSet<String> {
    let mut pages = BTreeSet::new();
    for route in routes() {
        let Some((list, rest)) = route.split_once(OBJECT) else {
            if route == "/:list" {
                pages.extend(KINDS.iter().map(|info| info.page.to_owned()));
            } else if route == "/nodes/:name" {
                pages.insert(format!("/nodes/{node}"));
            } else {
                assert!(!route.contains([':', '{']), "{route}: add values for its parameters");
                pages.insert(route.clone());
            }
            continue;
        };
        assert!(!rest.contains([':', '{']), "{route}: add values for its parameters");
        let is_known = ["/:list", "/workloads"].contains(&list) || KINDS.iter().any(|info| info.page == list);
        assert!(is_known, "{route}: add the objects that its name refers to");
        if list == "/workloads" {
            for (namespace, name) in workloads {
                pages.insert(format!("{list}/{namespace}/{name}{rest}"));
            }
        }
        for Address { kind, namespace, name } in objects {
            let info = kind.info().unwrap();
            if list == "/:list" || list == info.page {
                pages.insert(format!("{}/{namespace}/{name}{rest}{}", info.page, info.page_query));
            }
        }
    }
    pages
}
