//! The start of the present failure, and what follows from it.

use opsdeck_diagnosis::Past;

use super::*;

const ERROR: &str = "ERROR style terrain has no palette";

fn failing_in(periods: &[Range<i64>]) -> impl Fn(i64) -> String {
    move |second| {
        if periods.iter().any(|it| it.contains(&second)) {
            format!("{ERROR}\n{FAILED}")
        } else {
            OK.into()
        }
    }
}

#[test]
fn waves_keep_their_start_until_a_repair() {
    let since = |shop: Shop| {
        let shop = shop.log("mail", 600, failing_in(&[1..61, 301..401]));
        shop.only("mail", Cause::RequestsFail).since
    };
    assert_eq!(since(Shop::unchanged()), Some(ago(400)));
    assert_eq!(since(Shop::new(|app| app.edit = 305)), Some(ago(FAULT)));
}

#[test]
fn ended_outage_in_metrics_hides_nothing() {
    let mut shop = Shop::unchanged();
    for second in (0..900).step_by(15) {
        let value = match second {
            ..=90 => 0.7,
            400..600 => 0.0,
            _ => 1.0,
        };
        let time = ago(second);
        shop.0
            .signals
            .add(&workload("mail"), Signal::SuccessRatio, Point { time, value });
    }
    assert_eq!(shop.only("mail", Cause::RequestsFail).since, Some(ago(90)));
}

#[test]
fn outage_ends_among_usual_failures() {
    let line = |second| {
        if second % 10 == 0 || (400..600).contains(&second) {
            FAILED
        } else {
            OK
        }
        .into()
    };
    Shop::unchanged().log("mail", 700, line).is_quiet();
}

#[test]
fn periodic_error_counts_once_it_lasts() {
    let with_last_wave = |length| {
        let is_wave =
            move |second: i64| second <= length || [300, 500].iter().any(|it| (0..40).contains(&(second - it)));
        Shop::unchanged().log("mail", 700, |it| {
            if is_wave(it) {
                format!("{ERROR}\nsent")
            } else {
                "sent".into()
            }
        })
    };
    with_last_wave(40).is_quiet();
    with_last_wave(120).only("mail", Cause::RequestsFail);
}

#[test]
fn ended_delay_does_not_move_start() {
    let line = |second| {
        if second <= FAULT || (200..400).contains(&second) {
            SLOW
        } else {
            OK
        }
        .into()
    };
    let finding = Shop::unchanged()
        .log("mail", 500, line)
        .only("mail", Cause::SlowResponses);
    assert_eq!(finding.since, Some(ago(FAULT)));
}

#[test]
fn fault_older_than_its_data_says_so() {
    let mut shop = Shop::unchanged().log("mail", 300, |_| format!("{FAILED}\n{OK}\n{OK}"));
    let finding = shop.only("mail", Cause::RequestsFail);
    crate::assert_says(&finding, &["33 % of their requests fail", "The earliest data"]);
    let mut past = Past::default();
    past.resume(vec![(workload("mail"), Cause::RequestsFail, Some(ago(5000)))], ago(0));
    shop.0.past = past.into();
    assert_eq!(shop.only("mail", Cause::RequestsFail).since, Some(ago(5000)));
}

#[test]
fn change_that_has_served_is_no_suspect() {
    let answer = |seconds| {
        let shop = Shop::new(|app| app.rollout = if app.name == "store" { FAULT + seconds } else { DAY });
        let finding = shop.breaks("orders", OK, FAILED).findings().remove(0);
        (finding.resource.name, finding.remedies.len())
    };
    assert_eq!(answer(30), ("store".into(), 1));
    assert_eq!(answer(200), ("orders".into(), 0));
}

#[test]
fn failed_response_with_error_field_is_quoted() {
    let line = r#"{"level":30,"req":{"method":"GET","url":"/a"},"res":{"statusCode":500},"err":{"message":"no tariff"},"msg":"done"}"#;
    let quote = |line: &str| {
        let finding = Shop::unchanged()
            .breaks("mail", OK, line)
            .only("mail", Cause::RequestsFail);
        finding.evidence[0].text.to_string()
    };
    assert_eq!(quote(line), "done: no tariff");
    assert_eq!(quote(&line.replace(":30,", ":50,")), "done: no tariff");
}

#[test]
fn new_line_without_level_is_the_evidence() {
    let (usual, new) = (
        "Processing by OrdersController#show as JSON",
        "Tariff::Closed (the night shift has begun):",
    );
    let shop = Shop::unchanged().breaks("mail", &format!("{usual}\n{OK}"), &format!("{usual}\n{new}\n{FAILED}"));
    assert_eq!(shop.only("mail", Cause::RequestsFail).evidence[0].text, new);
}

#[test]
fn new_pod_of_callee_is_a_suspect() {
    let shop = Shop::unchanged().edit_pod("store", |pod| {
        pod["metadata"]["creationTimestamp"] = json!(ago(FAULT + 5))
    });
    let lines = format!("ERROR the collection orders is empty\n{FAILED}");
    let finding = shop.breaks("orders", OK, &lines).only("orders", Cause::RequestsFail);
    crate::assert_says(&finding, &["when Deployment shop/store got a new pod"]);
    assert_eq!(finding.remedies, []);
}

#[test]
fn errors_of_repaired_client_open_nothing() {
    let shop = || Shop::new(|app| app.name = if app.name == "mail" { "postgres" } else { app.name });
    let database = |shop: Shop| shop.breaks("postgres", "", "ERROR:  duplicate key value");
    let Shop(failing) = database(shop().breaks("web", OK, FAILED));
    let mut earlier = diagnose(&failing, ago(0));
    earlier.findings[0].resource = workload("web");
    let mut replaced = database(shop());
    replaced.only("postgres", Cause::RequestsFail);
    replaced.0.past = Past::after(&failing, &earlier, ago(0)).into();
    replaced.is_quiet();
}

#[test]
fn proxy_of_slow_server_is_not_overloaded() {
    let shop = Shop::new(|app| app.name = if app.name == "web" { "ingress-nginx" } else { app.name });
    let shop = shop.breaks("ingress-nginx", OK, &format!("{SLOW}\n").repeat(8));
    shop.only("ingress-nginx", Cause::SlowResponses);
}

#[test]
fn service_that_selects_workers_is_named() {
    let refused = "ERROR dial tcp 10.0.0.7:80: connect: connection refused";
    let mut shop = Shop::unchanged().edit_pod("mail", |pod| pod["status"]["podIP"] = "10.0.0.7".into());
    for name in ["mail", "store"] {
        let own = Some(name.to_owned());
        let mut object = json!(**shop.0.deployments.iter().find(|it| it.metadata.name == own).unwrap());
        object["spec"]["template"]["metadata"]["labels"]["chart"] = "stock".into();
        if name == "store" {
            object["spec"]["template"]["spec"]["containers"][0]["ports"] = json!([{"containerPort": 80}]);
        }
        shop.0.deployments.retain(|it| it.metadata.name != own);
        shop.0.add("Deployment", vec![object]).unwrap();
        shop = shop.edit_pod(name, |pod| pod["metadata"]["labels"]["chart"] = "stock".into());
    }
    let metadata = json!({"name": "stock", "namespace": "shop", "creationTimestamp": ago(DAY)});
    let service = json!({"metadata": metadata, "spec": {"selector": {"chart": "stock"}, "ports": [{"port": 80}]}});
    shop.0.add("Service", vec![service]).unwrap();
    shop.is_quiet();
    let shop = shop.log("web", 300, |_| format!("{refused}\n{OK}"));
    let finding = shop.only("stock", Cause::ServiceSelectorMismatch);
    crate::assert_says(&finding, &["Deployment shop/mail", "Add app=store to the selector"]);
}

/// Gives a workload its whole log too, as a recording does.
fn recorded(mut shop: Shop, name: &str, lines: impl Fn(i64) -> String) -> Shop {
    let timed = (1..=300)
        .rev()
        .map(|second| format!("{} {}", ago(second), lines(second)));
    (shop.0.logs).add(ContainerRef::new("shop", &format!("{name}-2-a"), "app"), timed, false);
    shop.log(name, 300, lines)
}

#[test]
fn ready_pod_is_dated_by_its_error() {
    let full = |second| {
        if second > 200 {
            "stored a block"
        } else {
            "ERROR write /data/7: no space left on device"
        }
        .into()
    };
    let finding = recorded(Shop::unchanged(), "mail", full).only("mail", Cause::DiskFull);
    assert_eq!(finding.since, Some(ago(200)));
}

#[test]
fn database_that_refuses_a_name_is_healthy() {
    let shop = Shop::new(|app| app.name = if app.name == "mail" { "postgres" } else { app.name });
    recorded(shop, "postgres", |_| r#"FATAL:  database "app" does not exist"#.into()).is_quiet();
}

#[test]
fn failed_job_of_same_server_is_listed() {
    let mut shop = Shop::unchanged();
    let container = json!({"name": "app", "env": [{"name": "URL", "value": "http://store"}]});
    let failure = json!({"type": "Failed", "status": "True", "lastTransitionTime": ago(FAULT + 10)});
    let job = json!({
        "metadata": {"name": "import", "namespace": "shop", "creationTimestamp": ago(250)},
        "spec": {"template": {"spec": {"containers": [container]}}},
        "status": {"failed": 1, "conditions": [failure]},
    });
    shop.0.add("Job", vec![job]).unwrap();
    let findings = shop
        .breaks("orders", OK, &format!("ERROR the table is locked\n{FAILED}"))
        .findings();
    let client = findings.iter().find(|it| it.resource == workload("orders")).unwrap();
    assert_eq!(client.changes[0].resource.name, "import");
}
