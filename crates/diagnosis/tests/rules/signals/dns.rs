//! Failed lookups of ready pods.

use opsdeck_diagnosis::{Cause, ContainerRef, LogRules, ResourceRef, Severity};

use super::{DAY, FAILED, FAULT, OK, Shop, ago};

#[test]
fn edit_of_cluster_dns_is_blamed() {
    let shop = Shop::new(|app| app.edit = if app.name == "kube-dns" { FAULT + 30 } else { app.edit });
    let mut shop = shop.breaks(
        "orders",
        OK,
        &format!("ERROR lookup: Name or service not known\n{FAILED}"),
    );
    shop.0.use_dns_as_context();
    // One team's log cannot make the DNS critical, so the client keeps its own page.
    let findings = shop.findings();
    let found = Vec::from_iter(findings.iter().map(|it| (it.resource.name.as_str(), it.severity)));
    assert_eq!(found, [("orders", Severity::Critical), ("kube-dns", Severity::High)]);
    assert_eq!(findings[1].cause, Cause::DNSResolutionFailed);
    assert_eq!(findings[1].changes[0].resource.kind, "ConfigMap");
}

#[test]
fn changed_clients_do_not_blame_cluster_dns() {
    let failing = |rollout: i64, host: &str| {
        let mut shop = Shop::new(|app| match app.name {
            "mail" => (app.namespace, app.rollout) = ("post", rollout),
            "store" => app.rollout = rollout,
            _ => {}
        });
        let line = |second: i64| {
            let time = ago(second);
            if second > FAULT {
                return format!("{time} {OK}\n");
            }
            format!("{time} ERROR lookup {host}: Temporary failure in name resolution\n{time} {FAILED}\n")
        };
        let log: String = (1..=300).rev().map(line).collect();
        for (namespace, name) in [("shop", "store"), ("post", "mail")] {
            let workload = ResourceRef::new("Deployment", namespace, name);
            let container = ContainerRef::new(namespace, &format!("{name}-2-a"), "app");
            let rules = LogRules::default();
            (shop.0.log_counts).add(&workload, &container, ago(300)..ago(0), &log, &rules, str::to_owned);
        }
        let mut names: Vec<String> = shop.findings().into_iter().map(|it| it.resource.name).collect();
        names.sort();
        names
    };
    assert_eq!(failing(DAY, "ordrs"), ["kube-dns"]);
    assert_eq!(failing(FAULT + 10, "orders.shop.svc"), ["kube-dns"]);
    assert_eq!(failing(FAULT + 10, "ordrs"), ["mail", "store"]);
}

#[test]
fn failing_upstream_needs_only_one_client() {
    let blamed = |other: &str| {
        let error = "ERROR dial tcp: lookup pay.example.net on 10.96.0.10:53: server misbehaving";
        let mut shop = Shop::unchanged().breaks("mail", OK, &format!("{error}\n{FAILED}"));
        let line =
            |name| format!("[ERROR] plugin/errors: 2 {name}. A: read udp 10.0.0.5:4123->10.1.0.2:53: i/o timeout");
        let lines = ["pay.example.net", other].repeat(3).into_iter().map(line);
        (shop.0.logs).add(ContainerRef::new("kube-system", "kube-dns-2-a", "app"), lines, false);
        shop.findings().remove(0).resource.name
    };
    assert_eq!(blamed("mail.example.org"), "kube-dns");
    assert_eq!(blamed("www.example.net"), "mail");
}
