//! Measures the throughput of the API compared with an axum handler that sends the same bytes, that
//! of a page compared with `/livez`, that of limited keys compared with a cluster-wide one, the
//! latency of the event stream, and the memory of idle streams. Client and server share a machine.
//!
//! `cargo bench -p opsdeck-server --bench api`. With `-- namespaces`, only the limited keys. With
//! `-- fleet`, only the list of a hub. With `-- overview`, only the overview of two clusters.

mod server;

use axum::{Router, routing::get};
use bytes::Bytes;
use http::header;
use jiff::Timestamp;
use opsdeck_controllers::fleet::PUBLISH_INTERVAL;
use opsdeck_domain::{
    fixes::Observed, fleet::Mirror as _, incidents::evidence::findings::find_problems, storage::stored::keys,
};
use opsdeck_resources::{Kind, Object, issue::CAUSE_LABEL};
use opsdeck_server::http::router::router;
use opsdeck_store::{catalog::Catalog, source::sample};
use opsdeck_testkit::fixtures;
use serde_json::{Value, json};
use server::{KEYS, LIMITED_KEYS, app, listen, resident_kib, serve};
use std::{
    env,
    net::SocketAddr,
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::{
    io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader},
    net::TcpStream,
    sync::{mpsc, watch},
    time::{interval, timeout},
};

const SIZES: [u32; 3] = [1_000, 10_000, 100_000];
const CONNECTIONS: usize = 8;
/// Runs per request. The best result is printed.
const RUNS: usize = 3;
const RUN_TIME: Duration = Duration::from_secs(2);
const READERS: usize = 100;
const CHANGES: u64 = 50;
const IDLE_READERS: usize = 1000;
const NAMESPACES: usize = 1000;
const MEMBERS: usize = 50;
const INCIDENTS_PER_MEMBER: usize = 200;
const CHANGE_INTERVAL: Duration = Duration::from_millis(10);

#[tokio::main]
async fn main() {
    if env::args().any(|argument| argument == "overview") {
        return measure_overview().await;
    }
    if !env::args().any(|argument| argument == "namespaces") {
        measure_fleet().await;
    }
    if env::args().any(|argument| argument == "fleet") {
        return;
    }
    for size in [10_000, 100_000] {
        measure_limited_keys(size).await;
    }
    if env::args().any(|argument| argument == "namespaces") {
        return;
    }
    for size in SIZES {
        let (address, _) = serve(incidents(size)).await;
        measure_throughput(size, address).await;
    }
    let objects = incidents(10_000);
    let changing = objects.first().cloned().expect("an incident");
    let (address, catalog) = serve(objects).await;
    measure_page(address).await;
    measure_event_latency(address, &catalog, changing).await;
    measure_idle_streams(address).await;
}

fn incidents(count: u32) -> Vec<Value> {
    sample::history(count, Timestamp::now())
        .filter(|object| object["kind"] == "Issue")
        .collect()
}

async fn measure_throughput(size: u32, address: SocketAddr) {
    let list = "/api/v1/incidents?pageSize=50";
    let (head, body) = send_get(address, list, "").await;
    let tag = head
        .lines()
        .find_map(|line| line.strip_prefix("etag: "))
        .expect("a tag")
        .to_owned();
    let body = Bytes::from(body);
    let fixed = Router::new().route(
        "/fixed",
        get(move || {
            let body = body.clone();
            async move { ([(header::CONTENT_TYPE, "application/json; charset=utf-8")], body) }
        }),
    );
    let fixed = listen(fixed).await;
    let unchanged = format!("If-None-Match: {tag}\r\n");
    let requests = [
        ("fixed bytes", fixed, "/fixed", ""),
        ("first page", address, list, ""),
        ("one filter", address, "/api/v1/incidents?pageSize=50&severity=high", ""),
        (
            "two filters",
            address,
            "/api/v1/incidents?pageSize=50&severity=high&state=Analyzing",
            "",
        ),
        ("not modified", address, list, unchanged.as_str()),
    ];
    let mut best = [0.0_f64; 5];
    for _ in 0..RUNS {
        for ((_, address, target, headers), best) in requests.iter().zip(&mut best) {
            *best = best.max(throughput(*address, KEYS[0], target, headers).await);
        }
    }
    for ((name, ..), rate) in requests.iter().zip(best) {
        println!(
            "{size:>7} incidents, {name:<12} {rate:>8.0} requests/s, {:>3.0} % of the fixed bytes",
            100.0 * rate / best[0]
        );
    }
}

/// Measures a hub whose members change all the time. They are filled in process, without
/// connections. The target is a fifth of `/livez`.
async fn measure_fleet() {
    let app = app(Vec::new()).await;
    for number in 0..MEMBERS {
        let registration = fixtures::cluster(&format!("member-{number}"));
        let registration = registration.annotated("opsdeck.io/dashboard-url", "https://opsdeck.example.com");
        app.fleet.add(&registration, Timestamp::now()).update(|member| {
            // Each workload is broken in about five clusters.
            for workload in (number * INCIDENTS_PER_MEMBER / 5..).take(INCIDENTS_PER_MEMBER) {
                let name = format!("service-{workload}");
                let issue = fixtures::incident().named(&name).on("Deployment", &name);
                let field = "spec.template.spec.containers[app].image";
                let changes = json!([{"resource": issue.spec.resource, "field": field, "to": format!("{name}:2")}]);
                let issue = (issue.annotated(keys::CHANGES, &changes.to_string()))
                    .labelled(CAUSE_LABEL, "ImageNotFound")
                    .with(|issue| issue.spec.description = format!("{name}: Image not found").into());
                member.incidents.insert(Some(&issue));
            }
            member.set_current(Timestamp::now());
        });
    }
    let address = listen(router(app.clone())).await;
    let changes = tokio::spawn(async move {
        let (member, mut ticks) = (
            app.fleet.member("member-0").expect("a member"),
            interval(PUBLISH_INTERVAL),
        );
        loop {
            ticks.tick().await;
            member.update(|member| member.set_current(Timestamp::now()));
            app.fleet.publish(Timestamp::now());
        }
    });
    let list = "/api/v1/fleet/incidents?pageSize=50";
    let page: Value = serde_json::from_slice(&send_get(address, list, "").await.1).expect("a list");
    assert_eq!(page["metadata"]["totalCount"], MEMBERS * INCIDENTS_PER_MEMBER);
    let (targets, mut best) = (["/livez", list, &format!("{list}&cluster=member-7")], [0.0_f64; 3]);
    for _ in 0..RUNS {
        for (target, best) in targets.iter().zip(&mut best) {
            *best = best.max(throughput(address, KEYS[0], target, "").await);
        }
    }
    changes.abort();
    for (target, rate) in targets.iter().zip(best) {
        println!(
            "fleet: {target} {rate:.0} requests/s, {:.0} % of /livez",
            100.0 * rate / best[0]
        );
    }
}

/// Compares limited keys with a cluster-wide one, while incidents change. The target is a ratio of
/// at most 2.
async fn measure_limited_keys(size: u32) {
    let mut objects = incidents(size);
    for (number, object) in objects.iter_mut().enumerate() {
        // Neighbors differ in severity, so each namespace gets several of them.
        let namespace = format!("team-{}", number / 5 % NAMESPACES);
        object["metadata"]["namespace"] = namespace.as_str().into();
        object["spec"]["resource"]["namespace"] = namespace.into();
    }
    let changing = objects.first().cloned().expect("an incident");
    let (address, catalog) = serve(objects).await;
    let changes = tokio::spawn(keep_changing(catalog, changing));
    for query in ["", "&severity=high", "&sort=need"] {
        let target = format!("/api/v1/incidents?pageSize=50{query}");
        let (mut whole, mut limited) = (0.0_f64, [0.0_f64; LIMITED_KEYS.len()]);
        for _ in 0..RUNS {
            whole = whole.max(throughput(address, KEYS[0], &target, "").await);
            for (key, best) in LIMITED_KEYS.iter().zip(&mut limited) {
                *best = best.max(throughput(address, key, &target, "").await);
            }
        }
        for (key, rate) in LIMITED_KEYS.iter().zip(limited) {
            let ratio = whole / rate;
            println!("{size:>7} incidents{query:<15} {key:<8} {rate:>8.0} requests/s, {ratio:.2} times as slow");
        }
    }
    changes.abort();
}

/// Each change discards the cached tables of the limited keys.
async fn keep_changing(catalog: Arc<Catalog>, mut incident: Value) {
    let mut ticks = interval(CHANGE_INTERVAL);
    for change in 0..u64::MAX {
        ticks.tick().await;
        catalog.apply(vec![changed(&mut incident, change)], Timestamp::now());
    }
}

fn changed(incident: &mut Value, change: u64) -> Object {
    incident["metadata"]["resourceVersion"] = (1_000_000 + change).to_string().into();
    incident["spec"]["riskScore"] = (change % 100).into();
    Object::parse(Kind::Issue, incident.clone()).expect("an incident")
}

/// Measures the list of incidents as the server renders it. The target is 1/120 of `/livez`.
async fn measure_page(address: SocketAddr) {
    let (head, _) = send_get(address, "/incidents", "").await;
    assert!(head.starts_with("HTTP/1.1 200"), "{head}");
    let (mut probe, mut page) = (0.0_f64, 0.0_f64);
    for _ in 0..RUNS {
        probe = probe.max(throughput(address, KEYS[0], "/livez", "").await);
        page = page.max(throughput(address, KEYS[0], "/incidents", "").await);
    }
    println!("page /incidents {page:.0} requests/s, 1/{:.0} of /livez", probe / page);
}

/// The target: 5000 workloads take at most twice the time of 300, and at most 150 KB.
async fn measure_overview() {
    for size in [300, 5000] {
        let now = Timestamp::now();
        let mut cluster = sample::recording(now).cluster;
        for (number, mut workload) in sample::shop::workloads().into_iter().cycle().take(size).enumerate() {
            workload.namespace = format!("team-{}", number / 15);
            for object in workload.objects(now) {
                let kind = object["kind"].as_str().expect("a kind");
                cluster.add_trimmed(kind, &object).expect("a valid object");
            }
        }
        let diagnosis = find_problems(&cluster, now);
        let mut app = Arc::into_inner(app(incidents(100)).await).expect("the only reference");
        app.latest = watch::channel(Some(Arc::new(Observed::new(cluster, diagnosis, Vec::new(), now)))).1;
        let address = listen(router(Arc::new(app))).await;
        let bytes = send_get(address, "/", "").await.1.len();
        let rate = throughput(address, KEYS[0], "/", "").await;
        println!("overview of {size} workloads: {rate:.0} requests/s, {bytes} bytes");
    }
}

/// Returns the requests per second over `CONNECTIONS` connections.
async fn throughput(address: SocketAddr, key: &str, target: &str, headers: &str) -> f64 {
    let end = Instant::now() + RUN_TIME;
    let clients: Vec<_> = (0..CONNECTIONS)
        .map(|_| {
            let request = request(key, target, headers);
            tokio::spawn(async move {
                let mut stream =
                    BufReader::with_capacity(1 << 17, TcpStream::connect(address).await.expect("a connection"));
                let mut count = 0_u32;
                while Instant::now() < end {
                    stream.get_mut().write_all(request.as_bytes()).await.expect("a request");
                    read_response(&mut stream).await;
                    count += 1;
                }
                count
            })
        })
        .collect();
    let mut total = 0.0;
    for client in clients {
        total += f64::from(client.await.expect("a client"));
    }
    total / RUN_TIME.as_secs_f64()
}

fn request(key: &str, target: &str, headers: &str) -> String {
    format!("GET {target} HTTP/1.1\r\nHost: localhost\r\nX-API-Key: {key}\r\n{headers}\r\n")
}

async fn send_get(address: SocketAddr, target: &str, headers: &str) -> (String, Vec<u8>) {
    let mut stream = BufReader::new(TcpStream::connect(address).await.expect("a connection"));
    stream
        .get_mut()
        .write_all(request(KEYS[0], target, headers).as_bytes())
        .await
        .expect("a request");
    read_response(&mut stream).await
}

async fn read_response(stream: &mut BufReader<TcpStream>) -> (String, Vec<u8>) {
    let head = read_head(stream).await;
    if head.contains("transfer-encoding: chunked") {
        return (head, read_chunks(stream).await);
    }
    let length = head.lines().find_map(|line| line.strip_prefix("content-length: "));
    let mut body = vec![0; length.map_or(0, |length| length.parse().expect("a length"))];
    stream.read_exact(&mut body).await.expect("a body");
    (head, body)
}

async fn read_chunks(stream: &mut BufReader<TcpStream>) -> Vec<u8> {
    let mut body = Vec::new();
    loop {
        let mut line = String::new();
        stream.read_line(&mut line).await.expect("a chunk");
        let size = usize::from_str_radix(line.trim_end(), 16).expect("the size of a chunk");
        let mut chunk = vec![0; size + "\r\n".len()];
        stream.read_exact(&mut chunk).await.expect("a chunk");
        if size == 0 {
            return body;
        }
        body.extend(&chunk[..size]);
    }
}

async fn read_head(stream: &mut BufReader<TcpStream>) -> String {
    let mut head = String::new();
    while stream.read_line(&mut head).await.expect("a head") > 2 {}
    head
}

/// Measures the time from a change of the catalog to the event in each reader.
async fn measure_event_latency(address: SocketAddr, catalog: &Catalog, mut changing: Value) {
    let (sender, mut receiver) = mpsc::unbounded_channel();
    for _ in 0..READERS {
        let (mut stream, sender) = (open_event_stream(address, KEYS[0]).await, sender.clone());
        tokio::spawn(async move {
            let mut line = String::new();
            while stream.read_line(&mut line).await.is_ok_and(|read| read > 0) {
                if line.starts_with("event: change") && sender.send(Instant::now()).is_err() {
                    return;
                }
                line.clear();
            }
        });
    }
    let mut latencies = Vec::new();
    for change in 0..CHANGES {
        let object = changed(&mut changing, change);
        let start = Instant::now();
        catalog.apply(vec![object], Timestamp::now());
        for _ in 0..READERS {
            let at = timeout(Duration::from_secs(10), receiver.recv())
                .await
                .expect("an event")
                .expect("a reader");
            latencies.push(at - start);
        }
    }
    latencies.sort_unstable();
    println!(
        "change to event with {READERS} readers: median {:?}, p99 {:?}",
        latencies[latencies.len() / 2],
        latencies[latencies.len() * 99 / 100]
    );
}

async fn measure_idle_streams(address: SocketAddr) {
    let before = resident_kib();
    let mut readers = Vec::new();
    // The number of streams per key is limited, and the latency test uses the first key.
    for key in KEYS[1..].iter().cycle().take(IDLE_READERS - READERS) {
        readers.push(open_event_stream(address, key).await);
    }
    println!(
        "{} idle readers: {} KiB more resident, client and server together",
        readers.len(),
        resident_kib().saturating_sub(before)
    );
}

async fn open_event_stream(address: SocketAddr, key: &str) -> BufReader<TcpStream> {
    let mut stream = BufReader::with_capacity(4096, TcpStream::connect(address).await.expect("a connection"));
    let request = request(key, "/api/v1/events?kinds=Issue", "");
    stream.get_mut().write_all(request.as_bytes()).await.expect("a request");
    let head = read_head(&mut stream).await;
    assert!(head.starts_with("HTTP/1.1 200"), "{head}");
    stream
}
