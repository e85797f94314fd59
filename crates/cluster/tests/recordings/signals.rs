//! Time series and hosts of ConfigMaps.

use super::*;
use opsdeck_diagnosis::{MetricsSource, ResourceRef, Signal};

const SIGNALS: &str = "time,kind,namespace,name,signal,value
2026-01-01T12:10:00Z,Deployment,shop,cart,cpu_cores,0.5
2026-01-01T12:10:05Z,Deployment,shop,cart,cpu_cores,1e0
2026-01-01T12:10:05Z,Deployment,bank,ledger,cpu_cores,2
2026-01-01T12:10:05Z,Node,,worker,cpu_ratio,0.25
";

fn deployments() -> String {
    json_list(&[("shop", "cart"), ("bank", "ledger")].map(|(namespace, name)| {
        let metadata = json!({"name": name, "namespace": namespace});
        let spec = json!({"selector": {}, "template": {}});
        json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata, "spec": spec, "status": {}})
    }))
}

fn with_signals(signals: &str) -> Recording {
    read_folder(&[
        ("pods.yaml", &yaml_pod("cart")),
        ("apps.json", &deployments()),
        ("a/b/signals.csv", signals),
    ])
}

fn cpu_of_cart(recording: &Recording) -> Vec<f64> {
    let cart = ResourceRef::new("Deployment", "shop", "cart");
    let series = recording.cluster.signals.get(&cart, Signal::CpuCores);
    series.unwrap().iter().map(|point| point.value).collect()
}

#[test]
fn newest_point_tells_the_time() {
    let recording = with_signals(SIGNALS);
    assert_pods(&recording, &["cart"]);
    assert_eq!(cpu_of_cart(&recording), [0.5, 1.0]);
    assert_eq!(recording.time.to_string(), "2026-01-01T12:10:05Z");
    assert!(recording.cluster.signals.sources.contains(&MetricsSource::Recording));
}

#[test]
fn signals_can_be_a_further_file() {
    let export = "\u{feff}\"Value\",name,namespace,kind,signal,time\r\n\
                  \"3\",cart,shop,Deployment,cpu_cores,2026-01-01T12:10:00Z\r\n";
    let (signals, pods, apps) = (file(export), file(yaml_pod("cart")), file(deployments()));
    let recording = recording::read_all(&[signals.path(), pods.path(), apps.path()], Default::default()).unwrap();
    assert_pods(&recording, &["cart"]);
    assert_eq!(cpu_of_cart(&recording), [3.0]);
}

#[test]
fn bad_rows_give_one_warning() {
    let recording = with_signals(&format!("{SIGNALS}{CREATED},Node,,worker,fans,1\nyesterday\n"));
    assert_warning(
        &recording,
        "rows: 2. The first is row 6: the signal \"fans\" is unknown",
    );
    assert_eq!(cpu_of_cart(&recording), [0.5, 1.0]);
    assert_warning(&with_signals("time,value\n"), "the column kind is missing");
}

#[test]
fn namespace_selects_its_signals_and_nodes() {
    let mut recording = with_signals(SIGNALS);
    recording.select_namespace("shop").unwrap();
    let series = recording.cluster.signals.iter();
    let names: Vec<_> = series.map(|(resource, ..)| resource.name.as_str()).collect();
    assert_eq!(names, ["cart", "worker"]);
}

#[test]
fn config_maps_keep_only_named_hosts() {
    let config = |name: &str, value: &str| {
        let metadata = json!({"name": name, "namespace": "shop"});
        json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"file": value}})
    };
    let proxy = config("proxy", "proxy_pass http://cart:8080;");
    let recording = read(json_list(&[pod("cart"), proxy, config("empty", "")]));
    let hosts = &recording.cluster.config_hosts;
    assert_eq!(hosts.len(), 1);
    assert!(hosts[&ResourceRef::new("ConfigMap", "shop", "proxy")].contains(&"cart".to_owned()));
}

#[test]
fn semicolons_and_empty_rows_are_read() {
    let recording = with_signals(&format!("{SIGNALS},,,,,\n").replace(',', ";"));
    assert_pods(&recording, &["cart"]);
    assert_eq!(cpu_of_cart(&recording), [0.5, 1.0]);
}

#[test]
fn mistyped_year_does_not_move_time() {
    let recording = with_signals(&format!("{SIGNALS}2062-01-01T12:10:05Z,Node,,worker,cpu_ratio,1\n"));
    assert_eq!(recording.time.to_string(), "2026-01-01T12:10:05Z");
}

#[test]
fn signals_of_another_day_give_warning() {
    let signals = SIGNALS.replace("2026", "2025");
    let recording = read_folder(&[
        ("pods.json", &json_list(&[pod("cart")])),
        ("apps.json", &deployments()),
        ("signals.csv", &signals),
    ]);
    assert_warning(&recording, "the signals end at 2025");
    assert!(recording.cluster.signals.sources.is_empty());
}

#[test]
fn signals_alone_ask_for_objects() {
    assert!(matches!(try_read(SIGNALS), Err(RecordingError::OnlySignals(_))));
}

#[test]
fn series_must_name_recorded_objects() {
    let lower = with_signals(&SIGNALS.replace("Deployment", "deployment"));
    assert_eq!(cpu_of_cart(&lower), [0.5, 1.0]);
    let unknown = with_signals(&SIGNALS.replace("Deployment", "Job").replace("Node", "Job"));
    assert_warning(&unknown, "skipped series: 3");
    assert!(unknown.cluster.signals.sources.is_empty());
}

#[test]
fn stray_quote_damages_only_its_row() {
    let signals = SIGNALS.replace(',', ";").replace('.', ",");
    let recording = with_signals(&signals.replace("value\n", "value\n\"stray;\n"));
    assert_warning(&recording, "rows: 1. The first is row 2");
    assert_eq!(cpu_of_cart(&recording), [0.5, 1.0]);
}

#[test]
fn late_row_does_not_outdate_others() {
    let recording = with_signals(&format!("{SIGNALS}2026-01-01T12:22:00Z,Node,,worker,cpu_ratio,0.25"));
    assert_eq!(recording.time.to_string(), "2026-01-01T12:10:05Z");
}

#[test]
fn lines_around_the_table_are_ignored() {
    assert_eq!(
        cpu_of_cart(&with_signals(&format!("```csv\nsep=,\n{SIGNALS}```"))),
        [0.5, 1.0]
    );
    assert_warning(&with_signals(&SIGNALS.replace('\n', "\r")), "end with CR");
}
