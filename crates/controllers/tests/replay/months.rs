//! Plays months of deploys and incidents, and checks that nothing grows but the kept incidents.

use super::{
    FOLDER,
    objects::text,
    player::{Player, with_player},
    timeline::Timeline,
};
use jiff::SignedDuration;
use opsdeck_cluster::journal::SHARDS;
use opsdeck_diagnosis::diagnose;
use opsdeck_domain::{fixes::FixState, incidents::record::status::is_open};
use opsdeck_resources::{AIInsight, ApprovalRequest, AuditEvent, Issue, NotificationPolicy, RemediationPlan};
use opsdeck_store::{
    catalog::{Indexed, Snapshot},
    lock,
};
use serde::Serialize;
use std::{
    collections::BTreeMap,
    env, fs,
    path::Path,
    time::{Duration, Instant},
};

const DAYS: usize = 120;
/// The last third is compared with the second one. By the end of that, each bounded history must be
/// full, of which the longest has 30 days.
const MIN_COMPARED_DAYS: usize = 60;
/// Steady growth would add 50%. The lengths of names and numbers vary a little.
const TOLERANCE_PERCENT: usize = 10;
const TOLERANCE_BYTES: usize = 64;

const CLUSTER: &str = "
start:
  - node: node-1
  - {deployment: 'shop/web, shop/checkout, bank/ledger', replicas: 2}
  - {log: shop/web, lines: ['GET /cart 200'], every: 5s}
end: 1m
";

/// Sizes in bytes, by name.
type Sizes = BTreeMap<&'static str, usize>;

#[test]
#[ignore = "slow: 120 days, or as many as $OPSDECK_DAYS"]
fn state_levels_off_over_months() {
    let days = env::var("OPSDECK_DAYS").map_or(DAYS, |text| text.parse().unwrap());
    assert!(days >= 6, "OPSDECK_DAYS must be at least 6");
    let samples = with_player(parse(CLUSTER), async |mut player: Player| {
        let mut samples = Vec::new();
        for day in 0..days {
            let start = SignedDuration::from_hours(24 * day as i64);
            let timeline = timeline_of(day, &player);
            let played = player.skip_to_and_run(start, timeline).await;
            played.map_err(|error| format!("day {day}: {error}"))?;
            samples.push((sizes(&player), diagnosis_time(&player)));
        }
        assert_opsdeck_has_worked(&player, days);
        Ok(samples)
    });
    let samples = samples.unwrap_or_else(|error| panic!("{error}"));
    let [_, second, last] = [0, 1, 2].map(|third| {
        let range = third * days / 3..(third + 1) * days / 3;
        let (mut peaks, mut times) = (Sizes::new(), Vec::new());
        for (sizes, time) in &samples[range.clone()] {
            for (name, bytes) in sizes {
                let peak = peaks.entry(*name).or_default();
                *peak = (*peak).max(*bytes);
            }
            times.push(*time);
        }
        times.sort();
        println!(
            "days {range:?}: median diagnosis {:?}, {peaks:#?}",
            times[times.len() / 2]
        );
        peaks
    });
    if days < MIN_COMPARED_DAYS {
        println!("The sizes are compared only from {MIN_COMPARED_DAYS} days on.");
        return;
    }
    let has_grown = |name: &&str| last[*name] > second[*name] * (100 + TOLERANCE_PERCENT) / 100 + TOLERANCE_BYTES;
    let grown = Vec::from_iter(last.keys().copied().filter(has_grown));
    assert!(grown.is_empty(), "still growing: {grown:?}");
}

fn parse(text: &str) -> Timeline {
    Timeline::parse(text, Path::new(FOLDER)).unwrap()
}

/// Each day has a good deploy. In turns, it also has a bad deploy with a fix, or an outage with a
/// page.
fn timeline_of(day: usize, player: &Player) -> Timeline {
    let cluster = lock(&player.cluster);
    let key = cluster.objects.find("Deployment/shop/checkout").unwrap();
    let annotations = &cluster.objects.get(&key).unwrap()["metadata"]["annotations"];
    let revision: usize = text(&annotations["deployment.kubernetes.io/revision"]).parse().unwrap();
    let fault = if day.is_multiple_of(2) {
        format!(
            "
  - {{rollout: shop/checkout, image: 'registry.example.com/checkout:2.{day}'}}
  - {{fail-pull: shop/checkout, revision: {}}}
at 90s:
  - approve: shop/checkout",
            revision + 1
        )
    } else {
        format!("\n  - {{crash: bank/ledger, for: 90s, lines: ['panic: batch {day} is damaged']}}")
    };
    parse(&format!(
        "
end: 6m
at 20s:
  - {{rollout: shop/web, image: 'registry.example.com/web:2.{day}'}}
at 30s:{fault}
"
    ))
}

/// Without this check, a server that does nothing would level off.
fn assert_opsdeck_has_worked(player: &Player, days: usize) {
    let snapshot = player.harness.catalog.snapshot();
    let closed = snapshot.objects::<Issue>().filter(|it| !is_open(it)).count();
    let plans = player.fixes.plans(&snapshot);
    let fixed = plans.iter().filter(|it| it.record.state() == FixState::Fixed).count();
    let pages = player.outcome.pagers.alerts.len();
    let counts = format!("{closed} closed incidents, {fixed} fixes and {pages} pages in {days} days");
    println!("{counts}");
    assert!(closed >= days / 2 && fixed >= days / 3 && pages >= days / 3, "{counts}");
}

fn sizes(player: &Player) -> Sizes {
    let (snapshot, journal) = (player.harness.catalog.snapshot(), &player.journal);
    let observed = player.latest.borrow().clone().unwrap();
    let shards = (0..SHARDS).map(|number| journal.shard(number).encode().unwrap().len());
    let files = fs::read_dir(player.state.path()).unwrap();
    let files = files.filter_map(|file| Some(file.ok()?.metadata().ok()?.len() as usize));
    // The debug text has each entry of each list and map, whichever fields a type gains.
    Sizes::from([
        ("inputs of a diagnosis", format!("{:?}", observed.cluster).len()),
        ("past of a diagnosis", format!("{:?}", observed.cluster.past).len()),
        ("signals", format!("{:?}", observed.cluster.signals).len()),
        ("result of a diagnosis", format!("{:?}", observed.diagnosis).len()),
        ("journal", journal.usage().used_bytes as usize),
        ("stored journal", shards.sum()),
        ("state of fixes and channels", files.sum()),
        ("largest Issue", largest::<Issue>(&snapshot)),
        ("largest AIInsight", largest::<AIInsight>(&snapshot)),
        ("largest RemediationPlan", largest::<RemediationPlan>(&snapshot)),
        ("largest ApprovalRequest", largest::<ApprovalRequest>(&snapshot)),
        ("largest AuditEvent", largest::<AuditEvent>(&snapshot)),
        ("NotificationPolicy", largest::<NotificationPolicy>(&snapshot)),
    ])
}

fn largest<K: Indexed + Serialize>(snapshot: &Snapshot) -> usize {
    let sizes = snapshot.objects::<K>().map(|it| serde_json::to_vec(it).unwrap().len());
    sizes.max().unwrap_or(0)
}

/// Repeats the last diagnosis on the real clock.
fn diagnosis_time(player: &Player) -> Duration {
    let (observed, started) = (player.latest.borrow().clone().unwrap(), Instant::now());
    drop(diagnose(&observed.cluster, observed.time));
    started.elapsed()
}
