//! Tells people about incidents: stores each delivery, sends it, and retries it.

mod directory;
mod lane;
mod policy_status;
mod queue;
mod term;
mod unstored;

pub use directory::{Activity, Destination, Directory, TestError};
pub(crate) use unstored::Kept;

use crate::runtime::{Context, Controller, Run};
use std::{future::poll_fn, pin::pin, sync::Arc, task::Poll, time::Duration};
use term::Term;
use tokio::time::{MissedTickBehavior, interval, timeout};

/// Far less than the time between the last write of a leader and the election of the next.
const PERMISSION_CHECK_INTERVAL: Duration = Duration::from_millis(500);

/// The controller `notifications`.
#[derive(Debug)]
pub(crate) struct Notifications {
    pub directory: Arc<Directory>,
}

impl Controller for Notifications {
    fn run<'a>(&'a mut self, context: &'a mut Context) -> Run<'a> {
        Box::pin(async move {
            loop {
                if context.is_paused() {
                    self.directory.pause().await;
                }
                self.lead(context).await;
                context.report(None);
                let _ = timeout(PERMISSION_CHECK_INTERVAL, context.permission_changed()).await;
            }
        })
    }
}

impl Notifications {
    /// Works while this replica may write. The permission is checked before every step of a
    /// request, so that no trigger of a former leader can follow the resolve of the next one.
    async fn lead(&self, context: &Context) {
        let mut term = pin!(Term::new(context, &self.directory).run());
        let mut checks = interval(PERMISSION_CHECK_INTERVAL);
        checks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        poll_fn(|task| {
            while checks.poll_tick(task).is_ready() {}
            match context.may_write() {
                true => term.as_mut().poll(task).map(|never| match never {}),
                false => Poll::Ready(()),
            }
        })
        .await;
    }
}
