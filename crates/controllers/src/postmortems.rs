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
        evidence::{errors::read_traces, members, redaction, report::quoted_facts},
        record::annotations,
    },
    postmortem::{
        content::Facts,
        tracker,
        writing::{self, PostMortemWrite},
    },
    storage::{
        object::{is_managed, whole_second},
        wire,
    },
    views::shares,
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
    fn shares(&self, context: &Context, snapshot: &Snapshot, root: &Issue) -> Vec<Arc<Issue>> {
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
        let share = |namespace: &str| {
            let address = Address::new(Kind::Issue, namespace, shares::name(root));
            let visible = context.catalog.snapshot_of(scope_of(namespace));
            visible.object::<Issue>(&address).cloned()
        };
        namespaces.into_iter().filter_map(share).collect()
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
                .recheck_incidents(context, snapshot, |issue: &Issue| is_due(issue, since))
                .await;
        };
        queue.add_incidents(changed, Self::INPUTS, snapshot);
        for address in changed.iter().filter(|address| address.kind == Kind::RemediationPlan) {
            let record = snapshot
                .object::<RemediationPlan>(address)
                .and_then(|plan| outline(plan));
            if let Some(root) = record.as_ref().and_then(|record| parts::root_uid(&record.incident)) {
                let stored = shared_incidents(snapshot, root)
                    .into_iter()
                    .filter(|issue| !is_share(issue.name()));
                stored.for_each(|issue| queue.add(issue.address()));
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
        // The outage of a team can end before that of its cause.
        for issue in [root.clone()].into_iter().chain(self.shares(context, &snapshot, root)) {
            let since = if is_share(issue.name()) {
                since.max(later(now, -MAX_SHARE_DELAY))
            } else {
                since
            };
            if !is_due(&issue, since) {
                continue;
            }
            let issue = snapshot.silences().capped(issue, now);
            // A namespace that refuses its post-mortem must not delay those of the others.
            let written = write_postmortem(&context.catalog, &context.writer, &issue, cluster, since, now).await;
            failure = failure.or(written.err());
            let visible = snapshot_with(&context.catalog, &issue);
            if writing::resolved_at(&issue).is_some() && writing::waits_for_fix(&facts(&visible, &issue, cluster)) {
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
fn is_due(issue: &Issue, since: Timestamp) -> bool {
    writing::resolved_at(issue) >= Some(since)
        || annotations::has_comments(issue)
        || tracker::of_incident(issue).is_some()
}

/// Returns the time from which ended incidents get a post-mortem. It goes back to the incident of
/// the last written one, so that a restart misses none and an upgrade adds no old ones.
fn since(snapshot: &Snapshot, installed_at: Option<Timestamp>, responsible_since: Timestamp) -> Timestamp {
    let mut newest_first = snapshot.objects::<PostMortem>();
    let last = newest_first.find(|postmortem| is_managed(*postmortem) && !is_share(&postmortem.spec.issue_ref.name));
    let issue = last.and_then(|last| snapshot.get::<Issue>(last.namespace(), &last.spec.issue_ref.name));
    // The post-mortem outlasts its incident.
    let resolved_at = issue.map_or(last.and_then(PostMortem::created), writing::resolved_at);
    let earliest = last.and_then(PostMortem::created).map(|at| later(at, -MAX_DELAY));
    let since = resolved_at.and(resolved_at.max(earliest).max(installed_at));
    since.map_or(responsible_since, |at| at.min(responsible_since))
}

pub(crate) async fn write_postmortem(
    catalog: &Catalog,
    writer: &Writer,
    issue: &Issue,
    cluster: &str,
    since: Timestamp,
    now: Timestamp,
) -> Result<(), WriteError> {
    for _ in 0..MAX_WRITES {
        let snapshot = snapshot_with(catalog, issue);
        let facts = facts(&snapshot, issue, cluster);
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

/// The snapshot of the whole cluster has no shares.
fn snapshot_with(catalog: &Catalog, issue: &Issue) -> Arc<Snapshot> {
    if is_share(issue.name()) {
        return catalog.snapshot_of(scope_of(issue.namespace()));
    }
    catalog.snapshot()
}

fn scope_of(namespace: &str) -> Scope {
    Scope::Namespaces(vec![namespace.to_owned()])
}

/// The people of a namespace can read its post-mortems with kubectl. So only one in Opsdeck's own
/// namespace tells of the fixes and the incidents in others.
fn facts<'a>(snapshot: &'a Snapshot, issue: &'a Issue, cluster: &'a str) -> Facts<'a> {
    let own = scope_of(issue.namespace());
    let readers = Visibility::namespace(issue.namespace()).and(Visibility::of_resource(&issue.spec.resource));
    let scope = if issue.namespace() != snapshot.own_namespace() {
        own
    } else if readers == Visibility::cluster() {
        Scope::Cluster
    } else {
        Scope::Namespaces(readers.namespaces().map(str::to_owned).collect())
    };
    let mut report = redaction::report(issue, snapshot.insight_of(issue), &scope);
    read_traces(&mut report);
    let evidence = quoted_facts(&report, &wire::resource(&issue.spec.resource));
    Facts {
        sources: sources(snapshot, issue, scope),
        cluster,
        evidence,
    }
}
