//! Starts the controllers as a server in a cluster does.

use super::{
    people::{Deed, Does, Reach, object_of},
    timeline::Timeline,
};
use crate::{
    Name, Setup,
    diagnoser::Diagnoser,
    incidents::Detector,
    notifications::{Activity, Directory},
    prometheus::{Prometheus, SignalSettings},
    remediation::{Latest, Remediation},
    testing::Harness,
};
use opsdeck_api::access::Scope;
use opsdeck_cluster::{ObjectWatches, ReadMode, executor::Executor, journal::Journal, signals::Pace};
use opsdeck_diagnosis::Signal;
use opsdeck_domain::{fixes::Settings, monitoring::prometheus::queries::Source, notifications::channels::Installation};
use opsdeck_outgoing::Client;
use opsdeck_remediation::Rights;
use opsdeck_resources::{Change, Issue, Kind, Severity, Typed as _, Verb, issue::annotation};
use opsdeck_store::{document::Location, fixes::FixStore, notifications::ChannelStore, source::Source as _};
use serde_json::{Value, json};
use std::{path::Path, sync::Arc};
use tokio::sync::watch;

pub(super) const OWN_NAMESPACE: &str = "opsdeck";
/// The default of `--log-requests-per-second`.
const PACE: Pace = Pace::Adaptive;

/// Returns a policy with a pager for critical incidents, and a chat for all.
pub(super) fn policy() -> Value {
    let pager = json!({"base_url": "$RECEIVER/pager", "routing_key": "0".repeat(32)});
    json!({
        "apiVersion": Kind::NotificationPolicy.api_version(), "kind": "NotificationPolicy",
        "metadata": {"name": "on-call", "namespace": OWN_NAMESPACE},
        "spec": {
            "channels": [
                {"name": "pager", "type": "pagerduty", "config": pager},
                {"name": "chat", "type": "webhook", "config": {"url": "$RECEIVER/chat"}},
            ],
            "rules": [
                {"name": "critical", "severities": ["critical"], "channels": ["pager"]},
                {"name": "all", "channels": ["chat"]},
            ],
        },
    })
}

/// Prometheus at `url` is asked only if the timeline has metrics. The folder `state` outlasts a
/// restart.
pub(super) fn start(
    harness: &mut Harness,
    timeline: &Timeline,
    api: kube::Client,
    url: &str,
    state: &Path,
) -> (Arc<FixStore>, Journal, Arc<Directory>, watch::Receiver<Latest>) {
    let client = Client::new(Vec::new(), |_| Ok(None)).unwrap();
    let settings = Settings {
        rights: Rights::All,
        own_namespace: OWN_NAMESPACE.into(),
        mode: timeline.mode,
        ..Settings::default()
    };
    let fixes = Arc::new(FixStore::new(settings, Location::file(state.join("fixes.json"))));
    let watches = ObjectWatches::start(api.clone(), Vec::new(), ReadMode::Remember, harness.clock.clone());
    let journal = watches.journal();
    let (latest, diagnoses) = watch::channel(None);
    let directory = Arc::new(Directory {
        client: Ok(client.clone()),
        installation: Installation {
            own_namespaces: vec![OWN_NAMESPACE.into()],
            is_embedded: false,
        },
        fixes: fixes.clone(),
        store: ChannelStore::new(Location::file(state.join("channels.json"))),
        activity: Activity::since(timeline.start - timeline.installed),
        ..Directory::default()
    });
    let setup = Setup {
        selected: [
            Name::Incidents,
            Name::Approvals,
            Name::Remediation,
            Name::Notifications,
            Name::Escalations,
        ]
        .into(),
        catalog: harness.catalog.clone(),
        detector: Some(Detector {
            diagnoser: Diagnoser::with_pace(watches, PACE).with_prometheus(prometheus(
                timeline.signals(),
                &client,
                url,
            )),
            beside_operator: false,
            adopts: false,
            directory: None,
            relocation: None,
            status: watch::Sender::default(),
            latest,
        }),
        remediation: Some(Remediation {
            store: fixes.clone(),
            cluster: Arc::new(Executor { client: api }),
            latest: diagnoses.clone(),
        }),
        directory: directory.clone(),
        clock: harness.clock.clone(),
        relocation: None,
        simulated: None,
        embedded: None,
        prometheus: None,
        alertmanager: None,
        instances: None,
        instance_alerts: None,
        explanations: None,
        investigations: None,
        drills: None,
        retention: None,
        hub: None,
        takeover: None,
        tracker: None,
        source_code: None,
        code_fixes: None,
        readers: None,
        events: None,
    };
    harness.start_all(setup.controllers());
    (fixes, journal, directory, diagnoses)
}

/// Changes the newest incident of the object in `Issue/NAMESPACE/NAME`, as a tenant can. Deletes it
/// without a patch.
pub(super) async fn edit_incident(harness: &Harness, target: &str, patch: Option<&Value>) -> Result<(), String> {
    let snapshot = harness.catalog.snapshot();
    let is_target = |it: &&Issue| target == format!("Issue/{}/{}", it.namespace(), it.spec.resource.name);
    let issue = snapshot.objects::<Issue>().find(is_target).ok_or("no such incident")?;
    let verb = match patch.cloned() {
        Some(patch) if patch["status"].is_object() => Verb::PatchStatus(patch),
        Some(patch) => Verb::Patch(patch),
        None => Verb::Delete,
    };
    let written = harness.store.write(Change::unconditional(issue.address(), verb)).await;
    written.map(drop).map_err(|error| error.to_string())
}

/// Acknowledges all incidents of a namespace, as its team can with kubectl.
pub(super) async fn acknowledge(harness: &Harness, namespace: &str) -> Result<Vec<Deed>, String> {
    let (snapshot, mut deeds) = (harness.catalog.snapshot(), Vec::new());
    for issue in snapshot.objects::<Issue>().filter(|it| it.namespace() == namespace) {
        let patch = json!({"metadata": {"annotations": {annotation::ACKNOWLEDGED: "true"}}});
        let change = Change::unconditional(issue.address(), Verb::Patch(patch));
        harness.store.write(change).await.map_err(|error| error.to_string())?;
        deeds.push(Deed {
            does: Does::Acknowledge,
            object: object_of(issue),
            rights: Scope::Namespaces(vec![namespace.into()]),
            reach: Reach::Operated,
            is_critical: issue.spec.severity == Severity::Critical,
        });
    }
    Ok(deeds)
}

fn prometheus(signals: Vec<Signal>, client: &Client, url: &str) -> Option<SignalSettings> {
    let source = |signal: &Signal| Source {
        queries: vec![(*signal, signal.name().into())],
        is_own: true,
    };
    (!signals.is_empty()).then(|| SignalSettings {
        prometheus: Some(Prometheus {
            url: url.parse().unwrap(),
            token_file: None,
            tenant: None,
            client: client.clone(),
            scope: Scope::Cluster,
        }),
        is_terminal: false,
        own_queries: signals.iter().map(source).collect(),
        labels: Vec::new(),
        monitoring_namespaces: Vec::new(),
        report: |_| {},
    })
}
