//! The schedule of logs in large clusters. A module of the sampler's tests, whose server it uses.

use super::*;
use crate::signals::schedule::{History, next_reads};
use opsdeck_diagnosis::{ContainerRef, LogTarget, Point, Priority, Signals, diagnose};
use std::collections::{BTreeSet, HashMap};

fn at(second: i64) -> Timestamp {
    "2026-01-01T12:00:00Z".parse::<Timestamp>().unwrap() + SignedDuration::from_secs(second)
}

/// Each pod logs a request per second. From second 20, every 140th workload fails 80 % of them.
fn with_requests(uri: &str, elapsed: Duration) -> Option<(u16, String)> {
    let Some((_, since)) = uri.split_once("sinceTime=") else {
        return with_logs(uri, elapsed);
    };
    let since = since[..20]
        .parse::<Timestamp>()
        .unwrap()
        .duration_since(at(0))
        .as_secs();
    let number: usize = uri.split_once("/pods/web")?.1.split('-').next()?.parse().ok()?;
    let (is_broken, now) = (number.is_multiple_of(140), elapsed.as_secs() as i64);
    let line = |second: i64| {
        let status = if is_broken && second >= 20 && second % 5 > 0 {
            500
        } else {
            200
        };
        format!("{} 10.0.0.1 - - \"GET /cart HTTP/1.1\" {status} 12\n", at(second))
    };
    // The healthy logs are short, to keep the test quick.
    let first = if is_broken { since } else { now - 1 };
    Some((200, (first..now).map(line).collect()))
}

/// Returns workloads that are an hour old, with these pods in all.
fn old_cluster(workloads: usize, pods: usize, pace: Pace) -> Lab {
    let mut lab = Lab::new(0, pace, with_requests);
    for number in 0..pods {
        let [mut deployment, mut pod] = workload(&format!("web{}", number % workloads));
        pod["metadata"]["name"] = format!("web{}-1-{number}", number % workloads).into();
        for object in [&mut deployment, &mut pod] {
            object["metadata"]["namespace"] = format!("team-{}", number % workloads / 28).into();
            object["metadata"]["creationTimestamp"] = json!(at(-3600));
        }
        lab.cluster.add("Pod", vec![pod]).unwrap();
        if number < workloads {
            lab.cluster.add("Deployment", vec![deployment]).unwrap();
        }
    }
    lab
}

async fn run(lab: &mut Lab, rounds: usize) -> Cluster {
    for _ in 0..rounds {
        lab.sample().await;
        advance(Duration::from_secs(10)).await;
    }
    lab.sample().await
}

#[tokio::test(start_paused = true)]
#[ignore = "slow: a large cluster"]
async fn failures_among_10_000_pods_are_noticed() {
    let mut lab = old_cluster(2800, 10_000, Pace::Adaptive);
    let cluster = run(&mut lab, 23).await;
    let findings = diagnose(&cluster, at(230)).findings;
    let noticed = findings
        .iter()
        .flat_map(|finding| finding.concerns())
        .map(|it| it.name.clone());
    let broken = (0..20).map(|number| format!("web{}", number * 140));
    assert_eq!(BTreeSet::from_iter(noticed), BTreeSet::from_iter(broken));
    assert!(lab.requests("/pods/").len() <= 28 * 240);
    let of_healthy = lab.requests("/pods/web1-");
    assert!(!of_healthy.is_empty() && of_healthy.iter().all(|uri| uri.contains("tailLines=200&")));
    let pass = lab.sampler.pass_seconds().unwrap();
    assert!((100..=210).contains(&pass), "{pass}");
}

#[tokio::test(start_paused = true)]
async fn stored_incident_is_read_first() {
    let broken = [ResourceRef::new("Deployment", "team-45", "web1260")];
    for (stored, is_noticed) in [(&broken[..], true), (&[], false)] {
        let mut lab = old_cluster(1261, 1261, SERVER);
        advance(Duration::from_secs(200)).await;
        lab.sampler.resume(stored.iter());
        let findings = diagnose(&lab.sample().await, at(200)).findings;
        assert_eq!(findings.iter().any(|it| it.resource == broken[0]), is_noticed);
    }
}

#[tokio::test(start_paused = true)]
async fn set_rate_and_cap_hold() {
    let cluster = old_cluster(5500, 5500, SERVER).cluster;
    for (pace, requests, pass) in [(SERVER, 40, 1380), (Pace::Adaptive, 500, 110)] {
        let mut lab = Lab::new(0, pace, with_requests);
        lab.cluster = cluster.clone();
        lab.sample().await;
        assert_eq!(
            (lab.requests("/pods/").len(), lab.sampler.pass_seconds()),
            (requests, Some(pass))
        );
    }
}

#[tokio::test(start_paused = true)]
async fn logs_take_over_from_stale_metrics() {
    let (mut lab, mut signals) = (old_cluster(130, 130, Pace::Adaptive), Signals::default());
    let [healthy, failing] = ["web1", "web2"].map(|name| ResourceRef::new("Deployment", "team-0", name));
    for workload in [&healthy, &failing] {
        signals.add(
            workload,
            Signal::SuccessRatio,
            Point {
                time: at(0),
                value: 1.0,
            },
        );
    }
    lab.sampler.merge(MetricsSource::Prometheus, &signals);
    lab.sampler.recent_problems.insert(failing, Instant::now());
    run(&mut lab, 12).await;
    assert!(lab.requests("/pods/web1-").is_empty() && !lab.requests("/pods/web2-").is_empty());
    run(&mut lab, 1).await;
    assert_eq!(lab.requests("/pods/web1-").len(), 1);
}

#[tokio::test(start_paused = true)]
async fn only_new_revision_makes_a_suspect() {
    for (hash, is_urgent) in [("1", false), ("2", true)] {
        let (mut lab, [_, mut pod]) = (old_cluster(1, 1, SERVER), workload("web0"));
        let metadata = &mut pod["metadata"];
        (metadata["namespace"], metadata["creationTimestamp"]) = ("team-0".into(), json!(at(0)));
        metadata["labels"]["pod-template-hash"] = hash.into();
        metadata["ownerReferences"][0]["name"] = format!("web0-{hash}").into();
        lab.cluster.add("Pod", vec![pod]).unwrap();
        let targets = opsdeck_diagnosis::logs_to_sample(&lab.cluster, &[].into(), [].into(), &[].into(), at(1)).targets;
        assert_eq!(targets[0].is_urgent(), is_urgent);
    }
}

/// Returns the longest wait in seconds in each group of workloads, during ten minutes.
fn waits<const N: usize>(groups: [(&str, Priority, usize); N], budget: usize) -> [i64; N] {
    let targets = groups.map(|(namespace, priority, count)| {
        Vec::from_iter((0..count).map(|number| {
            let pod = format!("{namespace}-{priority:?}-{number}");
            let workload = ResourceRef::new("Deployment", namespace, &pod);
            let container = ContainerRef {
                namespace: namespace.into(),
                pod,
                container: "app".into(),
            };
            LogTarget {
                workload,
                containers: vec![(container, None)],
                further: Vec::new(),
                config_maps: Vec::new(),
                priority,
            }
        }))
    });
    let (all, mut last, mut waits) = (targets.concat(), HashMap::<String, i64>::new(), [0; N]);
    for second in (0..600).step_by(10) {
        for (wait, group) in waits.iter_mut().zip(&targets) {
            let ages = group
                .iter()
                .map(|it| second - last.get(&it.workload.name).unwrap_or(&0));
            *wait = ages.fold(*wait, Ord::max);
        }
        let history = |container: &ContainerRef| History {
            has_start: false,
            last: last
                .get(&container.pod)
                .map(|second| Timestamp::from_second(*second).unwrap()),
            has_credentials: true,
            needs_full_read: false,
        };
        let reads = next_reads(&all, history, budget, true, Timestamp::from_second(second).unwrap());
        assert_eq!(reads.len(), budget);
        last.extend(reads.iter().map(|read| (read.container.pod.clone(), second)));
    }
    waits
}

#[test]
fn urgent_workloads_are_in_every_round() {
    let groups = [
        ("shop", Priority::Problem, 5),
        ("shop", Priority::Suspect, 3),
        ("shop", Priority::Routine, 320),
    ];
    assert_eq!(waits(groups, 40)[..2], [10, 10]);
}

#[test]
fn crowded_namespace_delays_only_itself() {
    let groups = [
        ("aaa", Priority::Problem, 500),
        ("aaa", Priority::Routine, 1000),
        ("shop", Priority::Problem, 2),
        ("shop", Priority::Routine, 50),
    ];
    let [_, _, problems, others] = waits(groups, 40);
    assert!(problems == 10 && others <= 200, "{problems} {others}");
}

#[test]
fn watched_logs_pass_earlier_changes() {
    let groups = |priority| {
        [
            ("shop", priority, 30),
            ("shop", Priority::Suspect, 250),
            ("shop", Priority::Routine, 3600),
        ]
    };
    let [watched, _, routine] = waits(groups(Priority::Watched), 370);
    let [as_suspect, _, routine_before] = waits(groups(Priority::Suspect), 370);
    assert_eq!(watched, 10);
    assert!(as_suspect > 10 && routine <= routine_before, "{as_suspect} {routine}");
}

#[test]
fn watched_logs_leave_room_for_suspects() {
    let groups = [
        ("aaa", Priority::Watched, 130),
        ("aaa", Priority::Routine, 8000),
        ("shop", Priority::Suspect, 3),
    ];
    assert_eq!(waits(groups, 500)[2], 10);
}

/// `web0` is a proxy in front of `web1` to `web3`, which log nothing. From second 300, the requests
/// to `web2` fail.
fn with_proxy(uri: &str, elapsed: Duration) -> Option<(u16, String)> {
    let Some((_, since)) = uri.split_once("sinceTime=") else {
        return with_logs(uri, elapsed);
    };
    let since = since[..20].parse::<Timestamp>().unwrap().duration_since(at(0));
    let line = |(second, backend): (i64, i64)| {
        let status = if backend == 2 && second >= 300 { 500 } else { 200 };
        format!(
            "{} method=GET path=/cart status={status} upstream=web{backend}:80\n",
            at(second)
        )
    };
    let seconds = since.as_secs()..elapsed.as_secs() as i64;
    let requests = seconds.flat_map(|second| (1..4).map(move |backend| (second, backend)));
    let is_proxy = uri.contains("/pods/web0-");
    Some((200, requests.filter(|_| is_proxy).map(line).collect()))
}

#[tokio::test(start_paused = true)]
async fn proxy_shows_failure_within_three_rounds() {
    let mut lab = Lab::new(0, SERVER, with_proxy);
    for number in 0..600 {
        let name = format!("web{number}");
        let [mut deployment, mut pod] = workload(&name);
        pod["metadata"]["labels"]["app"] = json!(name);
        deployment["spec"]["template"]["metadata"] = json!({"labels": {"app": name}});
        let spec = json!({"selector": {"app": name}, "ports": [{"port": 80}]});
        let service = json!({"metadata": {"name": name, "namespace": "shop"}, "spec": spec});
        for (kind, object) in [("Deployment", deployment), ("Pod", pod), ("Service", service)] {
            lab.cluster.add(kind, vec![object]).unwrap();
        }
    }
    let cluster = run(&mut lab, 33).await;
    let backend = ResourceRef::new("Deployment", "shop", "web2");
    let findings = diagnose(&cluster, at(330)).findings;
    assert_eq!(Vec::from_iter(findings.iter().map(|it| &it.resource)), [&backend]);
    assert!(cluster.log_counts.suspects(&cluster.log_rules).any(|it| *it == backend));
    assert!(lab.requests("/pods/web0-").len() >= 33);
}
