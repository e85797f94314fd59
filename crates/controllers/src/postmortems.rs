//! Writes a post-mortem when a repaired or a critical incident has ended, and one for each affected
//! team that cannot read it.

use crate::{
    Name,
    notifications::Directory,
    runtime::{Changed, Context, Failure, Keys, Next, Problem, Reconciler},
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{access::Scope, member::is_share};
use opsdeck_domain::{
    access::{audit::Author, visibility::Visibility},
    fixes::{outline, parts},
    formats::duration::later,
    incidents::{
        evidence::{errors::read_traces, members, report::quoted_facts},
        record::annotations,
    },
    postmortem::{
        content::Facts,
        tracker,
        writing::{self, PostMortemWrite},
    },
    shares::{self, AnyIncident, TeamShare},
    storage::{
        object::{is_managed, whole_second},
        wire,
    },
};
use opsdeck_resources::{Address, Issue, Kind, PostMortem, RemediationPlan, Typed as _};
use opsdeck_store::{
    catalog::{Catalog, Snapshot},
    history::{shared_incidents, sources},
    lock,
    source::WriteError,
    writer::Writer,
};
use std::{
    collections::BTreeSet,
    fmt::Debug,
    iter,
    sync::{Arc, Mutex},
};

/// A post-mortem needs three writes: the object, its content, and the note on the incident.
const MAX_WRITES: usize = 3;
/// A tenant can write any end into an incident, but only the API server dates a post-mortem.
const MAX_DELAY: SignedDuration = SignedDuration::from_hours(1);
/// A share has no note that its post-mortem is written, so a new key would add one for each old share.
const MAX_SHARE_DELAY: SignedDuration = SignedDuration::from_hours(24);
/// The fix of a joined incident is stored under another name, so its end queues no root.
const FIX_POLL_INTERVAL: SignedDuration = SignedDuration::from_secs(10);

const NOT_WRITTEN: &str = "Some post-mortems cannot be stored. `opsdeck rbac` prints the permissions that \
    Opsdeck needs, and the log of the server has the reason.";

/// Tells what the keys and the groups of the server may see.
pub trait Readers: Debug + Send + Sync {
    fn scopes(&self) -> Vec<Scope>;
}

/// The controller `postmortems`.
#[derive(Debug)]
pub(crate) struct PostMortems {
    directory: Arc<Directory>,
    readers: Option<Arc<dyn Readers>>,
    /// The result of [`since`] at the last pass over all incidents.
    since: Mutex<Timestamp>,
}

impl PostMortems {
    pub(crate) fn new(directory: Arc<Directory>, readers: Option<Arc<dyn Readers>>) -> Self {
        let since = Mutex::default();
        Self {
            directory,
            readers,
            since,
        }
    }

    /// Returns the shares that somebody reads. Without that condition, a failed node would leave
    /// a post-mortem in each namespace, even in a cluster with one team.
    fn shares(&self, context: &Context, snapshot: &Snapshot, root: &Issue) -> Vec<TeamShare> {
        let members = members::stored(snapshot.insight_of(root));
        let (Some(readers), false) = (&self.readers, members.is_empty()) else {
            return Vec::new();
        };
        let (mut strangers, whole) = (readers.scopes(), snapshot.visibility(root, context.now()));
        strangers.retain(|scope| !whole.is_in(scope));
        let mut namespaces: BTreeSet<_> = members
            .iter()
            .map(|member| member.resource.namespace.as_str())
            .collect();
        namespaces.retain(|namespace| strangers.iter().any(|scope| scope.contains(namespace)));
        let name = shares::name(root);
        let own = namespaces
            .into_iter()
            .filter_map(|namespace| snapshot.any_share(namespace, &name));
        own.map(|share| share.capped(snapshot.silences(), context.now()))
            .collect()
    }
}

impl Reconciler for PostMortems {
    const MAX_RUNNING: usize = 4;
    const INPUTS: &[Kind] = &[Kind::Issue, Kind::AIInsight, Kind::RemediationPlan, Kind::PostMortem];

    async fn follow(&self, context: &Context, snapshot: &Snapshot, changed: Changed<'_>, queue: &mut Keys) {
        let Some(changed) = changed else {
            let installed_at = self.directory.store.read().await.0.acting_since;
            let since = since(snapshot, installed_at, whole_second(context.responsible_since()));
            *lock(&self.since) = since;
            return queue
                .recheck_incidents(context, snapshot, |issue: &Issue| is_due(issue.into(), since))
                .await;
        };
        queue.add_incidents(changed, Self::INPUTS, snapshot);
        for address in changed.iter().filter(|address| address.kind == Kind::RemediationPlan) {
            let record = snapshot
                .object::<RemediationPlan>(address)
                .and_then(|plan| outline(plan));
            if let Some(root) = record.as_ref().and_then(|record| parts::root_uid(&record.incident)) {
                for issue in shared_incidents(snapshot, root)
                    .into_iter()
                    .filter_map(AnyIncident::stored)
                {
                    queue.add(issue.address());
                }
            }
        }
    }

    async fn reconcile(&self, context: &Context, address: &Address) -> Next {
        let (snapshot, since) = (context.catalog.snapshot(), *lock(&self.since));
        let Some(root) = snapshot.believed_issue(address) else {
            return Ok(None);
        };
        let (cluster, now) = (&self.directory.cluster, context.now());
        let (mut next, mut failure) = (None, None);
        let shares = self.shares(context, &snapshot, root);
        let root = snapshot.silences().capped(root.clone(), now);
        // The outage of a team can end before that of its cause.
        for incident in iter::once(AnyIncident::Stored(&root)).chain(shares.iter().map(AnyIncident::Share)) {
            let since = match incident {
                AnyIncident::Stored(_) => since,
                AnyIncident::Share(_) => since.max(later(now, -MAX_SHARE_DELAY)),
            };
            if !is_due(incident, since) {
                continue;
            }
            // A namespace that refuses its post-mortem must not delay those of the others.
            let written = write_postmortem(&context.catalog, &context.writer, incident, cluster, since, now).await;
            failure = failure.or(written.err());
            let visible = snapshot_with(&context.catalog, incident);
            if writing::resolved_at(incident).is_some() && writing::waits_for_fix(&facts(&visible, incident, cluster)) {
                next = Some(later(now, FIX_POLL_INTERVAL));
            }
        }
        failure.map_or(Ok(next), |error| Err(error.into()))
    }

    fn problem(&self, _: &Context, failures: &[&Failure]) -> Option<Problem> {
        Some(Problem::new(NOT_WRITTEN, failures.first()?))
    }
}

/// A comment and a tracker issue reach a post-mortem of any age.
fn is_due(incident: AnyIncident<'_>, since: Timestamp) -> bool {
    let has_news = |issue: &Issue| annotations::has_comments(issue) || tracker::of_incident(issue).is_some();
    writing::resolved_at(incident) >= Some(since) || incident.source_issue().is_some_and(has_news)
}

/// Returns the time from which ended incidents get a post-mortem. It goes back to the incident of
/// the last written one, so that a restart misses none and an upgrade adds no old ones.
fn since(snapshot: &Snapshot, installed_at: Option<Timestamp>, responsible_since: Timestamp) -> Timestamp {
    let mut newest_first = snapshot.objects::<PostMortem>();
    let last = newest_first.find(|postmortem| is_managed(*postmortem) && !is_share(&postmortem.spec.issue_ref.name));
    let issue = last.and_then(|last| snapshot.get::<Issue>(last.namespace(), &last.spec.issue_ref.name));
    // The post-mortem outlasts its incident.
    let resolved_at = issue.map_or(last.and_then(PostMortem::created), |issue| {
        writing::resolved_at(issue.into())
    });
    let earliest = last.and_then(PostMortem::created).map(|at| later(at, -MAX_DELAY));
    let since = resolved_at.and(resolved_at.max(earliest).max(installed_at));
    since.map_or(responsible_since, |at| at.min(responsible_since))
}

pub(crate) async fn write_postmortem(
    catalog: &Catalog,
    writer: &Writer,
    incident: AnyIncident<'_>,
    cluster: &str,
    since: Timestamp,
    now: Timestamp,
) -> Result<(), WriteError> {
    for _ in 0..MAX_WRITES {
        let snapshot = snapshot_with(catalog, incident);
        let facts = facts(&snapshot, incident, cluster);
        let stored = facts.sources.postmortem.map(|stored| Arc::new(stored.clone()));
        match (writing::next_write(&facts, stored.as_deref(), since, now), stored) {
            (Some(PostMortemWrite::Plain(change)), _) => {
                let is_last = change.address.kind == Kind::Issue;
                writer.write(change).await?;
                if is_last {
                    break;
                }
            }
            (Some(PostMortemWrite::Content(action, write)), Some(stored)) => {
                let by = Author::Controller(Name::PostMortems.as_str());
                writer.apply(stored, by, action, write, now).await?;
            }
            _ => break,
        }
    }
    Ok(())
}

/// The post-mortem of a share gets only the objects that its team may see.
fn snapshot_with(catalog: &Catalog, incident: AnyIncident<'_>) -> Arc<Snapshot> {
    match incident {
        AnyIncident::Stored(_) => catalog.snapshot(),
        AnyIncident::Share(_) => catalog.snapshot_of(scope_of(incident.namespace())),
    }
}

fn scope_of(namespace: &str) -> Scope {
    Scope::Namespaces(vec![namespace.to_owned()])
}

/// The people of a namespace can read its post-mortems with kubectl. So only one in Opsdeck's own
/// namespace tells of the fixes and the incidents in others.
fn facts<'a>(snapshot: &'a Snapshot, incident: AnyIncident<'a>, cluster: &'a str) -> Facts<'a> {
    let own = scope_of(incident.namespace());
    let readers = Visibility::namespace(incident.namespace()).and(Visibility::of_resource(incident.subject()));
    let scope = if incident.namespace() != snapshot.own_namespace() {
        own
    } else if readers == Visibility::cluster() {
        Scope::Cluster
    } else {
        Scope::Namespaces(readers.namespaces().map(str::to_owned).collect())
    };
    let mut report = incident.report(snapshot.unredacted_insight_of(incident), &scope);
    read_traces(&mut report);
    let evidence = quoted_facts(&report, &wire::resource(incident.subject()));
    Facts {
        sources: sources(snapshot, incident, scope),
        cluster,
        evidence,
    }
}
