//! A server with the objects of a team, and with or without those of a foreign namespace.

use super::{
    FOREIGN, MARKER, OWN,
    objects::{self, OPEN_INCIDENT, RESOLVED_INCIDENT},
    recording::recording,
};
use crate::test_app::{ABOUT, KEYS, TestApp, access_control, directory, load};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::fix::Freeze;
use opsdeck_controllers::incidents::write_recorded_incidents;
use opsdeck_domain::{
    fixes::{
        FixRecord, FixState, IncidentRef, Mode, Observed, Origin, Plan, Proposed, Settings, incident::Incident, mirror,
        waiting,
    },
    incidents::evidence::findings::status,
    notifications::silences::stored::StoredSilences,
};
use opsdeck_remediation::{FieldChange, ObjectRef, Operation, PreparedFix, Request, Rights, fields};
use opsdeck_resources::{ActionType, Address, ApprovalRequest, Issue, Kind, Typed as _};
use opsdeck_server::{
    auth::{authentication::AccessControl, key_store::KeyStore},
    state::App,
    telemetry::metrics::Metrics,
};
use opsdeck_store::{document::Location, fixes::FixStore, source::embedded::Embedded};
use opsdeck_testkit::{
    fixtures::action,
    receivers::{Receiver, Vendor},
};
use serde_json::json;
use std::{collections::BTreeMap, sync::Arc};
use tokio::sync::watch;

/// The keys of the team. The text of a key with one grant is its role.
const TEAM_KEYS: &str = "
- {key: viewer, role: viewer, name: team-viewer, namespaces: [shop]}
- {key: operator, role: operator, name: team-operator, namespaces: [sh*]}
- {key: admin, role: admin, name: team-admin, namespaces: [shop, edge]}
- {key: alerts, role: alerts, name: team-alerts, namespaces: [shop]}
- {key: mixed, name: team-mixed, grants: [{role: commenter, namespaces: [shop]}, {role: admin, namespaces: [edge]}]}
- {key: colleague, name: team-colleague, grants: [{role: admin, namespaces: [shop]}, {role: commenter}]}
";

pub(super) struct World {
    pub app: TestApp,
    pub store: Arc<Embedded>,
    /// Gets the messages of the foreign policies and of the channel of the flag.
    pub foreign_receiver: Receiver,
    pub own_receiver: Receiver,
}

impl World {
    pub(super) async fn new(has_foreign_objects: bool, now: Timestamp) -> Self {
        Self::with_access(has_foreign_objects, now, |access| access).await
    }

    pub(super) async fn with_access(
        has_foreign_objects: bool,
        now: Timestamp,
        change: impl FnOnce(AccessControl) -> AccessControl,
    ) -> Self {
        let [own_receiver, foreign_receiver] = [Vendor::Webhook; 2].map(Receiver::start);
        let mut objects = objects::own(now, &own_receiver);
        if has_foreign_objects {
            objects.extend(objects::foreign(now, &foreign_receiver));
        }
        let (catalog, store) = load(objects).await;
        let (store, recording) = (Arc::new(store), recording(has_foreign_objects));
        let diagnosis = write_recorded_incidents(&recording, &catalog, &store).await.unwrap();
        let status = status(&recording.cluster, &diagnosis, now, Vec::new());
        let settings = Settings {
            rights: Rights::All,
            // A freeze then waits for no controller.
            mode: Mode::Observe,
            namespaces: vec![OWN.into(), FOREIGN.into()],
            ..Settings::default()
        };
        let foreign_key = format!("- {{key: ci, role: viewer, name: ci-{MARKER}, namespaces: [{OWN}, {FOREIGN}]}}");
        let keys = [KEYS, TEAM_KEYS, if has_foreign_objects { &foreign_key } else { "" }].concat();
        let access = change(access_control(&keys, ""));
        let observed = Observed::new(recording.cluster, diagnosis, Vec::new(), now);
        let mut directory = directory(Some(&foreign_receiver.url()));
        let teams = [OWN, FOREIGN]
            .into_iter()
            .filter(|it| has_foreign_objects || *it == OWN);
        let calendars = teams.map(|it| json!({"url": own_receiver.url(), "owner": it, "namespaces": [it]}));
        directory.on_call = serde_json::from_value(json!({"calendars": Vec::from_iter(calendars)})).unwrap();
        let app = App {
            key_store: KeyStore::in_memory(&keys),
            workload_logs: true,
            read_objects: true,
            latest: watch::channel(Some(Arc::new(observed))).1,
            fixes: Arc::new(FixStore::new(settings, Location::default())),
            notifications: Arc::new(directory),
            diagnosis: watch::channel(status).1,
            ..App::new(catalog, store.clone(), access, Metrics::default(), ABOUT)
        };
        let changed = [
            ("Service", OWN, "cart"),
            ("Service", FOREIGN, "cart"),
            ("Node", "", MARKER),
        ];
        for (kind, namespace, name) in changed.into_iter().filter(|it| has_foreign_objects || it.1 == OWN) {
            let object = json!({"apiVersion": "v1", "kind": kind, "metadata": {"namespace": namespace, "name": name}});
            app.journal.record_manifests(Some(&object), None, "kubectl", now);
            let failed = opsdeck_api::failed_value::FailedValue {
                resource: opsdeck_api::ResourceRef::new(kind, namespace, name),
                proven_at: now.to_string(),
                ..Default::default()
            };
            let object = opsdeck_diagnosis::ResourceRef::new(kind, namespace, name);
            app.journal.add_failed_value(&object, "", failed);
        }
        for (id, namespace) in [("foreign", Some(FOREIGN)), ("cluster", None)]
            .into_iter()
            .filter(|_| has_foreign_objects)
        {
            let silence = json!({"id": id, "namespace": namespace, "workload": "none", "reason": MARKER, "author": ""});
            let silence = serde_json::from_value(silence).unwrap();
            let add = |stored: &mut StoredSilences| stored.add(&silence, None, now);
            app.silences.update(&app.catalog, add).await.unwrap();
            let rule = json!({
                "id": id, "namespace": namespace, "title": MARKER, "advice": MARKER, "text": MARKER,
                "author": MARKER, "createdAt": "2026-09-23T12:00:00Z",
            });
            let rule = serde_json::from_value(rule).unwrap();
            app.log_rules
                .update(&app.catalog, |stored| stored.add(&rule))
                .await
                .unwrap();
        }
        let world = Self {
            app: TestApp::from_app(app, None),
            store,
            foreign_receiver,
            own_receiver,
        };
        world.add_fixes(has_foreign_objects, now).await;
        world
    }

    /// Returns the versions of the objects with a list.
    pub(super) fn versions(&self) -> BTreeMap<Address, String> {
        let snapshot = self.app.catalog().snapshot();
        let addresses = Kind::listed().flat_map(|(kind, _)| snapshot.addresses(kind));
        let with_version = |address| {
            let version = snapshot.metadata(&address).unwrap().resource_version.clone();
            (address, version.unwrap())
        };
        addresses.map(with_version).collect()
    }

    pub(super) fn freezes(&self) -> Vec<Freeze> {
        self.app.state.fixes.control().unwrap().freezes
    }

    /// Does the work of the controller `remediation` while a request waits for it.
    pub(super) async fn with_controller<T>(&self, request: impl Future<Output = T>) -> T {
        let mut changes = self.app.catalog().subscribe();
        let mut request = Box::pin(request);
        loop {
            tokio::select! {
                response = &mut request => {
                    self.reconcile().await;
                    return response;
                }
                _ = changes.changed() => self.reconcile().await,
            }
        }
    }

    /// Ends the dry runs, and derives the other objects from the record of each fix.
    async fn reconcile(&self) {
        let App { fixes, writer, .. } = &*self.app.state;
        for plan in fixes.plans(&self.app.catalog().snapshot()).iter() {
            let mut plan = plan.clone();
            if plan.record.state() == FixState::Preparing {
                plan = fixes.store(writer, &plan.object, prepared(&plan)).await.unwrap();
            }
            while let Some(change) = mirror::request(&plan).and_then(|wanted| {
                let stored = self.app.object::<ApprovalRequest>(wanted.namespace(), wanted.name());
                mirror::request_write(&plan, &wanted, stored.as_deref())
            }) {
                writer.write(change).await.unwrap();
            }
            if let Some(change) = mirror::plan_write(&plan) {
                // After a conflict, the catalog reports a change.
                let _ = writer.write(change).await;
            }
        }
    }

    /// Adds to each namespace a fix that waits, and one whose proof has found a foreign problem.
    async fn add_fixes(&self, has_foreign_objects: bool, now: Timestamp) {
        let App { fixes, writer, .. } = &*self.app.state;
        fixes.refresh().await.unwrap();
        let mut wanted = vec![(OWN, "restart", ActionType::RestartDeployment)];
        if has_foreign_objects {
            wanted.push((FOREIGN, "restart", ActionType::RestartDeployment));
            wanted.push((OWN, MARKER, ActionType::DrainNode));
            let freeze = Freeze {
                namespace: Some(FOREIGN.into()),
                reason: MARKER.into(),
                ..Freeze::default()
            };
            let frozen = fixes.change_control(|control| control.freezes = vec![freeze.clone()]);
            frozen.await.unwrap();
        }
        for (namespace, name, kind) in wanted {
            // Equal times would leave the order of lists to the uids.
            for (incident, minutes) in [(OPEN_INCIDENT, 2), (RESOLVED_INCIDENT, 1)] {
                let now = now - SignedDuration::from_mins(minutes);
                let issue = self.app.object::<Issue>(namespace, incident).unwrap();
                let proposal = Proposed {
                    origin: Origin::Rules,
                    target: IncidentRef::of(&issue).problem,
                    actions: vec![action(kind.clone(), &[])],
                    reason: format!("{namespace} needs {name}."),
                    undoes: None,
                    revert: None,
                    runbook: None,
                    suggested_by: None,
                    steps_of: None,
                    is_prepared: false,
                    seat: None,
                    run: None,
                    phrases: Default::default(),
                };
                let address = Address {
                    kind: Kind::RemediationPlan,
                    namespace: namespace.into(),
                    name: format!("{incident}-{name}"),
                };
                let record = FixRecord::new(IncidentRef::of(&issue), proposal, now);
                let plan = fixes.create(writer, address, 1, record).await.unwrap();
                let mut record = prepared(&plan);
                if incident == RESOLVED_INCIDENT {
                    opsdeck_testkit::fixtures::force_state(&mut record, FixState::Applying);
                    record.finish_operation(None, now);
                    let message = format!("A new problem has appeared: Deployment {FOREIGN}/{MARKER}: crashes.");
                    record.end(FixState::Failed, message, now);
                }
                let plan = fixes.store(writer, &plan.object, record).await.unwrap();
                for event in mirror::audit_events(&plan) {
                    writer.write(event).await.unwrap();
                }
            }
        }
        self.reconcile().await;
    }
}

/// Returns the record of a fix after a dry run that has succeeded.
fn prepared(plan: &Plan) -> FixRecord {
    let target = plan.record.proposal.target.clone();
    let change = FieldChange {
        path: fields::keys("spec.replicas"),
        from: Some(1.into()),
        to: Some(2.into()),
    };
    let operation = Operation {
        object: ObjectRef::new(&target.kind, &target.namespace, &target.name),
        request: Request::Patch { fields: vec![change] },
        is_reversible: true,
        ..Operation::default()
    };
    let fix = PreparedFix {
        title: format!("Change {target}"),
        target,
        operations: vec![operation],
        is_checked_by_server: true,
        is_reversible: true,
        ..PreparedFix::default()
    };
    let incident = Incident {
        namespace: plan.object.namespace(),
        name: &plan.record.incident.name,
        subject: None,
        all_plans: &[],
        policies: Vec::new(),
        open_issues: &[],
        merged_issues: &[],
        runbooks: &[],
        aiops: None,
        is_silenced: false,
        opinions: &[],
        automatic: &Default::default(),
        observed: None,
        freezes: Vec::new(),
        settings: &Settings {
            rights: Rights::All,
            ..Settings::default()
        },
        now: plan.record.proposed_at,
    };
    let request = format!("approval-{}", plan.object.name());
    waiting::prepared(&plan.record, Ok(fix), request, &incident)
}
