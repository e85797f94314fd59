//! Copies the incidents of one context's server into the fleet of the common list.

use jiff::Timestamp;
use opsdeck_api::Phrase;
use opsdeck_controllers::fleet::PUBLISH_INTERVAL;
use opsdeck_domain::fleet::{Failure, Incidents, Mirror as _, Reason};
use opsdeck_resources::{ClusterRegistration, Issue, Kind};
use opsdeck_server::state::{App, AppState, DIAGNOSIS_STALE_AFTER};
use opsdeck_store::fleet::{Fleet, MemberHandle};
use std::net::SocketAddr;
use tokio::time::sleep;

const NO_RESULT: &str = "Waiting for the sign-in or for the result of a check.";

/// Adds or replaces a context. It is stale until [`follow`] has its incidents.
pub(super) fn add(fleet: &Fleet, name: &str, dashboard: Option<SocketAddr>) -> MemberHandle {
    let mut registration = ClusterRegistration::new(name, Default::default());
    let link = dashboard.map(|address| ("opsdeck.io/dashboard-url".into(), format!("http://{address}")));
    registration.metadata.annotations = Some(link.into_iter().collect());
    let member = fleet.add(&registration, Timestamp::now());
    set_stale(&member, NO_RESULT.into());
    member
}

pub(super) fn set_stale(member: &MemberHandle, message: Phrase) {
    let reason = Reason::Watch;
    member.update(|member| member.set_failed(Failure { reason, message }, Timestamp::now()));
}

pub(super) async fn follow(member: MemberHandle, app: AppState) {
    let (mut copied, mut shown) = (None, None);
    loop {
        // Before the snapshot, so that a context is never current without its incidents.
        let check = last_check(&app);
        let snapshot = app.catalog.snapshot();
        let is_partial = !app.diagnosis.borrow().unchecked.is_empty();
        let version = (snapshot.revision_of(Kind::Issue), is_partial);
        if copied.replace(version) != Some(version) {
            let mut incidents = Incidents::default();
            for row in snapshot.table::<Issue>().iter() {
                incidents.insert(Some(&row.object));
            }
            if is_partial {
                // Marks the member as incomplete.
                incidents.insert(None);
            }
            member.update(|member| member.incidents = incidents);
        }
        if shown.replace(check.clone()).as_ref() != Some(&check) {
            match check {
                Ok(time) => member.update(|member| member.set_current(time)),
                Err(reason) => set_stale(&member, reason),
            }
        }
        sleep(PUBLISH_INTERVAL).await;
    }
}

/// Returns the time of the last diagnosis, or the reason why the incidents are not current.
fn last_check(app: &App) -> Result<Timestamp, Phrase> {
    let notice = app.diagnosis.borrow().notice.clone();
    let time = app.latest.borrow().as_ref().map(|observed| observed.time);
    match time {
        _ if !notice.is_empty() => Err(notice),
        Some(time) if Timestamp::now().duration_since(time) <= DIAGNOSIS_STALE_AFTER => Ok(time),
        _ => Err(NO_RESULT.into()),
    }
}
