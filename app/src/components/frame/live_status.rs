//! Notices that tell how current the data of the page is.

use crate::{
    components::{
        data::{
            live::{Connection, Live},
            refresh::Refresh,
        },
        installation::diagnosis::origin,
        text::{
            icon::Icon,
            time::{Clock, DateTime},
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::diagnosis::Origin;

/// Warns that the server cannot reach the cluster.
#[component]
pub(crate) fn ClusterNotice() -> impl IntoView {
    let live = expect_context::<Live>();
    move || {
        live.data_as_of().map(|at| {
            view! {
                <p class="notice needs" role="status">
                    {tr("The cluster is not reachable. The data is from ")} <DateTime at=at /> {tr(". Changes are not possible.")}
                </p>
            }
        })
    }
}

/// Shows whether the page is up to date, and a link to reload it.
#[component]
pub(crate) fn LiveStatus() -> impl IntoView {
    let refresh = expect_context::<Refresh>();
    let live = expect_context::<Live>();
    let clock = Clock::current();
    let origin = origin();
    let status = move || match live.connection() {
        _ if refresh.has_failed() => (
            "stale",
            tr_format!("Reload failed, data from {}", clock.time_of_day(refresh.updated_at())),
        ),
        _ if origin == Origin::Recording => ("dim", tr("Recording").to_owned()),
        Connection::Lost(since) => ("stale", tr_format!("Not live since {}", clock.time_of_day(since))),
        Connection::Open if origin == Origin::None => ("dim", tr("Live, no cluster").to_owned()),
        Connection::Open => ("live", tr("Live").to_owned()),
        Connection::Closed => (
            "faint",
            tr_format!("Data from {}", clock.time_of_day(refresh.updated_at())),
        ),
    };
    let new_version = move || {
        live.has_new_version().then(|| {
            view! {
                <a class="go" href="" rel="external">
                    {tr("New version: reload")}
                </a>
            }
        })
    };
    view! {
        <p class="fresh">
            {new_version} <span class=move || status().0 role="status">
                {move || status().1}
            </span>
            <a href="" rel="external" aria-label=tr("Reload") on:click=move |event| refresh.on_click(&event)>
                {Icon::Spin.view()}
                <span>{tr("Reload")}</span>
            </a>
        </p>
    }
}
