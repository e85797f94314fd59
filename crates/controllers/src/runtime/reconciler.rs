//! The loop of a controller that reconciles one object at a time.

use super::{ChangeFeed, Context, Controller, Failure, Next, Problem, Queue, Run, changed_incidents, ticks};
use futures_util::{
    Stream, StreamExt as _,
    stream::{self, FuturesUnordered},
};
use opsdeck_resources::{Address, Issue, Kind, Typed as _};
use opsdeck_store::catalog::Snapshot;
use std::{collections::BTreeSet, future::ready, pin::pin};
use tokio::task::coop::consume_budget;
use tracing::Instrument as _;

/// The objects that have changed. They are unknown to a new leader, after an outage, and after more
/// changes than the catalog keeps.
pub(crate) type Changed<'a> = Option<&'a BTreeSet<Address>>;

/// The key None stands for [`Reconciler::reconcile_shared`].
pub(crate) type Keys = Queue<Option<Address>>;

/// A controller whose work is queued, retried and isolated by object.
pub(crate) trait Reconciler: Send + Sync {
    const MAX_RUNNING: usize;
    /// The kinds that must be current, so that no decision rests on old or missing objects.
    const INPUTS: &[Kind] = &[];
    const ACTS_BESIDE_OPERATOR: bool = false;

    /// Queues the keys that the changes affect.
    fn follow(&self, _: &Context, _: &Snapshot, _: Changed<'_>, _: &mut Keys) -> impl Future<Output = ()> + Send {
        ready(())
    }

    /// Brings one object up to date. Can also be called before the time that it has returned.
    fn reconcile(&self, _: &Context, _: &Address) -> impl Future<Output = Next> + Send {
        ready(Ok(None))
    }

    /// Returns the problem that the state of the controller shows.
    fn problem(&self, context: &Context, failures: &[&Failure]) -> Option<Problem>;

    /// Does the work that belongs to no single object. A panic restarts the controller.
    fn reconcile_shared(&self, _: &Context) -> impl Future<Output = Next> + Send {
        ready(Ok(None))
    }

    /// Returns the keys that events outside the catalog affect.
    fn triggers(&self, _: &Context) -> impl Stream<Item = Vec<Address>> + Send {
        stream::pending()
    }

    fn is_ready(&self, context: &Context) -> bool {
        context.is_current(Self::INPUTS)
    }

    /// Replaces [`Self::follow`] while this replica may not write, or is not ready.
    fn stand_by(&self, _: &Context, _: &Snapshot) {}
}

impl<R: Reconciler> Controller for R {
    fn run<'a>(&'a mut self, context: &'a mut Context) -> Run<'a> {
        Box::pin(async move { reconcile_all(&*self, context).await })
    }

    fn acts_beside_operator(&self) -> bool {
        R::ACTS_BESIDE_OPERATOR
    }
}

/// Runs until it is dropped. A reconciliation that outlasts the Lease fails at its next write.
pub(crate) async fn reconcile_all<R: Reconciler>(reconciler: &R, context: &Context) -> ! {
    let mut feed = ChangeFeed::new(context.catalog.clone());
    let mut queue = Keys::new(context.clock.clone(), R::MAX_RUNNING);
    let (mut running, mut was_active) = (FuturesUnordered::new(), false);
    let (mut permission, mut ticks) = (context.health().permission, ticks());
    let mut triggers = pin!(reconciler.triggers(context).fuse());
    loop {
        let (snapshot, changed) = feed.read().await;
        let changed = changed.filter(|_| was_active);
        let is_active = context.may_write() && reconciler.is_ready(context);
        if is_active != was_active {
            queue.clear();
            queue.add(None);
        }
        if !is_active {
            context.note_pause();
            reconciler.stand_by(context, &snapshot);
        } else if changed.as_ref().is_none_or(|changed| !changed.is_empty()) {
            reconciler
                .follow(context, &snapshot, changed.as_ref(), &mut queue)
                .await;
        }
        was_active = is_active;
        drop((snapshot, changed));
        tokio::select! {
            Some((key, result)) = running.next() => queue.finish(key, if is_active { result } else { Ok(None) }),
            key = queue.start(), if is_active => {
                let span = context.span(key.as_ref());
                running.push(reconcile(reconciler, context, key).instrument(span));
            }
            Some(keys) = triggers.next() => keys.into_iter().filter(|_| is_active).for_each(|key| queue.add(key)),
            () = feed.changed() => {}
            () = permission.changed() => {}
            _ = ticks.tick() => context.report(reconciler.problem(context, &queue.failures())),
        }
    }
}

async fn reconcile(reconciler: &impl Reconciler, context: &Context, key: Option<Address>) -> (Option<Address>, Next) {
    let result = match &key {
        // The process can have been frozen since the last check.
        _ if !(context.may_write() && reconciler.is_ready(context)) => Err(Failure::Shown(None)),
        None => reconciler.reconcile_shared(context).await,
        Some(object) => {
            let work = async { reconciler.reconcile(context, object).await.map(Some) };
            // An object that is set aside has no result. It is tried again until that ends.
            (context.isolation.run(object, work).await).and_then(|next| next.ok_or(Failure::Shown(None)))
        }
    };
    (key, result)
}

impl Keys {
    /// Adds the incidents that the changed objects of these kinds are or belong to.
    pub(crate) fn add_incidents(&self, changed: &BTreeSet<Address>, kinds: &[Kind], snapshot: &Snapshot) {
        let changed = changed.iter().filter(|object| kinds.contains(&object.kind));
        (changed_incidents(changed, snapshot).into_iter()).for_each(|incident| self.add(incident));
    }

    /// Queues the incidents that can need work, without blocking other tasks.
    pub(crate) async fn recheck_incidents(
        &mut self,
        context: &Context,
        snapshot: &Snapshot,
        can_need_work: impl Fn(&Issue) -> bool,
    ) {
        for issue in Vec::from_iter(snapshot.objects::<Issue>()) {
            let address = issue.address();
            if context.isolation.decide(&address, || can_need_work(issue)) != Some(false) {
                self.recheck(address);
            }
            consume_budget().await;
        }
    }
}
