//! Tells people about incidents: stores each delivery, sends it, and retries it.

mod directory;
mod from_memory;
mod lane;
mod marks;
mod policy_status;
mod term;
#[cfg(test)]
mod tests;
mod unstored;
mod warnings;
mod weekly;

pub use directory::{Activity, Destination, Directory, TestError};

use crate::runtime::{Context, Controller, IncidentKey, Run, ticks};
use jiff::Timestamp;
use lane::{Lane, Lanes};
use opsdeck_domain::notifications::pagers::Pagers;
use opsdeck_resources::{Issue, Typed as _};
use std::{future::poll_fn, pin::pin, sync::Arc, task::Poll};
use term::Term;

/// The controller `notifications`.
#[derive(Debug)]
pub(crate) struct Notifications {
    pub directory: Arc<Directory>,
    /// With access to Git, the first message waits for the commits of its incident.
    pub git_secrets: Vec<String>,
    /// Set for the copy in memory, whose keys end with this time. That copy lacks some incidents,
    /// so it must neither send reviews nor end abandoned alerts.
    pub memory_mark: Option<Timestamp>,
    /// True if the policies of affected teams escalate their notices.
    pub escalates: bool,
}

impl Controller for Notifications {
    fn run<'a>(&'a mut self, context: &'a mut Context) -> Run<'a> {
        Box::pin(async move {
            let (mut checks, mut lanes, mut pagers) = (ticks(), Lanes::new(), Pagers::default());
            pagers.memory_mark = self.memory_mark;
            loop {
                if context.is_paused() {
                    self.directory.pause().await;
                }
                self.lead(context, &mut lanes, &mut pagers).await;
                pagers.end_term();
                lanes.values_mut().for_each(Lane::end_term);
                context.report(None);
                if context.has_synced() && !context.is_paused() {
                    self.directory.keep_secrets(&context.catalog.snapshot()).await;
                    if let Some(reason) = context.fallback.outage() {
                        Box::pin(from_memory::run(context, &self.directory, reason)).await?;
                    }
                }
                tokio::select! {
                    () = context.permission_changed() => {}
                    _ = checks.tick() => {}
                }
            }
        })
    }
}

impl Notifications {
    /// Works while this replica may write. The permission is checked before every step of a
    /// request, so that no trigger of a former leader can follow the resolve of the next one.
    async fn lead(&self, context: &Context, lanes: &mut Lanes, pagers: &mut Pagers) {
        let mut term = pin!(Term::new(context, self, lanes, pagers).run());
        let mut reviews = pin!(weekly::run(context, &self.directory));
        let mut warnings = pin!(warnings::run(context, &self.directory));
        let mut renewal = pin!(marks::renew(context, &self.directory));
        let mut checks = ticks();
        poll_fn(|task| {
            while checks.poll_tick(task).is_ready() {}
            match context.may_write() && context.fallback.outage().is_none() {
                true => {
                    if self.memory_mark.is_none() {
                        let Poll::Pending = reviews.as_mut().poll(task);
                        let Poll::Pending = warnings.as_mut().poll(task);
                        let Poll::Pending = renewal.as_mut().poll(task);
                    }
                    term.as_mut().poll(task).map(|never| match never {})
                }
                false => Poll::Ready(()),
            }
        })
        .await;
    }
}

fn key_of(issue: &Issue) -> IncidentKey {
    (issue.namespace().to_owned(), issue.name().to_owned())
}
