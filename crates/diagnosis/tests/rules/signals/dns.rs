//! Failed lookups of ready pods.

use opsdeck_diagnosis::{Cause, ContainerRef, LogRules, ResourceRef};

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
    let finding = shop.only("kube-dns", Cause::DNSResolutionFailed);
    assert_eq!(finding.changes[0].resource.kind, "ConfigMap");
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
